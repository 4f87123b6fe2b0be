package io.troupe.osd.replicaset;

import io.troupe.actors.id.NodeId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The master's knowledge of which members have all synced blocks. For each member it keeps one
 * location, the end of the last sync that the member missed. The member is complete once it reports
 * that it has healed up to there. Thread-safe, and without I/O.
 */
final class ReplicaCompletenessTracker {
  /** The state of one member since it last may have lost data. */
  private static final class MemberProgress {
    ReplicaStatusReport report;
    long missedBelow;
    boolean isSilent;

    /** Syncs that the member has yet to confirm. */
    final Set<SegmentSync> open = new HashSet<>();

    MemberProgress(ReplicaStatusReport report, long missedBelow) {
      this.report = report;
      this.missedBelow = missedBelow;
    }
  }

  /** One sync of a segment. */
  final class SegmentSync {
    private final long from;
    private final long below;
    private final Map<NodeId, MemberProgress> asked = new HashMap<>();
    private final Set<MemberProgress> confirmed = new HashSet<>();
    private boolean hasQuorum;

    private SegmentSync(long from, long below) {
      this.from = from;
      this.below = below;
    }

    /**
     * Records a member's reply. Every member replies eventually, possibly long after the quorum.
     */
    void answered(NodeId node, boolean hasAll) {
      synchronized (ReplicaCompletenessTracker.this) {
        MemberProgress member = asked.get(node);
        if (member == null) {
          return;
        }
        member.open.remove(this);
        if (hasAll) {
          confirmed.add(member);
        } else if (hasQuorum) {
          missedBy(member);
        }
      }
    }

    /** Records the quorum, after which the index may refer to the synced blocks. */
    void reachedQuorum() {
      synchronized (ReplicaCompletenessTracker.this) {
        hasQuorum = true;
        syncedBelow = Math.max(syncedBelow, below);
        for (MemberProgress member : members.values()) {
          if (!confirmed.contains(member) && !member.open.contains(this)) {
            missedBy(member);
          }
        }
      }
    }

    private void missedBy(MemberProgress member) {
      member.missedBelow = Math.max(member.missedBelow, below);
    }
  }

  private final NodeId self;
  private final Map<NodeId, MemberProgress> members = new HashMap<>();

  /** All blocks that this or an earlier master has synced lie below this location. */
  private long syncedBelow;

  ReplicaCompletenessTracker(NodeId self) {
    this.self = self;
  }

  /** Takes the first location of this master, before any report. */
  synchronized void beginAt(long location) {
    syncedBelow = Math.max(syncedBelow, location);
  }

  /** Begins a sync on this node and on other members. */
  synchronized SegmentSync sync(long from, long below, List<NodeId> others) {
    SegmentSync sync = new SegmentSync(from, below);
    members.forEach(
        (node, member) -> {
          if (node.equals(self) || others.contains(node)) {
            sync.asked.put(node, member);
            member.open.add(sync);
          }
        });
    return sync;
  }

  /** A restarted member may have been restored from a backup, so its confirmations are void. */
  synchronized void reported(NodeId node, ReplicaStatusReport report) {
    MemberProgress member = members.get(node);
    if (member == null || !report.state().follows(member.report.state())) {
      members.put(node, new MemberProgress(report, syncedBelow));
    } else {
      member.report = report;
      member.isSilent = false;
    }
  }

  synchronized void silent(NodeId node) {
    MemberProgress member = members.get(node);
    if (member != null) {
      member.isSilent = true;
    }
  }

  synchronized void retain(Set<NodeId> nodes) {
    members.keySet().retainAll(nodes);
  }

  /** The member's report, if it answered the last request for one. */
  synchronized Optional<ReplicaStatusReport> report(NodeId node) {
    return Optional.ofNullable(members.get(node)).filter(m -> !m.isSilent).map(m -> m.report);
  }

  /** Whether the member answers, and has yet to heal something. */
  synchronized boolean isBehind(NodeId node) {
    MemberProgress member = members.get(node);
    return member != null
        && !member.isSilent
        && member.report.progress().completeTo() < member.missedBelow;
  }

  /** Whether a member holds all referenced blocks below a location. */
  synchronized boolean has(NodeId node, long below) {
    MemberProgress member = members.get(node);
    if (member == null) {
      return false;
    }
    long completeTo = member.report.progress().completeTo();
    return below <= completeTo
        || (completeTo >= member.missedBelow
            && member.open.stream().allMatch(s -> below <= s.from));
  }

  /**
   * Whether a member has all synced blocks, except those that only members declared lost may have.
   * A member in another site of a busy set always has syncs in flight. They count against it only
   * while the membership changes, when another copy may be dropped because of the answer.
   *
   * @param others all members but the master
   */
  synchronized boolean isComplete(NodeId node, List<PeerSegmentClient.Member> others) {
    MemberProgress member = members.get(node);
    if (member == null
        || member.report.health() == ReplicaDiskHealthMonitor.State.INDEX_DAMAGED
        || (hasSyncsInFlight(node) && !mayHaveSyncsInFlight(node, others))
        || (member.isSilent
            && others.stream().anyMatch(m -> m.isReachable() && m.node().equals(node)))) {
      return false;
    }
    ReplicaStatusReport.Progress progress = member.report.progress();
    return progress.examinedTo() >= member.missedBelow
        && !progress.awaited().contains(self)
        && others.stream().allMatch(m -> m.isLost() || !progress.awaited().contains(m.node()));
  }

  /** Whether a member has yet to answer a sync that has reached its quorum. */
  synchronized boolean hasSyncsInFlight(NodeId node) {
    MemberProgress member = members.get(node);
    return member != null && member.open.stream().anyMatch(sync -> sync.hasQuorum);
  }

  private static boolean mayHaveSyncsInFlight(NodeId node, List<PeerSegmentClient.Member> others) {
    return others.stream().allMatch(m -> m.isVoter() && m.isStaying())
        && others.stream().anyMatch(m -> m.node().equals(node) && m.isRemote() && m.isReachable());
  }
}
