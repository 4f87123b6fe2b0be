package io.troupe.sharding.group;

import io.troupe.actors.id.MasterEpoch;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * One period in which this node serves a {@link ReplicationGroup}. What a role holds in memory is
 * valid only within that period, because another member may serve afterwards. Thread-safe.
 *
 * <p>With a log, the period is one epoch, unless the role {@linkplain #resume resumes} it in the
 * next. A sole member's period starts at once and lasts until its group gets a log.
 */
public final class GroupLeadershipTerm {
  private final Supplier<ReplicationGroup> currentGroup;
  private final InstantSource clock;
  private final boolean isSole;
  private volatile MasterEpoch epoch;
  private volatile boolean ended;

  /** Completes when the leadership resumes in a new epoch, and fails when it ends. */
  private CompletableFuture<MasterEpoch> resumed = new CompletableFuture<>();

  /**
   * Creates a leadership. Unless this node is the sole member, it starts with {@link #tryBegin}.
   *
   * @param currentGroup its result changes when this node joins or leaves, or the group gets a log
   */
  public GroupLeadershipTerm(Supplier<ReplicationGroup> currentGroup, InstantSource clock) {
    this.currentGroup = currentGroup;
    this.clock = clock;
    this.isSole = currentGroup.get().isSole();
    this.epoch = isSole ? ReplicationGroup.SOLE_MASTERSHIP.epoch() : MasterEpoch.NONE;
  }

  /** Starts a leadership on the system clock, in the epoch that the group has now. */
  public static GroupLeadershipTerm inCurrentEpoch(ReplicationGroup group) {
    GroupLeadershipTerm leadership = new GroupLeadershipTerm(() -> group, InstantSource.system());
    leadership.resume(group.mastership().epoch());
    return leadership;
  }

  /** Whether this is the leadership of a sole member. The answer never changes. */
  public boolean isSole() {
    return isSole;
  }

  /**
   * The group, or {@link ReplicationGroup#ABSENT} once it has gained or lost its log here. A former
   * sole member must not act on the new log, and a member that has left must not serve alone.
   */
  public ReplicationGroup group() {
    ReplicationGroup group = currentGroup.get();
    return group.isSole() == isSole ? group : ReplicationGroup.ABSENT;
  }

  /** Starts the leadership if this node is master. Returns whether it has ever started. */
  public boolean tryBegin() {
    return !epoch.equals(MasterEpoch.NONE) || beginIfMaster();
  }

  private synchronized boolean beginIfMaster() {
    if (epoch.equals(MasterEpoch.NONE)) {
      epoch = leasedEpoch().orElse(MasterEpoch.NONE);
    }
    return !epoch.equals(MasterEpoch.NONE);
  }

  /** The epoch that fences this leadership's writes, or NONE before it has started. */
  public MasterEpoch epoch() {
    return epoch;
  }

  /** The epoch in which this node is master now. It may be later than {@link #epoch}. */
  public Optional<MasterEpoch> leasedEpoch() {
    GroupMasterLease now = group().mastership();
    return now.isValid(clock.instant()) ? Optional.of(now.epoch()) : Optional.empty();
  }

  /**
   * Whether this node holds the lease in any epoch; a sole member needs none. In-memory state is
   * valid only if {@link #isCurrent} holds too.
   */
  public boolean holdsLease() {
    return isSole || group().mastership().isValid(clock.instant());
  }

  /** Whether the group is still in this leadership's epoch, even if the lease has lapsed. */
  public boolean isCurrent() {
    return isCurrent(group().mastership());
  }

  private boolean isCurrent(GroupMasterLease now) {
    return !ended && !now.epoch().equals(MasterEpoch.NONE) && now.epoch().equals(epoch);
  }

  /** Whether the leadership is current and holds the lease. A sole member reads no clock. */
  public boolean serves() {
    GroupMasterLease now = group().mastership();
    return (isSole || now.isValid(clock.instant())) && isCurrent(now);
  }

  /**
   * Handles a commit with an unknown outcome, and returns whether the leadership may continue. A
   * sole member finds the outcome in its store. A log settles it only in the next epoch.
   */
  public boolean survivesFailedCommit() {
    if (!isCurrent()) {
      return false; // a later epoch is not responsible for the failure
    }
    if (!isSole) {
      group().stepDown();
    }
    return isSole;
  }

  /**
   * Continues in a new epoch. The caller must have verified that no other member has served since.
   */
  public void resume(MasterEpoch now) {
    CompletableFuture<MasterEpoch> waiting;
    synchronized (this) {
      if (ended || now.equals(epoch)) {
        return;
      }
      epoch = now;
      waiting = resumed;
      resumed = new CompletableFuture<>();
    }
    waiting.complete(now); // outside the lock, because the waiters take other locks
  }

  /**
   * Polls for new epochs until the leadership ends, for a role that is no longer notified of them.
   * Blocks.
   *
   * @param tryResume resumes in the given epoch, or returns false to end the leadership
   */
  public void followEpochs(Predicate<MasterEpoch> tryResume, Duration interval) {
    while (!ended) {
      if (leasedEpoch().filter(now -> !now.equals(epoch) && !tryResume.test(now)).isPresent()) {
        end();
      }
      retryEpoch(epoch, interval).exceptionally(hasEnded -> epoch).toCompletableFuture().join();
    }
  }

  /** Ends the leadership for good, so that it cannot resume. */
  public void end() {
    CompletableFuture<MasterEpoch> waiting;
    synchronized (this) {
      ended = true;
      waiting = resumed;
    }
    waiting.completeExceptionally(
        new IllegalStateException("this node is no longer master of the replication group"));
  }

  /** Whether {@link #end} was called. */
  public boolean hasEnded() {
    return ended;
  }

  /**
   * Returns the epoch in which to retry a refused proposal: a newer one as soon as it exists, or
   * the same one after a pause. Fails if the leadership ends first.
   */
  public synchronized CompletionStage<MasterEpoch> retryEpoch(MasterEpoch used, Duration pause) {
    return used.equals(epoch)
        ? resumed.copy().completeOnTimeout(used, pause.toMillis(), TimeUnit.MILLISECONDS)
        : CompletableFuture.completedFuture(epoch);
  }
}
