package io.troupe.gateway.snapshot;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.snapshot.SnapshotSchedule;
import io.troupe.actors.volume.SnapshotInodeChange;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.gateway.actor.AdminRequest;
import io.troupe.gateway.rpc.UpgradeRequired;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/** Manages a volume's snapshots by requests to its first partition. */
public final class ClusterVolumeSnapshots implements VolumeSnapshots {
  /** Covers a fail-over of the coordinator, and clients that have much to flush. */
  private static final Duration CREATE_TIMEOUT = Duration.ofMinutes(5);

  private static final Duration POLL_PAUSE = Duration.ofMillis(10);

  /** A removal is already durable, so it does not wait longer for an unavailable partition. */
  private static final Duration HIDE_TIMEOUT = Duration.ofSeconds(2);

  private final SnapshotRpcClient rpc;
  private final SnapshotDataReader data;
  private final AtomicLong lastToken;

  /**
   * Creates the instance for one open volume.
   *
   * @param seed a random number, from which the tokens of {@link SnapshotRequest.Create} derive
   */
  public ClusterVolumeSnapshots(SnapshotRpcClient rpc, SnapshotDataReader data, long seed) {
    this.rpc = rpc;
    this.data = data;
    this.lastToken = new AtomicLong(new SplittableRandom(seed).nextLong());
  }

  @Override
  public CompletionStage<Result<SnapshotInfo>> create(String name, SnapshotInfo.Origin origin) {
    if (!rpc.mrc().mailbox().isCurrent()) {
      return rpc.mrc().mailbox().forward(new AdminRequest.CreateSnapshot(name, origin));
    }
    long token = lastToken.incrementAndGet();
    return create(name, origin, token, rpc.retry().timer().awakeNanos());
  }

  private CompletionStage<Result<SnapshotInfo>> create(
      String name, SnapshotInfo.Origin origin, long token, long begunNanos) {
    return AsyncResultCombinators.then(
        rpc.<Optional<SnapshotInfo>>askCoordinator(
            r -> new SnapshotRequest.Create(name, origin, token, r)),
        created -> {
          if (created.isPresent()) {
            return AsyncResultCombinators.ok(created.get());
          }
          if (rpc.retry().timer().awakeNanos() - begunNanos > CREATE_TIMEOUT.toNanos()) {
            return AsyncResultCombinators.failed(
                Errno.ETIMEDOUT,
                "the snapshot was not complete after "
                    + CREATE_TIMEOUT.toMinutes()
                    + " minutes, but may still appear; run 'troupe status' to look for offline nodes");
          }
          return rpc.retry()
              .timer()
              .delayed(POLL_PAUSE, Done.DONE)
              .thenCompose(done -> create(name, origin, token, begunNanos));
        });
  }

  @Override
  public CompletionStage<Result<SnapshotList>> list() {
    return rpc.askCoordinator(SnapshotRequest.ListAll::new);
  }

  @Override
  public CompletionStage<Result<Done>> remove(String name) {
    return AsyncResultCombinators.then(
        list(),
        all ->
            all.named(name)
                .map(snapshot -> remove(snapshot.number()))
                .orElseGet(
                    () ->
                        AsyncResultCombinators.failed(
                            Errno.ENOENT, "the volume has no snapshot named " + name)));
  }

  private CompletionStage<Result<Done>> remove(int number) {
    return AsyncResultCombinators.then(
        rpc.<Done>askCoordinator(r -> new SnapshotRequest.Remove(number, r)),
        done -> whenHidden(number));
  }

  /**
   * The partitions learn of a removal after the coordinator's reply, and serve the snapshot until
   * then.
   */
  private CompletionStage<Result<Done>> whenHidden(int number) {
    if (!rpc.mrc().mailbox().isCurrent()) {
      return rpc.mrc().mailbox().forward(new AdminRequest.AwaitSnapshotHidden(number));
    }
    CompletableFuture<Result<Done>> hidden =
        rpc.retry().timer().delayed(HIDE_TIMEOUT, Result.ok(Done.DONE));
    probe(number, rpc.listedPartitions(), hidden);
    return hidden;
  }

  private void probe(
      int number, List<PartitionId> partitions, CompletableFuture<Result<Done>> hidden) {
    if (partitions.isEmpty() || hidden.isDone()) {
      hidden.complete(Result.ok(Done.DONE));
      return;
    }
    long inode = (long) partitions.getFirst().number() << PartitionId.INODE_BITS | 1;
    var unused =
        rpc.<SnapshotInodeChange>ask(
                partitions.getFirst(), r -> new SnapshotRequest.GetInode(number, inode, r))
            .thenAccept(
                reply -> {
                  if (reply instanceof Result.Failed<SnapshotInodeChange> f
                      && f.errno() == Errno.ESTALE) {
                    probe(number, partitions.subList(1, partitions.size()), hidden);
                  } else {
                    rpc.retry().timer().after(POLL_PAUSE, () -> probe(number, partitions, hidden));
                  }
                });
  }

  @Override
  public CompletionStage<Result<Done>> setSchedule(
      Optional<SnapshotSchedule> schedule, Duration delay) {
    if (!rpc.supportsSettings() && schedule.filter(s -> !s.keep().zone().isEmpty()).isPresent()) {
      return UpgradeRequired.refusal();
    }
    int delaySeconds = rpc.supportsSettings() ? Math.toIntExact(delay.toSeconds()) : 0;
    return rpc.askCoordinator(r -> new SnapshotRequest.SetSchedule(schedule, r, delaySeconds));
  }

  @Override
  public CompletionStage<Result<Map<Integer, Long>>> exclusiveBytes() {
    return AsyncResultCombinators.then(
        list(),
        all ->
            all.snapshots().isEmpty()
                ? AsyncResultCombinators.ok(Map.of())
                : AsyncResultCombinators.map(
                    new ObjectStoreScanner(rpc).exclusiveBytes(),
                    sums ->
                        all.snapshots().stream()
                            .collect(
                                Collectors.toUnmodifiableMap(
                                    SnapshotInfo::number,
                                    s -> sums.getOrDefault(s.number(), 0L)))));
  }

  @Override
  public SnapshotReader reader(SnapshotInfo snapshot) {
    return new ClusterSnapshotReader(snapshot, rpc, data);
  }

  /** Serves a forwarded request. Only the gateway actor may call this. */
  public CompletionStage<?> start(AdminRequest.Snapshots request) {
    return switch (request) {
      case AdminRequest.CreateSnapshot c -> create(c.name(), c.origin());
      case AdminRequest.AwaitSnapshotHidden c -> whenHidden(c.snapshot());
      case AdminRequest.MeasureSnapshots c ->
          new ObjectStoreScanner(rpc, c.view()).exclusiveBytes();
      case AdminRequest.ListChangedFiles c ->
          new ObjectStoreScanner(rpc, c.view())
              .changedFiles(c.since(), c.snapshot(), c.fromInode(), c.maxFiles());
      case AdminRequest.ListExtents c ->
          data.extents(c.snapshot(), c.since(), c.inode(), c.layout(), c.column(), c.fromObject());
      case AdminRequest.ReadSnapshotFile c ->
          data.read(c.snapshot(), c.file(), c.offset(), c.destination());
      case AdminRequest.ReadSmallFiles c ->
          new ClusterSnapshotReader(c.snapshot(), rpc, data).startReads(c.files());
    };
  }
}
