package io.troupe.gateway.snapshot;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.actors.volume.SnapshotInodeChange;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.actors.volume.SnapshotScanPage;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.gateway.NodeRegistrationFixtures;
import io.troupe.gateway.fs.SimTimer;
import io.troupe.gateway.io.ObjectIo;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.io.ThrottledObjectIoFixtures;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.StubClusterRpcClient;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Two partitions and three OSDs that answer at once. Every file is striped over two OSDs, and each
 * byte of it is the number of its object.
 */
final class FakeSnapshotCluster extends StubClusterRpcClient implements ObjectIo {
  static final VolumeId VOLUME = new VolumeId(new UUID(1, 1));
  static final int OBJECT_BYTES = 4096;
  static final List<OsdId> OSDS =
      IntStream.range(0, 3).mapToObj(i -> new OsdId(new UUID(2, i))).toList();
  private static final StripingPolicy STRIPING = new StripingPolicy(OBJECT_BYTES, 2);

  final SimTimer timer = new SimTimer(1);
  private final RetryExecutor retry =
      new RetryExecutor(timer, Duration.ofSeconds(30), Duration.ofSeconds(30), true);
  final SnapshotRpcClient rpc =
      new SnapshotRpcClient(
          VOLUME, this, new MetadataRpcClient(this, retry, MetadataDurability.ALWAYS), retry);
  final SnapshotDataReader data =
      new SnapshotDataReader(rpc, new StripedIo(ThrottledObjectIoFixtures.create(this, retry)));
  final VolumeSnapshots snapshots = new ClusterVolumeSnapshots(rpc, data, 1);

  int protocol = ProtocolVersions.RELEASE_0_3;
  int readyPartitions = 2;
  List<Integer> existing = List.of(1, 2);
  ReplicaLocationList xlocs =
      new ReplicaLocationList(1, List.of(new ReplicaLocation(STRIPING, OSDS.subList(0, 2))));

  /** The error with which an OSD answers all requests. One that answers ETIMEDOUT is offline. */
  final Map<OsdId, Errno> refusals = new HashMap<>();

  final List<ObjectRequest> reads = new ArrayList<>();
  final List<Long> createTokens = new ArrayList<>();
  List<Long> changedAtMrc = List.of();
  final Map<OsdId, List<Long>> changedAtOsd = new HashMap<>();

  /** Runs before an OSD answers a request. */
  Consumer<OsdId> beforeAnswer = osd -> {};

  static Attributes file(long inode, long sizeBytes) {
    return new Attributes(
        inode, 0100644, 1, 0, 0, 0, sizeBytes, 0, FileTime.EPOCH, FileTime.EPOCH, FileTime.EPOCH);
  }

  static SnapshotInfo info(int number) {
    return new SnapshotInfo(
        number, "s" + number, FileTime.EPOCH, SnapshotInfo.Origin.MANUAL, List.of());
  }

  SnapshotInode inode(long inode) {
    return new SnapshotInode(
        new AttributesAndLayout(
            file(inode, 5L * OBJECT_BYTES), Optional.of(xlocs), Optional.empty()),
        1,
        Optional.empty(),
        List.of());
  }

  <T> Result<T> await(CompletionStage<Result<T>> stage) {
    timer.runUntil(() -> stage.toCompletableFuture().isDone(), Duration.ofMinutes(10));
    return stage.toCompletableFuture().resultNow();
  }

  @Override
  public ClusterView view() {
    List<RegisteredNode> services =
        OSDS.stream()
            .map(
                osd ->
                    new RegisteredNode(
                        NodeRegistrationFixtures.create(
                            osd.node(), List.of(Role.OSD), "osd:1", Optional.empty(), 1, 1),
                        refusals.get(osd) != Errno.ETIMEDOUT,
                        0,
                        0,
                        false,
                        false,
                        0,
                        false))
            .toList();
    RegisteredVolume volume =
        new RegisteredVolume(
            VOLUME,
            "v",
            new VolumePolicy(STRIPING, 0755, 0, 0),
            Collections.nCopies(2, PartitionRecord.first(List.of(OSDS.getFirst().node()))),
            VolumeRecord.State.ACTIVE);
    return new ClusterView(
        ViewVersion.NONE, services, List.of(volume), Optional.empty(), protocol, List.of());
  }

  @SuppressWarnings("unchecked") // each command is answered with what it asks for
  private static <T> CompletionStage<Result<T>> reply(Object value) {
    return AsyncResultCombinators.ok((T) value);
  }

  @Override
  public <T> CompletionStage<Result<T>> askVolume(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    return switch (command.apply(TestInbox.<Result<T>>create().getRef())) {
      case VolumeCommand.At at when !existing.contains(at.snapshot()) ->
          AsyncResultCombinators.failed(Errno.ESTALE);
      case VolumeCommand.At(_, VolumeCommand.Describe c) -> reply(inode(c.inode()).layout());
      case VolumeCommand.At(_, VolumeCommand.ListXattrs _) ->
          reply(List.of(Name.of("user.b"), Name.of("user.a")));
      case VolumeCommand.At(_, VolumeCommand.GetXattr c) -> reply(c.name().bytes());
      case VolumeCommand.Snapshots(SnapshotRequest.ListAll _) ->
          reply(
              new SnapshotList(
                  existing.stream().map(FakeSnapshotCluster::info).toList(),
                  0,
                  Optional.empty(),
                  Optional.empty(),
                  Optional.empty()));
      case VolumeCommand.Snapshots(SnapshotRequest.Create c) -> {
        createTokens.add(c.token());
        yield reply(Optional.of(info(3)).filter(s -> createTokens.size() % 3 == 0));
      }
      case VolumeCommand.CountPartitions _ -> reply(readyPartitions);
      case VolumeCommand.Snapshots(SnapshotRequest.Remove _) -> reply(Done.DONE);
      case VolumeCommand.Snapshots(SnapshotRequest.GetInode c)
          when !existing.contains(c.snapshot()) ->
          AsyncResultCombinators.failed(Errno.ESTALE);
      case VolumeCommand.Snapshots(SnapshotRequest.GetInode c) ->
          reply(new SnapshotInodeChange(c.inode(), Optional.of(inode(c.inode())), true));
      case VolumeCommand.Snapshots(SnapshotRequest.ScanInodes c) -> {
        List<Long> all =
            changedAtMrc.stream()
                .filter(i -> PartitionId.numberOf(i) == partition.number() && i >= c.fromInode())
                .toList();
        yield reply(
            new SnapshotScanPage<>(
                page(all, c.position()).stream()
                    .map(i -> new SnapshotInodeChange(i, Optional.of(inode(i)), false))
                    .toList(),
                next(all, c.position())));
      }
      case VolumeCommand other -> throw new AssertionError(other);
    };
  }

  /** Each page has one item, and the last one is empty. */
  private static List<Long> page(List<Long> all, Optional<byte[]> position) {
    return all.stream().skip(index(position)).limit(1).toList();
  }

  private static Optional<byte[]> next(List<Long> all, Optional<byte[]> position) {
    return Optional.of(new byte[] {(byte) (index(position) + 1)})
        .filter(next -> next[0] <= all.size());
  }

  private static int index(Optional<byte[]> position) {
    return position.map(p -> (int) p[0]).orElse(0);
  }

  @Override
  public <T> CompletionStage<Result<T>> askReplica(
      OsdId osd, FileId file, Function<ActorRef<Result<T>>, ReplicaCommand> command) {
    beforeAnswer.accept(osd);
    Errno refusal = refusals.get(osd);
    if (refusal != null) {
      return AsyncResultCombinators.failed(refusal);
    }
    List<Long> changed = changedAtOsd.getOrDefault(osd, List.of());
    return switch (command.apply(TestInbox.<Result<T>>create().getRef())) {
      case ReplicaCommand.Snapshots(StoreSnapshotRequest.ListChanged c) ->
          reply(
              new StoreSnapshotRequest.ChangedFiles(
                  page(changed, c.position()), next(changed, c.position())));
      case ReplicaCommand.Snapshots(StoreSnapshotRequest.Measure c) ->
          reply(
              new StoreSnapshotRequest.Measured(
                  page(changed, c.position()).stream()
                      .map(bytes -> new StoreSnapshotRequest.ExclusiveBytes(1, bytes))
                      .toList(),
                  next(changed, c.position()),
                  0));
      case ReplicaCommand.FindSnapshotExtents c ->
          reply(
              changed.stream()
                  .filter(object -> object >= c.fromObject())
                  .findFirst()
                  .map(
                      object ->
                          new ReplicaExtents(
                              List.of(
                                  new ReplicaExtents.Extent(object, 0, 1),
                                  new ReplicaExtents.Extent(object, 2, 1)),
                              object + 1))
                  .orElse(new ReplicaExtents(List.of(), Long.MAX_VALUE)));
      case ReplicaCommand other -> throw new AssertionError(other);
    };
  }

  @Override
  public CompletionStage<Result<ObjectIoResult>> transfer(
      OsdId osd, ObjectRequest request, MemorySegment memory, Duration timeout) {
    reads.add(request);
    Errno refusal = existing.contains(request.snapshot()) ? refusals.get(osd) : Errno.ESTALE;
    if (refusal != null) {
      return AsyncResultCombinators.failed(refusal);
    }
    memory.fill((byte) request.object());
    return AsyncResultCombinators.ok(new ObjectIoResult.Transferred(request.lengthBytes(), 1));
  }
}
