package io.troupe.osd.replicaset;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Decides when a set with a witness acknowledges syncs without a replica. Such a sync has one copy,
 * so a replica is skipped only while it is known to have failed: not because it is slow or full, or
 * has refused one request. Times are in nanoseconds. Thread-safe.
 */
final class ReplicaFailureDetector {
  /** Longer than a restarted OSD refuses requests, or a restarted DIR reports it as offline. */
  static final long GRACE_NANOS = Duration.ofSeconds(2).toNanos();

  /** Replicas whose latest request timed out. */
  private final Set<NodeId> silent = ConcurrentHashMap.newKeySet();

  /** For replicas whose latest write or sync failed: when they begin to count as failed. */
  private final Map<NodeId, Long> failsAt = new ConcurrentHashMap<>();

  void timedOut(NodeId replica) {
    silent.add(replica);
  }

  void answered(NodeId replica) {
    silent.remove(replica);
  }

  /** A write or sync succeeded. */
  void stored(NodeId replica) {
    failsAt.remove(replica);
  }

  /** A write or sync failed. */
  void notStored(NodeId replica, Errno cause, long now) {
    if (cause == Errno.ENOSPC || cause == Errno.EDQUOT) {
      failsAt.remove(replica);
    } else if (cause == Errno.EIO) {
      failsAt.put(replica, now);
    } else {
      failsAt.putIfAbsent(replica, now + GRACE_NANOS);
    }
  }

  boolean hasFailed(NodeId replica, ClusterView view, long now) {
    Long at = failsAt.get(replica);
    return silent.contains(replica)
        || (at != null && now - at >= 0)
        || view.service(replica).filter(ReplicaFailureDetector::hasGoneSilent).isPresent();
  }

  /** A restarted DIR also reports the healthy nodes as offline, until their first heartbeat. */
  private static boolean hasGoneSilent(RegisteredNode osd) {
    return !osd.online() && osd.silentMillis() != Long.MAX_VALUE;
  }
}
