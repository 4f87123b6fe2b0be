package io.troupe.osd.replicaset;

import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/**
 * Limits the writes in flight to each member, over all sets of an OSD. A slow member delays writers
 * briefly; it is then skipped, and catches up later. A member in another site delays them only if
 * the quorum needs it, or all writes would run at the speed of the link. Thread-safe.
 */
public final class ReplicationFlowControl {
  static final int MAX_WRITES_IN_FLIGHT = 16;

  static final int MIN_WINDOW = 2;

  private static final int MAX_BUFFERS = 12 * MAX_WRITES_IN_FLIGHT;

  /** The rest of the direct memory is left to the LSM store, the streams and the shards. */
  private static final int MEMORY_DIVISOR = 4;

  /**
   * For a remote member that no sync waits for. Fills 600 Mbit/s at 50 ms; more would only queue in
   * front of other traffic.
   */
  static final long MAX_UNAWAITED_BYTES = 4 << 20;

  private static final Duration MIN_WAIT = Duration.ofMillis(300);

  /** A member is skipped if it is this many times slower than the fastest one. */
  private static final int WAIT_FACTOR = 4;

  /** Other sets share the link to another site. */
  private static final Duration MAX_REMOTE_WAIT = Duration.ofSeconds(1);

  private final ReplicationBufferPool buffers;

  /**
   * With this many writes in flight to all members, each window shrinks to the minimum. The other
   * half of the buffers is left for those windows, resends and coalesced writes.
   */
  private final int congestedWrites;

  private final AtomicInteger allWrites = new AtomicInteger();

  private final Map<NodeId, ReplicationWindow> windows = new ConcurrentHashMap<>();

  /** Sizes the buffers for a process with this much direct memory. */
  public ReplicationFlowControl(long directBytes) {
    int count =
        Math.clamp(
            directBytes / MEMORY_DIVISOR / ReplicationBufferPool.BYTES,
            MAX_WRITES_IN_FLIGHT,
            MAX_BUFFERS);
    this.buffers = new ReplicationBufferPool(count);
    this.congestedWrites = count / 2;
  }

  private ReplicationWindow of(NodeId member) {
    return windows.computeIfAbsent(member, m -> new ReplicationWindow(System::nanoTime));
  }

  /**
   * Returns the members to which a write may be sent. {@link #release} must follow for each.
   *
   * @param members all other members, the nearest first
   * @param hasMissed whether a member already lacks a write of the next sync
   */
  List<NodeId> admit(
      List<PeerSegmentClient.Member> members, long bytes, Predicate<NodeId> hasMissed) {
    int voters = voters(members);
    List<NodeId> admitted = new ArrayList<>(members.size());
    int votes = 1;
    for (PeerSegmentClient.Member m : members) {
      ReplicationWindow window = of(m.node());
      int maxWrites = allWrites.get() >= congestedWrites ? MIN_WINDOW : MAX_WRITES_IN_FLIGHT;
      boolean counts = m.isVoter() && m.isReachable();
      boolean isAwaited =
          !m.isRemote() || (counts && 2 * votes <= voters && !isLeftToHeal(m, members, hasMissed));
      if (isAwaited
          ? window.tryAcquire(bytes, maxWrites, m.isRemote())
              || window.acquire(
                  bytes, maxWrites, m.isRemote(), m.isRemote() ? MAX_REMOTE_WAIT : maxWait(members))
          : window.bytesInFlight() < MAX_UNAWAITED_BYTES
              && window.tryAcquire(bytes, maxWrites, true)) {
        allWrites.incrementAndGet();
        admitted.add(m.node());
        votes += counts ? 1 : 0;
      }
    }
    return admitted;
  }

  /**
   * Whether a sync does without a remote member that has missed one of its writes. That member
   * would need all of them again, and a resend within this site is faster.
   */
  static boolean isLeftToHeal(
      PeerSegmentClient.Member member,
      List<PeerSegmentClient.Member> members,
      Predicate<NodeId> hasMissed) {
    if (!member.isRemote() || !hasMissed.test(member.node())) {
      return false;
    }
    long near =
        1 + members.stream().filter(m -> m.isVoter() && m.isReachable() && !m.isRemote()).count();
    return 2 * near > voters(members);
  }

  /** Counts the voters, including this node. */
  private static int voters(List<PeerSegmentClient.Member> members) {
    int voters = 1;
    for (PeerSegmentClient.Member m : members) {
      voters += m.isVoter() ? 1 : 0;
    }
    return voters;
  }

  /**
   * If even the fastest member is slow, the links are full, and a resend would only add to that.
   */
  private Duration maxWait(List<PeerSegmentClient.Member> members) {
    long fastest =
        members.stream()
            .filter(m -> m.isReachable() && !m.isRemote())
            .mapToLong(m -> of(m.node()).delayNanos())
            .min()
            .orElse(0);
    return Duration.ofNanos(
        Math.clamp(
            WAIT_FACTOR * fastest, MIN_WAIT.toNanos(), ReplicationWindow.MAX_WAIT.toNanos()));
  }

  int writesInFlight(NodeId member) {
    return of(member).writesInFlight();
  }

  void release(NodeId member, long bytes, boolean isStored) {
    allWrites.decrementAndGet();
    of(member).release(bytes, isStored);
  }

  /** The buffers for the admitted writes. */
  ReplicationBufferPool buffers() {
    return buffers;
  }
}
