package io.troupe.osd.replicaset;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.RecoveryReserve;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ByteRange;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaScrubResult;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.actors.stream.ReadRedirectRequestFields;
import io.troupe.lsm.StoreException;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import io.troupe.sharding.group.ReplicationGroupHandle;
import io.troupe.sharding.group.ReplicationGroupStatus;
import io.troupe.transport.ObjectStreamClient;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Accesses the other members of a set over object streams, as clients access OSDs. */
final class StreamPeerSegmentClient implements PeerSegmentClient {
  /** Short, because writers wait for buffers meanwhile. */
  private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(2);

  /** For a member in another site, because the writes of all sets queue for one slow link. */
  private static final Duration REMOTE_TRANSFER_TIMEOUT = Duration.ofSeconds(5);

  /** A member gets no requests for this long after a timeout. */
  private static final long BACKOFF_NANOS = Duration.ofMillis(500).toNanos();

  /** A disk may be busy. */
  static final Duration SYNC_TIMEOUT = Duration.ofSeconds(20);

  /** Writes to a segment wait while the member frees its ranges. */
  private static final int MAX_RANGES_PER_FREE = 256;

  /** Stands for the other members while they are unknown, since a set has more than one member. */
  private static final List<NodeId> PLACEHOLDER_MEMBERS = List.of(new NodeId(new UUID(0, 1)));

  private final int set;
  private final ReplicationGroupHandle group;
  private final ClusterViewCache dirViewCache;
  private final Entities entities;
  private final ObjectStreamClient streams;
  private final Map<NodeId, Long> backoffUntil = new ConcurrentHashMap<>();
  private final ReplicaFailureDetector failures = new ReplicaFailureDetector();

  StreamPeerSegmentClient(
      int set,
      ReplicationGroupHandle group,
      ClusterViewCache dirViewCache,
      Entities entities,
      ObjectStreamClient streams) {
    this.set = set;
    this.group = group;
    this.dirViewCache = dirViewCache;
    this.entities = entities;
    this.streams = streams;
  }

  @Override
  public List<Member> members() {
    ClusterView view = dirViewCache.view();
    List<MemberStatus> known = group.status().members();
    List<NodeId> witnesses = group.witnesses();
    if (known.isEmpty()) {
      // The master or the epoch is new. No sync completes until the voters are known.
      return view.set(set).map(s -> s.keepers().keepers()).orElse(PLACEHOLDER_MEMBERS).stream()
          .filter(n -> !n.equals(dirViewCache.self()) && !witnesses.contains(n))
          .map(n -> new Member(n, true, false, true, false, false))
          .toList();
    }
    List<NodeId> wanted = view.set(set).map(s -> s.keepers().wanted()).orElse(List.of());
    SiteTopology sites = dirViewCache.topology();
    return known.stream()
        .filter(m -> !m.node().equals(dirViewCache.self()) && !witnesses.contains(m.node()))
        .sorted(Comparator.comparing(MemberStatus::node, sites.nearestFirst()))
        .map(
            m -> {
              boolean isWanted = wanted.isEmpty() || wanted.contains(m.node());
              boolean isSkipped =
                  !witnesses.isEmpty() && failures.hasFailed(m.node(), view, System.nanoTime());
              return new Member(
                  m.node(),
                  m.votes() && !group.isLeaving(m.node()) && !isSkipped,
                  isReachable(view, m.node()),
                  isWanted,
                  !isWanted && view.isLost(set, m.node()),
                  sites.isRemote(m.node()));
            })
        .toList();
  }

  /**
   * Also unknown during an epoch change, or a member that has just lost its vote would count again.
   */
  @Override
  public int view() {
    ReplicationGroupStatus now = group.status();
    return now.members().isEmpty() ? UNKNOWN_VIEW : now.view();
  }

  boolean isReachable(ClusterView view, NodeId node) {
    return backoffUntil.getOrDefault(node, Long.MIN_VALUE) < System.nanoTime()
        && view.service(node)
            .filter(s -> s.online() && s.record().stream().isPresent())
            .isPresent();
  }

  private Duration transferTimeout(NodeId member) {
    return dirViewCache
        .distanceTo(List.of(member))
        .extend(
            dirViewCache.topology().isRemote(member) ? REMOTE_TRANSFER_TIMEOUT : TRANSFER_TIMEOUT,
            4);
  }

  @Override
  public long freeBytes() {
    ClusterView view = dirViewCache.view();
    return members().stream()
        .filter(m -> m.isVoter() && m.isStaying()) // excludes members in backfill
        .flatMap(m -> view.service(m.node()).stream())
        .filter(RegisteredNode::online)
        .mapToLong(
            s -> offeredBytes(view.protocol(), s.record().freeBytes(), s.record().capacityBytes()))
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /**
   * An OSD of release 0.3 has no recovery reserve for the writes that the master accepts while its
   * report is outdated, so the master keeps that margin.
   */
  static long offeredBytes(int protocol, long freeBytes, long capacityBytes) {
    return ClusterFeature.SHARD_REPORTS.isEnabled(protocol)
        ? freeBytes
        : freeBytes - RecoveryReserve.bytes(capacityBytes) / 2;
  }

  @Override
  public CompletionStage<Long> write(NodeId member, int segment, long offset, MemorySegment bytes) {
    return tracked(
        member,
        transfer(ObjectRequest.Kind.WRITE, Optional.empty(), member, segment, offset, bytes));
  }

  /** Records the outcome of a write or sync, if the set can continue without the member. */
  private CompletionStage<Long> tracked(NodeId member, CompletionStage<Long> request) {
    if (group.witnesses().isEmpty()) {
      return request;
    }
    return request.whenComplete(
        (incarnation, failure) -> {
          if (failure == null) {
            failures.stored(member);
          } else {
            Errno cause = failure.getCause() instanceof FsException e ? e.errno() : Errno.ETIMEDOUT;
            failures.notStored(member, cause, System.nanoTime());
          }
        });
  }

  @Override
  public CompletionStage<Void> read(NodeId member, int segment, long offset, MemorySegment into) {
    return transfer(ObjectRequest.Kind.READ, Optional.empty(), member, segment, offset, into)
        .thenAccept(incarnation -> {});
  }

  /**
   * Reads as a redirected client does: concurrently, through the page cache, and with ENOENT for a
   * missing file.
   */
  CompletionStage<Void> fetch(
      NodeId member, int segment, long offset, MemorySegment into, long load) {
    var fetch =
        new ReadRedirectRequestFields(
            ReadRedirectRequestFields.Step.FETCHES, streams.clientId(), load);
    return transfer(ObjectRequest.Kind.READ, Optional.of(fetch), member, segment, offset, into)
        .thenAccept(incarnation -> {});
  }

  /** Splits a transfer that crosses an object boundary. */
  private CompletionStage<Long> transfer(
      ObjectRequest.Kind kind,
      Optional<ReadRedirectRequestFields> referral,
      NodeId member,
      int segment,
      long offset,
      MemorySegment memory) {
    long first =
        Math.min(
            memory.byteSize(),
            SegmentReplicaEntity.OBJECT_BYTES - offset % SegmentReplicaEntity.OBJECT_BYTES);
    CompletionStage<Long> begin =
        part(kind, referral, member, segment, offset, memory.asSlice(0, first));
    return first == memory.byteSize()
        ? begin
        : begin.thenCombine(
            part(kind, referral, member, segment, offset + first, memory.asSlice(first)),
            (one, other) -> {
              if (!one.equals(other)) {
                throw new FsException(
                    Errno.EBUSY, "the replica has restarted and may have lost unsynced writes");
              }
              return one;
            });
  }

  private CompletionStage<Long> part(
      ObjectRequest.Kind kind,
      Optional<ReadRedirectRequestFields> referral,
      NodeId member,
      int segment,
      long offset,
      MemorySegment memory) {
    ClusterView view = dirViewCache.view(); // read once, because the view may change
    Optional<StreamEndpoint> endpoint =
        view.service(member)
            .filter(s -> isReachable(view, member))
            .flatMap(s -> s.record().stream());
    if (endpoint.isEmpty()) {
      return CompletableFuture.failedFuture(
          new FsException(Errno.ETIMEDOUT, "OSD " + member + " is unreachable"));
    }
    ObjectTarget target = ObjectTarget.ofSegmentId(set, segment);
    ObjectExtent extent =
        new ObjectExtent(
            offset / SegmentReplicaEntity.OBJECT_BYTES,
            (int) (offset % SegmentReplicaEntity.OBJECT_BYTES),
            (int) memory.byteSize());
    ObjectRequest request =
        kind == ObjectRequest.Kind.READ
            ? new ObjectRequest.Read(target, extent, referral)
            : new ObjectRequest.Write(target, extent);
    boolean isMark =
        target instanceof ObjectTarget.MemberStatus && kind == ObjectRequest.Kind.WRITE;
    CompletionStage<Result<ObjectIoResult>> answer =
        streams.transfer(
            endpoint.get(), request, memory, isMark ? SYNC_TIMEOUT : transferTimeout(member));
    return answer.thenApply(result -> recordReply(member, result).incarnation());
  }

  private <T> T recordReply(NodeId member, Result<T> result) {
    if (result instanceof Result.Failed<T>(Errno errno, String detail)
        && errno == Errno.ETIMEDOUT) {
      backoffUntil.put(member, System.nanoTime() + BACKOFF_NANOS);
      failures.timedOut(member);
    } else {
      failures.answered(member);
    }
    return result.orThrow();
  }

  @Override
  public CompletionStage<Long> sync(NodeId member, int segment) {
    return tracked(
        member, requestSync(member, segment, SYNC_TIMEOUT).thenApply(DataSyncReply::incarnation));
  }

  /**
   * A release without watermarks returns zeros, and reports its replica id in the reply to a sync.
   */
  @Override
  public CompletionStage<ReplicaStatusReport> report(NodeId member) {
    ByteBuffer block = ByteBuffer.allocate(ReplicatedSegmentFile.BLOCK);
    return read(member, SegmentReplicaEntity.CONTROL_SEGMENT, 0, MemorySegment.ofBuffer(block))
        .thenApply(done -> ReplicaStatusReport.decode(block))
        .thenCompose(
            report ->
                report.isPresent()
                    ? CompletableFuture.completedFuture(report.get())
                    : requestSync(
                            member, SegmentReplicaEntity.CONTROL_SEGMENT, transferTimeout(member))
                        .thenApply(
                            s ->
                                ReplicaStatusReport.ofOldRelease(
                                    ReplicaWatermark.withoutWatermark(s.boot()))));
  }

  @Override
  public CompletionStage<Void> advanceWatermark(
      NodeId member, ReplicaWatermark seen, ReplicaWatermark next) {
    byte[] both = next.encode(seen.encode(ByteBuffer.allocate(2 * ReplicaWatermark.BYTES))).array();
    return write(member, SegmentReplicaEntity.CONTROL_SEGMENT, 0, MemorySegment.ofArray(both))
        .thenAccept(incarnation -> {});
  }

  @Override
  public CompletionStage<ReplicaScrubResult> check(
      NodeId member, FileId file, long from, long below) {
    CompletionStage<Result<ReplicaScrubResult>> answer =
        group
            .applied()
            .toCompletableFuture()
            .orTimeout(SYNC_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
            .thenCompose(
                position ->
                    entities.ask(
                        OsdId.of(member),
                        new ReplicaSetSegmentId(set, SegmentReplicaEntity.CONTROL_SEGMENT).file(),
                        replyTo ->
                            new ReplicaCommand.CheckCopy(file, from, below, position, replyTo),
                        SYNC_TIMEOUT));
    return answer.thenApply(Result::orThrow);
  }

  @Override
  public List<Member> peers() {
    ClusterView view = dirViewCache.view();
    ReplicaSet listed =
        view.set(set)
            .orElseThrow(
                () ->
                    new StoreException(
                        StoreException.Kind.OVERLOADED,
                        "the DIR does not list replica set " + set));
    SiteTopology sites = dirViewCache.topology();
    return listed.keepers().keepers().stream()
        .sorted(sites.nearestFirst())
        .filter(n -> !n.equals(dirViewCache.self()) && !listed.witnesses().contains(n))
        .map(
            n -> {
              boolean isWanted = listed.keepers().wanted().contains(n);
              boolean isGone = view.hasLeftForGood(listed, n);
              return new Member(
                  n, false, isReachable(view, n), isWanted, isGone, sites.isRemote(n));
            })
        .toList();
  }

  private CompletionStage<DataSyncReply> requestSync(NodeId member, int segment, Duration limit) {
    CompletionStage<Result<DataSyncReply>> answer =
        entities.ask(
            OsdId.of(member),
            new ReplicaSetSegmentId(set, segment).file(),
            replyTo -> new ReplicaCommand.Sync(false, replyTo),
            limit);
    return answer.thenApply(result -> recordReply(member, result));
  }

  @Override
  public void free(NodeId member, int segment, List<ByteRange> ranges) {
    for (ReplicaCommand.Free freeCommand : ReplicaCommand.Free.of(ranges, MAX_RANGES_PER_FREE)) {
      entities.tell(OsdId.of(member), new ReplicaSetSegmentId(set, segment).file(), freeCommand);
    }
  }

  @Override
  public void delete(NodeId member, int segment) {
    var unused =
        entities.ask(
            OsdId.of(member),
            new ReplicaSetSegmentId(set, segment).file(),
            ReplicaCommand.Delete::new,
            SYNC_TIMEOUT);
  }
}
