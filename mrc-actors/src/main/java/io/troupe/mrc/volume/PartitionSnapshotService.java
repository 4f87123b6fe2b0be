package io.troupe.mrc.volume;

import io.troupe.actors.ask.RequestWithErrorReply;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.NetworkDistance;
import io.troupe.actors.directory.PlacementScope;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.MetadataKeyValueReader;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.SnapshotNamespaceReader;
import io.troupe.mrc.namespace.SnapshotRecords;
import io.troupe.mrc.read.DirectoryEntryResolver;
import io.troupe.mrc.read.MetadataReadDispatcher;
import io.troupe.mrc.snapshot.CoordinatorServices;
import io.troupe.mrc.snapshot.SnapshotCoordinator;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Serves a partition's part in snapshots: it reads them, follows the coordinator, and in the first
 * partition hosts the coordinator.
 */
final class PartitionSnapshotService {
  private final PartitionId partition;
  private final IntSupplier partitions;
  private final IntSupplier clusterProtocol;
  private final MetadataKeyValueReader records;
  private final PartitionFreeze.Parts parts;
  private final PartitionRuntimeServices context;
  private final Clock clock;
  private final PartitionFreeze freeze;
  private Optional<SnapshotCoordinator> coordinator = Optional.empty();
  private Set<SnapshotSafetyRule> rules = EnumSet.allOf(SnapshotSafetyRule.class);

  PartitionSnapshotService(
      PartitionId partition,
      IntSupplier partitions,
      IntSupplier clusterProtocol,
      MetadataKeyValueReader records,
      PartitionFreeze.Parts parts,
      PartitionRuntimeServices context,
      Clock clock,
      Consumer<Runnable> guarded) {
    this.partition = partition;
    this.partitions = partitions;
    this.clusterProtocol = clusterProtocol;
    this.records = records;
    this.parts = parts;
    this.context = context;
    this.clock = clock;
    this.freeze = new PartitionFreeze(parts, context, guarded, rule -> rules.contains(rule));
  }

  /** Lets a test disable rules. */
  void followOnly(Set<SnapshotSafetyRule> followed) {
    rules = followed;
  }

  Set<SnapshotSafetyRule> rules() {
    return rules;
  }

  /** Loads the coordinator's state after the first recovery, before any request is answered. */
  void begin() {
    if (partition.number() == 0) {
      coordinator =
          Optional.of(
              new SnapshotCoordinator(
                  partition.volume(),
                  new Services(),
                  parts.records().catalog(),
                  !parts.namespace().isInitialized()));
      coordinator.get().begin();
    }
  }

  void handle(SnapshotRequest request) {
    switch (request) {
      case SnapshotRequest.ToCoordinator r ->
          coordinator.ifPresentOrElse(
              c -> c.handle(r),
              () ->
                  r.refuse(
                      Errno.EIO,
                      "partition " + partition + " has no readable catalog of snapshots"));
      // Such a client scans the partitions in its view, which may be of any age.
      case SnapshotRequest.ScanInodes r
          when !r.hasCounted() && parts.namespace().quotas().hasAddedPartitions() ->
          r.refuse(
              Errno.EOPNOTSUPP,
              "this client could omit the metadata partitions that were added to the volume; upgrade it to release 0.4");
      case SnapshotRequest.ScanInodes r ->
          read(
              r.snapshot(),
              r.since(),
              r,
              s -> r.replyTo().tell(Result.ok(s.inodes(r.since(), r.fromInode(), r.position()))));
      case SnapshotRequest.ScanEntries r ->
          read(
              r.snapshot(),
              r.since(),
              r,
              s ->
                  r.replyTo()
                      .tell(Result.ok(s.entries(r.since(), r.fromDirectory(), r.position()))));
      case SnapshotRequest.GetInode r ->
          read(r.snapshot(), 0, r, s -> r.replyTo().tell(Result.ok(s.inode(r.inode()))));
      case SnapshotRequest.ListRetained r ->
          r.replyTo().tell(Result.ok(parts.namespace().retainedFiles(r.afterInode())));
      case SnapshotRequest.DescribeRetained r ->
          r.replyTo().tell(parts.namespace().describeRetained(r.inode()));
      case SnapshotRequest.Freeze r -> freeze.freeze(r);
      case SnapshotRequest.Thaw r -> r.replyTo().tell(freeze.thaw(r.attempt()));
      case SnapshotRequest.Install r ->
          parts
              .batches()
              .add(
                  QueuedMetadataChange.<Done>reclaiming(
                          n ->
                              n.snapshots()
                                  .install(new SnapshotRecords.Installed(r.set(), r.informed())),
                          r.replyTo()::tell)
                      .synced());
      // Synced, because the coordinator forgets the removal after the last reply.
      case SnapshotRequest.Trim r ->
          parts
              .batches()
              .add(
                  QueuedMetadataChange.<Optional<byte[]>>reclaiming(
                          n -> n.trimVersions(r.removed(), r.position()), r.replyTo()::tell)
                      .unordered()
                      .synced());
    }
  }

  private void read(
      int snapshot,
      int since,
      RequestWithErrorReply request,
      Consumer<SnapshotNamespaceReader> read) {
    try (SnapshotNamespaceReader reader =
        new SnapshotNamespaceReader(partition, records, snapshot)) {
      if (since > snapshot) {
        request.refuse(Errno.EINVAL, "a scan for changes must start from the older snapshot");
      } else if (reader.exists(snapshot) && (since == 0 || reader.exists(since))) {
        read.accept(reader);
      } else {
        request.refuse(Errno.ESTALE, "the snapshot was removed");
      }
    }
  }

  /** Answers a read without delegations or waiting, since a snapshot never changes. */
  void read(VolumeCommand.At request) {
    read(
        request.snapshot(),
        0,
        request,
        snapshot -> {
          NamespaceReader namespace = snapshot.namespace();
          DirectoryEntryResolver resolver =
              new DirectoryEntryResolver(partition, new OtherPartitions(request.snapshot()));
          switch (request.read()) {
            case VolumeCommand.Lookup c -> resolver.lookup(namespace, c, found -> false);
            case VolumeCommand.ReadDirectory c when c.fromName().isPresent() ->
                c.refuse(
                    Errno.EOPNOTSUPP, "only the master lists by name, and only live directories");
            case VolumeCommand.ReadDirectory c ->
                resolver.readDirectory(
                    snapshot.readDirectory(c.inode(), c.afterCookie(), c.maxEntries()),
                    c.replyTo(),
                    found -> false);
            default ->
                MetadataReadDispatcher.answer(
                    request.read(), namespace, root -> PlacementScope.ALL);
          }
        });
  }

  /** Reads the same snapshot in the volume's other partitions. */
  private final class OtherPartitions implements DirectoryEntryResolver.RemotePartitions {
    private final int snapshot;

    OtherPartitions(int snapshot) {
      this.snapshot = snapshot;
    }

    @Override
    public void forward(PartitionId other, VolumeCommand.Read read) {
      VolumeCommand.Follow follow = (VolumeCommand.Follow) read;
      context.<Attributes>ask(
          other.number(),
          r -> new VolumeCommand.At(snapshot, new VolumeCommand.GetAttributes(follow.inode(), r)),
          follow.replyTo()::tell);
    }

    @Override
    public CompletionStage<Result<List<Attributes>>> attributes(
        PartitionId other, List<Long> inodes) {
      CompletableFuture<Result<List<Attributes>>> reply = new CompletableFuture<>();
      context.<List<Attributes>>ask(
          other.number(),
          r -> new VolumeCommand.At(snapshot, new VolumeCommand.FollowAll(inodes, r)),
          reply::complete);
      return reply;
    }
  }

  private final class Services implements CoordinatorServices {
    @Override
    public int partitions() {
      return partitions.getAsInt();
    }

    @Override
    public Set<OsdId> stores() {
      return context.stores();
    }

    @Override
    public boolean isOnline(OsdId store) {
      return context.isOnline(store);
    }

    @Override
    public NetworkDistance longestDistance() {
      return context.longestDistance();
    }

    @Override
    public <T> void askPartition(
        int number,
        Function<ActorRef<Result<T>>, SnapshotRequest> request,
        Consumer<Result<T>> answer) {
      context.ask(number, r -> new VolumeCommand.Snapshots(request.apply(r)), answer);
    }

    @Override
    public <T> void askReplica(
        OsdId store,
        long inode,
        Function<ActorRef<Result<T>>, ReplicaCommand> request,
        Consumer<Result<T>> answer) {
      context.askReplica(store, inode, request, answer);
    }

    /** Answers in a later message, because a batch's callbacks must not build the next batch. */
    @Override
    public void commit(Map<Integer, Optional<byte[]>> changes, Consumer<Result<Done>> answer) {
      parts
          .batches()
          .add(
              QueuedMetadataChange.<Done>reclaiming(
                      n -> n.snapshots().updateCatalog(changes),
                      result -> context.schedule(Duration.ZERO, () -> answer.accept(result)))
                  .synced());
    }

    @Override
    public boolean mayStoreRegistrations() {
      return ClusterFeature.SAFE_WRITE_BACK.isEnabled(clusterProtocol.getAsInt());
    }

    @Override
    public void schedule(Duration pause, Runnable action) {
      context.schedule(pause, action);
    }

    @Override
    public long millis() {
      return TimeUnit.NANOSECONDS.toMillis(context.nanos());
    }

    @Override
    public Instant now() {
      return clock.instant();
    }

    @Override
    public long random() {
      return context.random();
    }

    @Override
    public boolean follows(SnapshotSafetyRule rule) {
      return rules.contains(rule);
    }
  }
}
