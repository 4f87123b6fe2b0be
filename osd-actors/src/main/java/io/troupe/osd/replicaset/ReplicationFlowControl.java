package io.troupe.osd.replicaset;

import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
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

  private static final Duration MAX_WAIT = Duration.ofMillis(300);

  /** Other sets share the link to another site. */
  private static final Duration MAX_REMOTE_WAIT = Duration.ofSeconds(1);

  private static final long BACKOFF_NANOS = Duration.ofSeconds(2).toNanos();

  private static final class MemberWindow {
    final Semaphore free = new Semaphore(MAX_WRITES_IN_FLIGHT);
    final AtomicLong bytes = new AtomicLong();
    volatile long backoffUntil = System.nanoTime();
    private int withheld;

    /** Keeps stalled members from taking all buffers, however many they are. */
    synchronized void resize(boolean isCongested) {
      if (isCongested) {
        while (withheld < MAX_WRITES_IN_FLIGHT - MIN_WINDOW && free.tryAcquire()) {
          withheld++;
        }
      } else if (withheld > 0) {
        free.release(withheld);
        withheld = 0;
      }
    }

    synchronized int writesInFlight() {
      return MAX_WRITES_IN_FLIGHT - withheld - free.availablePermits();
    }
  }

  private final ReplicationBufferPool buffers;

  /**
   * With this many writes in flight to all members, each window shrinks to the minimum. The other
   * half of the buffers is left for those windows, resends and coalesced writes.
   */
  private final int congestedWrites;

  private final AtomicInteger allWrites = new AtomicInteger();

  private final Map<NodeId, MemberWindow> windows = new ConcurrentHashMap<>();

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

  private MemberWindow of(NodeId member) {
    return windows.computeIfAbsent(member, m -> new MemberWindow());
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
      MemberWindow window = of(m.node());
      window.resize(allWrites.get() >= congestedWrites);
      boolean counts = m.isVoter() && m.isReachable();
      boolean isAwaited =
          !m.isRemote() || (counts && 2 * votes <= voters && !isLeftToHeal(m, members, hasMissed));
      if (isAwaited
          ? acquire(window, m.isRemote() ? MAX_REMOTE_WAIT : MAX_WAIT)
          : window.bytes.get() < MAX_UNAWAITED_BYTES && window.free.tryAcquire()) {
        window.bytes.addAndGet(bytes);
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

  private static boolean acquire(MemberWindow window, Duration maxWait) {
    if (window.free.tryAcquire()) {
      return true;
    }
    if (System.nanoTime() - window.backoffUntil < 0) {
      return false;
    }
    try {
      if (window.free.tryAcquire(maxWait.toNanos(), TimeUnit.NANOSECONDS)) {
        return true;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    window.backoffUntil = System.nanoTime() + BACKOFF_NANOS;
    return false;
  }

  int writesInFlight(NodeId member) {
    return of(member).writesInFlight();
  }

  void release(NodeId member, long bytes) {
    MemberWindow window = of(member);
    window.bytes.addAndGet(-bytes);
    allWrites.decrementAndGet();
    window.free.release();
  }

  /** The buffers for the admitted writes. */
  ReplicationBufferPool buffers() {
    return buffers;
  }
}
