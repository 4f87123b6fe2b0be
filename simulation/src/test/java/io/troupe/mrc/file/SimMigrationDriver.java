package io.troupe.mrc.file;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.FileMigrationProgress;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.FileLocationUpdateAck;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.placement.PartNumbers;
import io.troupe.mrc.placement.SpanPlanner;
import io.troupe.mrc.placement.SplitPlanner;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Starts migrations and records their results, in place of {@link FileMigrationDriver}, which needs
 * an actor system.
 */
record SimMigrationDriver(TruncateCoordinator file, Supplier<Set<OsdId>> stores)
    implements FileCore.Migrations {
  @Override
  public CompletionStage<Result<ReplicasStatus>> advance(int copies, OptionalInt storedGoal) {
    throw new AssertionError("changes of redundancy are not simulated");
  }

  /** Splits the store's first part over all other stores. */
  @Override
  public CompletionStage<Result<ReplicasStatus>> rebalance(
      OsdId from, Optional<OsdId> to, long bytes) {
    List<SpanPlanner.Store> all =
        stores.get().stream()
            .map(
                s -> new SpanPlanner.Store(s, List.of(s.node()), Long.MAX_VALUE, 1, Long.MAX_VALUE))
            .toList();
    return then(
        locate(),
        xlocs ->
            xlocs.osds().stream()
                .filter(part -> part.store().equals(from))
                .findFirst()
                .map(
                    part ->
                        new PartSplitter(file, new SplitPlanner(part, bytes, all.size()), all)
                            .start())
                .orElse(failed(Errno.EINVAL))
                .thenApply(started -> started.map(m -> new ReplicasStatus(1, 0, m.copiedBytes()))));
  }

  /** Starts a migration to an OSD that is not in the file's stripe and has no redirect. */
  @Override
  public CompletionStage<Result<ReplicasStatus>> migrateFrom(OsdId store) {
    return then(
        locate(),
        xlocs -> {
          List<OsdId> osds = xlocs.osds();
          OsdId from =
              osds.reversed().stream()
                  .filter(o -> o.store().equals(store))
                  .findFirst()
                  .orElse(store);
          List<OsdId> others =
              stores.get().stream()
                  .filter(osd -> PartNumbers.forMove(xlocs, from, osd).isPresent())
                  .toList();
          if (others.isEmpty() || !osds.contains(from)) {
            return failed(Errno.EINVAL);
          }
          OsdId to =
              PartNumbers.forMove(xlocs, from, others.get(xlocs.version() % others.size()))
                  .orElseThrow();
          return then(
              move(to, Optional.empty()),
              target ->
                  target.to().isPresent()
                      ? failed(Errno.EBUSY)
                      : move(from, Optional.of(to))
                          .thenApply(
                              started ->
                                  started.map(
                                      m -> new ReplicasStatus(osds.size(), 0, m.copiedBytes()))));
        });
  }

  @Override
  public CompletionStage<Result<FileLocationUpdateAck>> moved(OsdId from) {
    return locate()
        .thenCompose(
            found -> {
              int version =
                  found instanceof Result.Ok<ReplicaLocationList>(ReplicaLocationList xlocs)
                      ? xlocs.version()
                      : 0;
              return then(
                  move(from, Optional.empty()),
                  status ->
                      status.moved()
                          ? file.peers()
                              .persist(
                                  new FileStateChange.Relocated(
                                      version, from, status.to().orElseThrow(), status.splits()))
                          : failed(Errno.EAGAIN));
            });
  }

  private CompletionStage<Result<ReplicaLocationList>> locate() {
    return file.describe()
        .thenCompose(
            found ->
                found instanceof Result.Failed<AttributesAndLayout> f && f.errno() == Errno.ENOENT
                    ? file.<AttributesAndLayout>askVolume(
                        r ->
                            new VolumeCommand.Snapshots(
                                new SnapshotRequest.DescribeRetained(file.file().inode(), r)))
                    : CompletableFuture.completedFuture(found))
        .thenApply(found -> found.map(d -> d.xlocs().orElseThrow()));
  }

  private CompletionStage<Result<FileMigrationProgress>> move(OsdId osd, Optional<OsdId> to) {
    return file.peers()
        .askReplica(
            osd, file.file(), r -> new ReplicaCommand.Move(to, r, List.of()), file.timeout());
  }

  private static <T, R> CompletionStage<Result<R>> then(
      CompletionStage<Result<T>> first, Function<T, CompletionStage<Result<R>>> next) {
    return first.thenCompose(
        result ->
            result instanceof Result.Failed<T> f
                ? failed(f.errno())
                : next.apply(result.orThrow()));
  }

  private static <T> CompletionStage<Result<T>> failed(Errno errno) {
    return CompletableFuture.completedFuture(Result.failed(errno));
  }
}
