package io.troupe.osd.cache;

import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers the peers whose last request has failed, and for how long they have been failing. On a
 * busy machine, a live peer may miss the object stream's timeouts for many seconds, so a fill waits
 * for it. A client does not. No I/O, no clock.
 */
final class PeerFailures {
  private static final Logger LOG = LoggerFactory.getLogger(PeerFailures.class);

  /** A fill gives up on a peer that has answered no request for this long. */
  private static final long FILL_WAIT_NANOS = Duration.ofSeconds(60).toNanos();

  /**
   * How often to probe a peer that nobody waits for. A longer time between two failures is idle
   * time, and does not count.
   */
  private static final long RECHECK_NANOS = Duration.ofSeconds(10).toNanos();

  private static final class Outage {
    long durationNanos;
    long lastFailedNanos;
    long lastCheckedNanos;

    Outage(long nowNanos) {
      lastFailedNanos = nowNanos;
    }
  }

  private final Map<NodeId, Outage> outages = new HashMap<>();

  void onAnswer(NodeId peer) {
    outages.remove(peer);
  }

  void onFailure(NodeId peer, long nowNanos) {
    Outage outage = outages.computeIfAbsent(peer, p -> new Outage(nowNanos));
    boolean wasAwaited = isWorthWaitingFor(peer, true);
    outage.durationNanos += Math.min(RECHECK_NANOS, nowNanos - outage.lastFailedNanos);
    outage.lastFailedNanos = nowNanos;
    outage.lastCheckedNanos = nowNanos;
    if (wasAwaited && !isWorthWaitingFor(peer, true)) {
      LOG.warn("event=cache-peer-unreachable peer={} effect=\"fills no longer wait for it\"", peer);
    }
  }

  boolean isWorthWaitingFor(NodeId peer, boolean isFill) {
    Outage outage = outages.get(peer);
    return outage == null || (isFill && outage.durationNanos < FILL_WAIT_NANOS);
  }

  /** Returns whether the caller should probe a failing peer now, to notice its return. */
  boolean beginRecheck(NodeId peer, long nowNanos) {
    Outage outage = outages.get(peer);
    if (outage == null || nowNanos - outage.lastCheckedNanos < RECHECK_NANOS) {
      return false;
    }
    outage.lastCheckedNanos = nowNanos;
    return true;
  }
}
