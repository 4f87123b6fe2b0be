package io.troupe.sharding.directory;

import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Estimates the remaining backfill time of members from their masters' progress reports. Pure, and
 * in memory only.
 */
final class BackfillTimeEstimator {
  private record Member(PartitionId partition, NodeId node) {}

  /** A member's first and latest reported percentage. */
  private record Progress(int from, Instant since, int percent) {}

  private final Map<Member, Progress> backfills = new HashMap<>();

  void reported(PartitionStatus p, Instant now) {
    for (MemberStatus m : p.members()) {
      Member member = new Member(p.partition(), m.node());
      Progress before = backfills.get(member);
      if (m.percent() == 100) {
        backfills.remove(member);
      } else if (before == null || m.percent() < before.percent()) {
        backfills.put(member, new Progress(m.percent(), now, m.percent()));
      } else {
        backfills.put(member, new Progress(before.from(), before.since(), m.percent()));
      }
    }
  }

  /** Forgets all other partitions, which are no longer reported. */
  void retain(Set<PartitionId> partitions) {
    backfills.keySet().removeIf(m -> !partitions.contains(m.partition()));
  }

  /**
   * Adds each member's remaining time to a status. The estimate for a stalled member keeps growing.
   */
  PartitionStatus withEstimates(PartitionStatus p, Instant now) {
    return backfills.isEmpty()
        ? p
        : new PartitionStatus(
            p.partition(),
            p.master(),
            p.epoch(),
            p.view(),
            p.members().stream()
                .map(m -> m.secondsLeft(secondsLeft(p.partition(), m, now)))
                .toList(),
            p.bytes(),
            p.files());
  }

  private long secondsLeft(PartitionId partition, MemberStatus m, Instant now) {
    Progress p = backfills.get(new Member(partition, m.node()));
    if (p == null || p.percent() == p.from()) {
      return 0;
    }
    long millis = Duration.between(p.since(), now).toMillis();
    return Math.max(1, millis * (100 - p.percent()) / (p.percent() - p.from()) / 1000);
  }
}
