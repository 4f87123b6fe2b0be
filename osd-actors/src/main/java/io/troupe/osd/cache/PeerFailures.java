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

  /** A fill gives up on a peer that has answered no request, or no transfer, for this long. */
  private static final long FILL_WAIT_NANOS = Duration.ofSeconds(60).toNanos();

  /**
   * How often to probe a peer that nobody waits for. A longer time between two failures is idle
   * time, and does not count.
   */
  private static final long RECHECK_NANOS = Duration.ofSeconds(10).toNanos();

  /** How long to skip a peer whose transfers hang. Each new attempt may cost a whole timeout. */
  private static final long STALL_BACKOFF_NANOS = Duration.ofMinutes(5).toNanos();

  /** The time spent in a peer's failed transfers since its last successful one. */
  private record Stall(long durationNanos, long lastFailedNanos) {}

  private static final class Outage {
    long durationNanos;
    long lastFailedNanos;
    long lastCheckedNanos;

    Outage(long nowNanos) {
      lastFailedNanos = nowNanos;
    }
  }

  private final Map<NodeId, Outage> outages = new HashMap<>();

  /** Separate from the outages, because a peer with a hung disk still answers probes. */
  private final Map<NodeId, Stall> stalls = new HashMap<>();

  void onTransfer(NodeId peer) {
    stalls.remove(peer);
  }

  /** Concurrent transfers count once. */
  void onTransferFailure(NodeId peer, long sentNanos, long nowNanos) {
    boolean wasStalled = isStalled(peer, nowNanos);
    Stall before = stalls.getOrDefault(peer, new Stall(0, sentNanos));
    long addedNanos = Math.min(nowNanos - sentNanos, nowNanos - before.lastFailedNanos());
    stalls.put(peer, new Stall(before.durationNanos() + addedNanos, nowNanos));
    if (!wasStalled && isStalled(peer, nowNanos)) {
      LOG.warn(
          "event=cache-peer-unreachable peer={} effect=\"it sends no objects, and is skipped\"",
          peer);
    }
  }

  boolean isStalled(NodeId peer, long nowNanos) {
    Stall stall = stalls.get(peer);
    return stall != null
        && stall.durationNanos() >= FILL_WAIT_NANOS
        && nowNanos - stall.lastFailedNanos() < STALL_BACKOFF_NANOS;
  }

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
