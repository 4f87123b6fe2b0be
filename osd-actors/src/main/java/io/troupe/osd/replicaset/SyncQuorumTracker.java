package io.troupe.osd.replicaset;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.id.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Counts the members that have completed a sync. This node always counts as one of them.
 * Thread-safe.
 */
final class SyncQuorumTracker {
  private enum SyncReply {
    NOTHING,
    HAS,
    LACKS,
    FULL
  }

  private List<PeerSegmentClient.Member> members;
  private final Map<NodeId, SyncReply> replies = new HashMap<>();
  private @Nullable CompletableFuture<?> resendReply;

  SyncQuorumTracker(List<PeerSegmentClient.Member> members) {
    this.members = members;
    members.forEach(m -> replies.put(m.node(), SyncReply.NOTHING));
  }

  synchronized void updateMembers(List<PeerSegmentClient.Member> others) {
    members = others;
    others.forEach(m -> replies.putIfAbsent(m.node(), SyncReply.LACKS));
  }

  synchronized List<NodeId> others() {
    return members.stream().map(PeerSegmentClient.Member::node).toList();
  }

  synchronized void recordReply(NodeId member, boolean has) {
    if (replies.get(member) != SyncReply.HAS) {
      replies.put(member, has ? SyncReply.HAS : SyncReply.LACKS);
      cancelResendIfMajority();
      notifyAll();
    }
  }

  /** The member has refused the blocks for lack of space. */
  synchronized void refusedAsFull(NodeId member) {
    replies.put(member, SyncReply.FULL);
  }

  /** Whether the full members would complete a majority. */
  synchronized boolean lacksOnlySpace() {
    return isMajority(EnumSet.of(SyncReply.HAS, SyncReply.FULL));
  }

  @Override
  public synchronized String toString() {
    return replies.toString();
  }

  /**
   * Returns the voters that need a resend, the reachable ones first, and then those in this site.
   * Among those, a voter with many unanswered writes comes last, because its disk may hang and
   * would delay the other resends.
   */
  synchronized List<NodeId> lacking(ToIntFunction<NodeId> writesInFlight) {
    return members.stream()
        .filter(PeerSegmentClient.Member::isVoter)
        .sorted(
            Comparator.comparing((PeerSegmentClient.Member m) -> !m.isReachable())
                .thenComparing(PeerSegmentClient.Member::isRemote)
                .thenComparingInt(m -> writesInFlight.applyAsInt(m.node())))
        .map(PeerSegmentClient.Member::node)
        .filter(m -> replies.get(m) == SyncReply.LACKS || replies.get(m) == SyncReply.FULL)
        .toList();
  }

  synchronized boolean isMajority() {
    return isMajority(EnumSet.of(SyncReply.HAS));
  }

  /** Whether the outstanding replies could complete a majority without a resend. */
  synchronized boolean mayBeMajority() {
    return isMajority(EnumSet.of(SyncReply.HAS, SyncReply.NOTHING));
  }

  private boolean isMajority(Set<SyncReply> counted) {
    long voters = 1 + members.stream().filter(PeerSegmentClient.Member::isVoter).count();
    long have =
        1
            + members.stream()
                .filter(m -> m.isVoter() && counted.contains(replies.get(m.node())))
                .count();
    return 2 * have > voters;
  }

  /** Whether a member is joining or leaving. */
  synchronized boolean isMembershipChanging() {
    return members.stream().anyMatch(m -> !m.isVoter() || !m.isStaying());
  }

  synchronized boolean isRemote(NodeId member) {
    return members.stream().anyMatch(m -> m.isRemote() && m.node().equals(member));
  }

  synchronized List<NodeId> staying() {
    return members.stream()
        .filter(PeerSegmentClient.Member::isStaying)
        .map(PeerSegmentClient.Member::node)
        .toList();
  }

  private boolean haveAllReplied(boolean includesRemote) {
    return members.stream()
        .filter(m -> m.isReachable() && m.isStaying() && (includesRemote || !m.isRemote()))
        .noneMatch(m -> replies.get(m.node()) == SyncReply.NOTHING);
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
   * @param includesRemote whether to wait for those in other sites too
   * @return whether all of them have replied
   */
  boolean awaitAll(Duration limit, boolean includesRemote) {
    return await(() -> haveAllReplied(includesRemote), limit);
  }

  /** Returns the reply to a resend, which fails early once other members form a majority. */
  synchronized <T> CompletionStage<T> unlessMajority(CompletionStage<T> reply) {
    CompletableFuture<T> cancellable = reply.toCompletableFuture().copy();
    resendReply = cancellable;
    cancelResendIfMajority();
    return cancellable;
  }

  private void cancelResendIfMajority() {
    if (resendReply != null && isMajority()) {
      resendReply.completeExceptionally(
          new IOException(
              "resending was cancelled: a majority of the replicas has already synced"));
    }
  }

  void sleep(Duration time) {
    boolean ignored = await(() -> false, time);
  }

  private boolean await(BooleanSupplier condition, Duration limit) {
    CallerRunsThread.beforeWaiting();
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
