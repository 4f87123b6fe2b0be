package io.troupe.osd.set;

import io.troupe.actors.carry.CarryingThread;
import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Counts the members that have completed a sync. This node always counts as one of them.
 * Thread-safe.
 */
final class Vote {
  private enum Said {
    NOTHING,
    HAS,
    LACKS,
    FULL
  }

  private List<Copies.Member> members;
  private final Map<NodeId, Said> said = new HashMap<>();

  Vote(List<Copies.Member> members) {
    this.members = members;
    members.forEach(m -> said.put(m.node(), Said.NOTHING));
  }

  synchronized void between(List<Copies.Member> others) {
    members = others;
    others.forEach(m -> said.putIfAbsent(m.node(), Said.LACKS));
  }

  synchronized List<NodeId> others() {
    return members.stream().map(Copies.Member::node).toList();
  }

  synchronized void said(NodeId member, boolean has) {
    if (said.get(member) != Said.HAS) {
      said.put(member, has ? Said.HAS : Said.LACKS);
      notifyAll();
    }
  }

  /** The member has refused the blocks for lack of space. */
  synchronized void refusedAsFull(NodeId member) {
    said.put(member, Said.FULL);
  }

  /** Whether the full members would complete a majority. */
  synchronized boolean lacksOnlySpace() {
    return isMajority(EnumSet.of(Said.HAS, Said.FULL));
  }

  @Override
  public synchronized String toString() {
    return said.toString();
  }

  /** Returns the members that need a resend. */
  synchronized List<NodeId> lacking() {
    return others().stream()
        .filter(m -> said.get(m) == Said.LACKS || said.get(m) == Said.FULL)
        .toList();
  }

  synchronized boolean isMajority() {
    return isMajority(EnumSet.of(Said.HAS));
  }

  /** Whether the outstanding replies could complete a majority without a resend. */
  synchronized boolean mayBeMajority() {
    return isMajority(EnumSet.of(Said.HAS, Said.NOTHING));
  }

  private boolean isMajority(Set<Said> counted) {
    long voters = 1 + members.stream().filter(Copies.Member::counts).count();
    long have =
        1
            + members.stream()
                .filter(m -> m.counts() && counted.contains(said.get(m.node())))
                .count();
    return 2 * have > voters;
  }

  /** Whether a member is joining or leaving. */
  synchronized boolean isChanging() {
    return members.stream().anyMatch(m -> !m.counts() || !m.isWanted());
  }

  private boolean isAnswered() {
    return members.stream()
        .filter(m -> m.isThere() && m.isWanted())
        .noneMatch(m -> said.get(m.node()) == Said.NOTHING);
  }

  /**
   * Waits up to the given time for a majority.
   *
   * @return whether a majority has synced
   */
  boolean awaitMajority(Duration pause) {
    return await(this::isMajority, pause);
  }

  /**
   * Waits for the reachable members that stay in the set.
   *
   * @return whether all of them have replied
   */
  boolean awaitAll(Duration limit) {
    return await(this::isAnswered, limit);
  }

  void rest(Duration time) {
    boolean ignored = await(() -> false, time);
  }

  private boolean await(BooleanSupplier condition, Duration limit) {
    CarryingThread.beforeWaiting();
    long end = System.nanoTime() + limit.toNanos();
    boolean interrupted = false;
    synchronized (this) {
      for (long left = end - System.nanoTime();
          !condition.getAsBoolean() && left > 0;
          left = end - System.nanoTime()) {
        try {
          TimeUnit.NANOSECONDS.timedWait(this, left);
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
      return condition.getAsBoolean();
    }
  }
}
