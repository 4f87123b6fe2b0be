package io.troupe.osd.replicaset;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.id.NodeId;
import io.troupe.osd.coding.Replies;
import io.troupe.osd.store.RecoverySourcePeer;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** The members from which this one fetches blocks. Thread-safe. */
final class RecoverySourceSelector {
  private final PeerSegmentClient replicaSetClient;

  /** The latest report of each peer. It only affects the order of the peers and the throttling. */
  private final Map<NodeId, ReplicaStatusReport> reports = new ConcurrentHashMap<>();

  private final Set<NodeId> queriesInFlight = ConcurrentHashMap.newKeySet();

  private volatile boolean isFirstSourceRemote;

  private record RemotePeer(
      PeerSegmentClient replicaSetClient, NodeId node, boolean isLost, boolean isOnline)
      implements RecoverySourcePeer {
    @Override
    public CompletionStage<Void> read(int segment, long offset, MemorySegment into) {
      return ReplicatedSegmentFile.startOrFail(
              () -> replicaSetClient.read(node, segment, offset, into))
          .exceptionallyCompose(this::failed);
    }

    /** A bad sector is final. A disk that fails as a whole may return with the only copy. */
    private CompletionStage<Void> failed(Throwable failure) {
      Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
      if (!(cause instanceof FsException error && error.errno() == Errno.EIO)) {
        return CompletableFuture.failedFuture(failure);
      }
      return replicaSetClient
          .report(node)
          .handle(
              (report, silence) -> {
                throw silence == null && report.health() != ReplicaDiskHealthMonitor.State.FAILING
                    ? error
                    : new FsException(Errno.EBUSY, "the disk of OSD " + node + " is failing");
              });
    }

    @Override
    public boolean holds(long below) {
      try {
        return Replies.await(replicaSetClient.report(node)).progress().completeTo() >= below;
      } catch (IOException e) {
        return false;
      }
    }
  }

  /**
   * A member that the master knows, and this node's view of the DIR does not. It has just left, or
   * the view is stale. It counts as lost, which leaves the decision to the master.
   */
  private record UnlistedPeer(NodeId node) implements RecoverySourcePeer {
    @Override
    public boolean isLost() {
      return true;
    }

    @Override
    public boolean isOnline() {
      return false;
    }

    @Override
    public CompletionStage<Void> read(int segment, long offset, MemorySegment into) {
      return CompletableFuture.failedFuture(
          new FsException(
              Errno.EBUSY, "the DIR does not list OSD " + node + " in the replica set"));
    }

    @Override
    public boolean holds(long below) {
      return false;
    }
  }

  RecoverySourceSelector(PeerSegmentClient replicaSetClient) {
    this.replicaSetClient = replicaSetClient;
  }

  /** The members that the DIR lists, followed by any others that the master knows. */
  List<RecoverySourcePeer> list(Set<NodeId> knownToMaster) {
    List<RecoverySourcePeer> listed = listed();
    Stream<RecoverySourcePeer> unlisted =
        knownToMaster.stream()
            .filter(
                node ->
                    listed.stream().noneMatch(recoverySource -> recoverySource.node().equals(node)))
            .map(UnlistedPeer::new);
    return Stream.concat(listed.stream(), unlisted).toList();
  }

  /** Reachable, healthy and more complete members come first, and among equals the nearest. */
  private List<RecoverySourcePeer> listed() {
    Map<NodeId, Long> rank = new HashMap<>();
    reports.forEach(
        (node, r) ->
            rank.put(
                node,
                r.health() == ReplicaDiskHealthMonitor.State.OK ? r.progress().examinedTo() : 0));
    List<PeerSegmentClient.Member> ranked =
        replicaSetClient.peers().stream()
            .sorted(
                Comparator.comparing(PeerSegmentClient.Member::isReachable)
                    .thenComparing(m -> rank.getOrDefault(m.node(), -1L))
                    .reversed())
            .toList();
    isFirstSourceRemote = !ranked.isEmpty() && ranked.getFirst().isRemote();
    return ranked.stream()
        .<RecoverySourcePeer>map(
            m -> new RemotePeer(replicaSetClient, m.node(), m.isLost(), m.isReachable()))
        .toList();
  }

  /** Whether blocks were last fetched from another site. */
  boolean isFirstSourceRemote() {
    return isFirstSourceRemote;
  }

  /** Asks for new reports, without waiting for them. */
  void refresh() {
    List<NodeId> nodes =
        replicaSetClient.peers().stream().map(PeerSegmentClient.Member::node).toList();
    reports.keySet().retainAll(nodes);
    for (NodeId node : nodes) {
      if (queriesInFlight.add(node)) {
        var unused =
            ReplicatedSegmentFile.startOrFail(() -> replicaSetClient.report(node))
                .whenComplete(
                    (report, failure) -> {
                      reports.compute(node, (n, old) -> report);
                      queriesInFlight.remove(node);
                    });
      }
    }
  }

  /** Whether clients use a disk that healing may read. */
  boolean isAnyBusy() {
    return reports.values().stream().anyMatch(ReplicaStatusReport::isBusy);
  }
}
