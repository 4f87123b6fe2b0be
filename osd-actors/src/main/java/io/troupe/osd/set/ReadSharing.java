package io.troupe.osd.set;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.stream.Referral;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/**
 * Chooses the replica that serves a read: one on the reader's host, or all in turn while several
 * clients are reading. A lone reader stays with the master, because redirects would add a message
 * per read and break sequential disk access. A member with twice the master's read load refuses,
 * and gets no redirects for a while.
 *
 * <p>One instance serves all sets of an OSD. Callers pass times from {@link System#nanoTime}.
 * Thread-safe.
 */
public final class ReadSharing {
  /** Longer than the gap between two reads of a sequential reader. */
  static final long WINDOW_NANOS = Duration.ofMillis(100).toNanos();

  /**
   * An unresponsive member costs a reader more than half a second, so it is avoided for this long.
   */
  static final long REST_NANOS = Duration.ofSeconds(2).toNanos();

  /** More than the number of OSDs that share a set with this one. */
  private static final int MOST_RESTING = 1000;

  /** Any OSD can serve an extra 50 MiB/s. */
  private static final int LITTLE = 8 << 20;

  /** A load that no member exceeds. */
  private static final long ANY = Long.MAX_VALUE;

  /**
   * The member to read from.
   *
   * @param load the load that the member compares with its own, to decide whether to refuse
   */
  public record Choice(NodeId member, long load) {}

  private final boolean isOn;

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
  private int turn;
  private final Map<Long, Long> restsUntil = new HashMap<>();
  private final LongAdder forOthers = new LongAdder();

  /**
   * Creates the balancer of an OSD.
   *
   * @param isOn false disables redirects
   */
  public ReadSharing(boolean isOn) {
    this.isOn = isOn;
  }

  /** Adds a read of any data to this OSD's load. Small reads may be omitted. */
  public synchronized void asked(int bytes, long now) {
    load = load(now) + bytes;
    loadAt = now;
  }

  private double load(long now) {
    return load == 0 ? 0 : load * Math.pow(0.5, (double) (now - loadAt) / WINDOW_NANOS);
  }

  /**
   * Chooses the replica for a read that this OSD could serve itself.
   *
   * @param whole the other reachable members that have the whole range. It is called lazily and
   *     without the lock, because it may block and the OSD's receiver thread calls {@link #asked}
   * @return empty to read locally
   */
  Optional<Choice> choose(Referral reader, int bytes, Supplier<List<NodeId>> whole, long now) {
    boolean isShared = isShared(reader.client(), now);
    return !isOn || (reader.about() == 0 && !isShared)
        ? Optional.empty()
        : choose(reader, bytes, isShared, whole.get(), now);
  }

  private synchronized Optional<Choice> choose(
      Referral reader, int bytes, boolean isShared, List<NodeId> whole, long now) {
    List<NodeId> others = whole.stream().filter(m -> !rests(m, now)).toList();
    Optional<Choice> choice =
        others.stream()
            .filter(m -> reader.about() == Referral.number(m))
            .map(m -> new Choice(m, ANY))
            .findFirst();
    if (choice.isEmpty() && isShared) {
      turn = (turn + 1) % (others.size() + 1);
      choice =
          turn == 0
              ? Optional.empty()
              : Optional.of(new Choice(others.get(turn - 1), (long) load(now)));
    }
    if (choice.isPresent()) {
      load = Math.max(0, load(now) - bytes); // it was counted, and is not read here
      loadAt = now;
    }
    return choice;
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

  private boolean rests(NodeId member, long now) {
    Long until = restsUntil.get(Referral.number(member));
    return until != null && now - until < 0;
  }

  /** Records that a redirected read from a member has failed. */
  synchronized void missed(long member, long now) {
    restsUntil.values().removeIf(until -> now - until >= 0);
    if (restsUntil.size() < MOST_RESTING) {
      restsUntil.put(member, now + REST_NANOS);
    }
  }

  /**
   * Whether to accept a read redirected by a master with the given load. A similar load is
   * accepted, or all members would be backed off most of the time.
   */
  synchronized boolean takes(long loadThere, int bytes, long now) {
    // the load already includes this read
    boolean takes = load(now) - bytes - LITTLE <= 2.0 * loadThere;
    if (takes) {
      forOthers.increment();
    }
    return takes;
  }

  /** Returns the number of redirected reads that this OSD has accepted. */
  public long forOthers() {
    return forOthers.sum();
  }
}
