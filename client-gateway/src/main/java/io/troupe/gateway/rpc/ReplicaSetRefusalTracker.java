package io.troupe.gateway.rpc;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Tracks which members have recently refused to serve their replica set. If all have, the set is
 * unavailable although its nodes are up. Thread-safe.
 */
final class ReplicaSetRefusalTracker {
  /** A retrying caller tries all members within this time, even if one does not respond. */
  private static final long TTL_NANOS = TimeUnit.SECONDS.toNanos(15);

  private final LongSupplier clock;
  private final Map<OsdId, Map<NodeId, Long>> refusedAt = new ConcurrentHashMap<>();

  ReplicaSetRefusalTracker(LongSupplier clock) {
    this.clock = clock;
  }

  void refused(OsdId set, NodeId member) {
    refusedAt.computeIfAbsent(set, s -> new ConcurrentHashMap<>()).put(member, clock.getAsLong());
  }

  /** Records that the member has accepted a request, whatever its result. */
  void accepted(OsdId set, NodeId member) {
    Map<NodeId, Long> refusalTimes = refusedAt.get(set);
    if (refusalTimes != null) {
      refusalTimes.remove(member);
    }
  }

  /** Clears all refusals of a set that has served a request. */
  void served(OsdId set) {
    refusedAt.remove(set);
  }

  boolean isRefusedBy(OsdId set, NodeId member) {
    Long at = refusedAt.getOrDefault(set, Map.of()).get(member);
    return at != null && clock.getAsLong() - at < TTL_NANOS;
  }
}
