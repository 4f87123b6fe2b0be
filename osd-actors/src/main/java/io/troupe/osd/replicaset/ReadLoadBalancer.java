package io.troupe.osd.replicaset;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.ReplicaSelectionPolicy;
import io.troupe.actors.stream.ReadRedirectRequestFields;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/**
 * Tracks an OSD's read load and unresponsive members, and lets a volume's {@link
 * ReplicaSelectionPolicy} choose among the others. A member with twice the master's read load
 * refuses, and gets no redirects for a while.
 *
 * <p>One instance serves all sets of an OSD. Callers pass times from {@link System#nanoTime}.
 * Thread-safe.
 */
public final class ReadLoadBalancer {
  /** Longer than the gap between two reads of a sequential reader. */
  static final long WINDOW_NANOS = Duration.ofMillis(100).toNanos();

  /**
   * An unresponsive member costs a reader more than half a second, so it is avoided for this long.
   */
  static final long BACKOFF_NANOS = Duration.ofSeconds(2).toNanos();

  /** More than the number of OSDs that share a set with this one. */
  private static final int MAX_BACKOFF_ENTRIES = 1000;

  /** Any OSD can serve an extra 50 MiB/s. */
  private static final int LOAD_ALLOWANCE_BYTES = 8 << 20;

  /** A load that no member exceeds. */
  static final long UNLIMITED_LOAD = Long.MAX_VALUE;

  /**
   * The member to read from.
   *
   * @param load the load that the member compares with its own, to decide whether to refuse
   */
  public record RedirectTarget(NodeId member, long load) {}

  private final boolean isEnabled;

  /** The bytes requested from this OSD, decaying by half in each window. */
  private double load;

  private long loadAt;

  /** The client and the time of the last read from a set. */
  private int client;

  private long askedAt;
  private boolean wasAsked;

  /** When two different clients last read in succession. */
  private long sharedAt;

  private boolean wasShared;
  private final AtomicLong sequence = new AtomicLong();
  private final Map<Long, Long> backoffUntil = new HashMap<>();
  private final LongAdder redirectedReads = new LongAdder();

  /**
   * Creates the balancer of an OSD.
   *
   * @param isEnabled false disables redirects
   */
  public ReadLoadBalancer(boolean isEnabled) {
    this.isEnabled = isEnabled;
  }

  /** Adds a read of any data to this OSD's load. Small reads may be omitted. */
  public synchronized void recordRead(int bytes, long now) {
    load = load(now) + bytes;
    loadAt = now;
  }

  private double load(long now) {
    return load == 0 ? 0 : load * Math.pow(0.5, (double) (now - loadAt) / WINDOW_NANOS);
  }

  /**
   * Chooses the replica for a read that this OSD could serve itself.
   *
   * @param candidates the other reachable members that have the whole range. It is called lazily
   *     and without the lock, because it may block and the OSD's receiver thread calls {@link
   *     #recordRead}
   * @return empty to read locally
   */
  Optional<RedirectTarget> choose(
      VolumeReplicaSelector selector,
      VolumeId volume,
      ReadRedirectRequestFields reader,
      int bytes,
      Supplier<List<NodeId>> candidates,
      long now) {
    boolean isShared = isShared(reader.client(), now);
    boolean hasDefaultPolicy = selector.hasDefaultPolicy(volume);
    if (!isEnabled || (hasDefaultPolicy && reader.about() == 0 && !isShared)) {
      return Optional.empty(); // saves the search for candidates
    }
    List<NodeId> others = responsive(candidates.get(), now);
    Optional<NodeId> local =
        others.stream()
            .filter(m -> reader.about() == ReadRedirectRequestFields.number(m))
            .findFirst();
    // A member may refuse only its turn, not the choice of a plug-in or a read from its own host.
    boolean mayRefuse = hasDefaultPolicy && local.isEmpty();
    return selector
        .select(volume, others, local, bytes, isShared, sequence.getAndIncrement(), now)
        .map(member -> redirectTo(member, mayRefuse, bytes, now));
  }

  private synchronized List<NodeId> responsive(List<NodeId> members, long now) {
    return members.stream().filter(m -> !isBackedOff(m, now)).toList();
  }

  private synchronized RedirectTarget redirectTo(
      NodeId member, boolean mayRefuse, int bytes, long now) {
    RedirectTarget target =
        new RedirectTarget(member, mayRefuse ? (long) load(now) : UNLIMITED_LOAD);
    load = Math.max(0, load(now) - bytes); // it was counted, and is not read here
    loadAt = now;
    return target;
  }

  /** Whether a read may be redirected to the only OSD that has the data. */
  synchronized boolean allowsRedirectTo(NodeId osd, long now) {
    return isEnabled && !isBackedOff(osd, now);
  }

  private synchronized boolean isShared(int by, long now) {
    if (wasAsked && client != by && now - askedAt < WINDOW_NANOS) {
      sharedAt = now;
      wasShared = true;
    }
    client = by;
    askedAt = now;
    wasAsked = true;
    return wasShared && now - sharedAt < WINDOW_NANOS;
  }

  private boolean isBackedOff(NodeId member, long now) {
    Long until = backoffUntil.get(ReadRedirectRequestFields.number(member));
    return until != null && now - until < 0;
  }

  /** Records that a redirected read from a member has failed. */
  synchronized void redirectFailed(long member, long now) {
    backoffUntil.values().removeIf(until -> now - until >= 0);
    if (backoffUntil.size() < MAX_BACKOFF_ENTRIES) {
      backoffUntil.put(member, now + BACKOFF_NANOS);
    }
  }

  /**
   * Whether to accept a read redirected by a master with the given load. A similar load is
   * accepted, or all members would be backed off most of the time.
   */
  synchronized boolean acceptsRedirect(long masterLoad, int bytes, long now) {
    // the load already includes this read
    boolean acceptsRedirect = load(now) - bytes - LOAD_ALLOWANCE_BYTES <= 2.0 * masterLoad;
    if (acceptsRedirect) {
      redirectedReads.increment();
    }
    return acceptsRedirect;
  }

  /** Returns the number of redirected reads that this OSD has accepted. */
  public long redirectedReads() {
    return redirectedReads.sum();
  }
}
