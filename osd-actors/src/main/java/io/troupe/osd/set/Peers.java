package io.troupe.osd.set;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.id.NodeId;
import io.troupe.osd.store.Peer;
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
final class Peers {
  private final Copies copies;

  /** The latest report of each peer. It only affects the order of the peers and the throttling. */
  private final Map<NodeId, MemberReport> reports = new ConcurrentHashMap<>();

  private final Set<NodeId> asking = ConcurrentHashMap.newKeySet();

  private record Remote(Copies copies, NodeId node, boolean isGone, boolean isOnline)
      implements Peer {
    @Override
    public CompletionStage<Void> read(int segment, long offset, MemorySegment into) {
      return CopiedFile.begun(() -> copies.read(node, segment, offset, into))
          .exceptionallyCompose(this::failed);
    }

    /** A bad sector is final. A disk that fails as a whole may return with the only copy. */
    private CompletionStage<Void> failed(Throwable failure) {
      Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
      if (!(cause instanceof FsException error && error.errno() == Errno.EIO)) {
        return CompletableFuture.failedFuture(failure);
      }
      return copies
          .report(node)
          .handle(
              (report, silence) -> {
                throw silence == null && report.health() != StorageHealth.State.FAILING
                    ? error
                    : new FsException(Errno.EBUSY, "the disk of OSD " + node + " fails");
              });
    }

    @Override
    public boolean holds(long below) {
      try {
        return CopiedFile.await(copies.report(node)).progress().completeTo() >= below;
      } catch (IOException e) {
        return false;
      }
    }
  }

  /**
   * A member that the master knows, and this node's view of the DIR does not. It has just left, or
   * the view is stale. It counts as lost, which leaves the decision to the master.
   */
  private record Unlisted(NodeId node) implements Peer {
    @Override
    public boolean isGone() {
      return true;
    }

    @Override
    public boolean isOnline() {
      return false;
    }

    @Override
    public CompletionStage<Void> read(int segment, long offset, MemorySegment into) {
      return CompletableFuture.failedFuture(
          new FsException(Errno.EBUSY, "the DIR does not list OSD " + node + " in the set"));
    }

    @Override
    public boolean holds(long below) {
      return false;
    }
  }

  Peers(Copies copies) {
    this.copies = copies;
  }

  /** The members that the DIR lists, followed by any others that the master knows. */
  List<Peer> list(Set<NodeId> knownToMaster) {
    List<Peer> listed = listed();
    Stream<Peer> unlisted =
        knownToMaster.stream()
            .filter(node -> listed.stream().noneMatch(peer -> peer.node().equals(node)))
            .map(Unlisted::new);
    return Stream.concat(listed.stream(), unlisted).toList();
  }

  /** Reachable, healthy and more complete members come first. */
  private List<Peer> listed() {
    Map<NodeId, Long> rank = new HashMap<>();
    reports.forEach(
        (node, r) ->
            rank.put(node, r.health() == StorageHealth.State.OK ? r.progress().examinedTo() : 0));
    return copies.peers().stream()
        .sorted(
            Comparator.comparing(Copies.Member::isThere)
                .thenComparing(m -> rank.getOrDefault(m.node(), -1L))
                .reversed())
        .<Peer>map(m -> new Remote(copies, m.node(), m.isGone(), m.isThere()))
        .toList();
  }

  /** Asks for new reports, without waiting for them. */
  void refresh() {
    List<NodeId> nodes = copies.peers().stream().map(Copies.Member::node).toList();
    reports.keySet().retainAll(nodes);
    for (NodeId node : nodes) {
      if (asking.add(node)) {
        var unused =
            CopiedFile.begun(() -> copies.report(node))
                .whenComplete(
                    (report, failure) -> {
                      reports.compute(node, (n, old) -> report);
                      asking.remove(node);
                    });
      }
    }
  }

  /** Whether clients use a disk that healing may read. */
  boolean areBusy() {
    return reports.values().stream().anyMatch(MemberReport::isBusy);
  }
}
