package io.troupe.sharding.group;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.ProposalException;
import io.troupe.lsm.group.ReplicationGroupId;
import io.troupe.lsm.pekko.CommitRoute;
import io.troupe.lsm.replicated.GroupMemberId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorRef;

/** A handle on this node's member of a replication group. Thread-safe. */
public final class ReplicationGroupHandle implements ReplicationGroup {
  /**
   * Limits hand-overs for a local fault, which persists and would otherwise cause them repeatedly.
   */
  private static final long HAND_OVER_INTERVAL_NANOS = Duration.ofMinutes(10).toNanos();

  /** The time within which a hand-over succeeds, if any other member can serve. */
  private static final long HAND_OVER_TIMEOUT_NANOS = Duration.ofSeconds(5).toNanos();

  /** Reports how much each member has of the group's data outside the log. */
  @FunctionalInterface
  public interface BackfillProgress {
    /**
     * The member's progress in percent.
     *
     * @param member changes each time the node joins, when it starts without data
     */
    int percentOf(NodeId node, GroupMemberId member);
  }

  private final ReplicationGroupId id;
  private final NodeId self;
  private final BatchObservingGroupStore store;
  private volatile GroupMasterLease mastership = GroupMasterLease.NONE;
  private volatile ReplicationGroupStatus status = ReplicationGroupStatus.NONE;
  private final ActorRef<GroupMemberActorMessage> member;

  /**
   * Proposals without an outcome. Each must be completed, since entity persistence waits without a
   * timeout.
   */
  private final Set<GroupMemberActorMessage.Propose> pending = ConcurrentHashMap.newKeySet();

  private volatile BackfillProgress backfillProgress = (node, member) -> 100;

  private volatile long maxLogBytes = Long.MAX_VALUE;
  private volatile LongSupplier bytes = () -> 0;
  private volatile FileCounter fileCounter = wanted -> Optional.empty();
  private volatile Optional<Consumer<NodeId>> beforeHandOver = Optional.empty();
  private volatile Optional<NodeId> leaving = Optional.empty();
  private volatile List<NodeId> witnesses = List.of();
  private volatile boolean stopped;
  private volatile boolean hasSpace = true;
  private volatile boolean handingOverForSpace;
  private volatile boolean soleVoter = true;

  /** Guarded by this. */
  private long handedOverAt = System.nanoTime() - HAND_OVER_INTERVAL_NANOS;

  ReplicationGroupHandle(
      ReplicationGroupId id,
      NodeId self,
      ActorRef<GroupMemberActorMessage> member,
      BatchObservingGroupStore store) {
    this.id = id;
    this.store = store;
    this.self = self;
    this.member = member;
  }

  public ReplicationGroupId id() {
    return id;
  }

  /**
   * Passes every later batch of this member to an observer, before it is committed to the store.
   * Blocks until all batches that the observer has missed are visible to readers.
   *
   * @param observer runs on the member's thread, and must not block
   */
  public void observe(Consumer<WriteBatch> observer) {
    store.observe(observer);
  }

  @Override
  public GroupMasterLease mastership() {
    return witnesses.contains(self) ? GroupMasterLease.NONE : mastership;
  }

  void mastership(GroupMasterLease now) {
    mastership = now;
  }

  @Override
  public Optional<CommitRoute> commitRoute() {
    return Optional.of(new ReplicatedLogCommitRoute(this));
  }

  @Override
  public ReplicationGroupStatus status() {
    return status;
  }

  void status(ReplicationGroupStatus now) {
    status = now;
  }

  /**
   * Sets the desired members. Whichever member is master changes the membership, one member at a
   * time.
   *
   * @param members the current members, as far as known
   * @param wanted the desired members
   */
  public void setDesiredMembers(List<NodeId> members, List<NodeId> wanted) {
    member.tell(new GroupMemberActorMessage.SetDesiredMembers(members, wanted));
  }

  /**
   * Replicates a batch, and completes once it is durable on a majority and visible in the local
   * store. Fails with a {@link ProposalException}, whose kind says whether it may have taken
   * effect, or with an {@link IllegalArgumentException} for keys that the group does not own.
   *
   * @param epoch the epoch of the reads on which the batch is based; it is refused in any other
   */
  public CompletionStage<Long> propose(WriteBatch batch, MasterEpoch epoch) {
    CompletableFuture<Long> done = new CompletableFuture<>();
    GroupMemberActorMessage.Propose proposal =
        new GroupMemberActorMessage.Propose(batch, epoch, done);
    pending.add(proposal);
    member.tell(proposal);
    if (stopped) {
      markStopped();
    }
    return done.whenComplete((index, failure) -> pending.remove(proposal));
  }

  /** Makes a follower apply its committed entries now, instead of in its next batch. */
  public void applyCommitted() {
    member.tell(new GroupMemberActorMessage.ApplyCommitted());
  }

  /**
   * Fails all pending proposals, because the member's actor has stopped and its mailbox is lost.
   */
  void markStopped() {
    stopped = true;
    mastership = GroupMasterLease.NONE;
    pending.forEach(
        proposal ->
            proposal
                .done()
                .completeExceptionally(
                    new ProposalException(
                        ProposalException.Kind.UNKNOWN,
                        "this node has left the replication group " + id)));
  }

  @Override
  public boolean hasSpace() {
    return hasSpace;
  }

  @Override
  public boolean isHandingOverForSpace() {
    return handingOverForSpace;
  }

  void updateSpace(boolean has, boolean soon) {
    hasSpace = has;
    handingOverForSpace = soon;
  }

  /**
   * Sets the master's source of backfill progress for data outside the log. An incomplete member
   * does not become a voter, and no member is removed until all remaining ones are complete.
   */
  public void backfillProgress(BackfillProgress percent) {
    backfillProgress = percent;
  }

  /**
   * Sets the master's source for the size in bytes of the data outside the log; 0 means unknown.
   */
  public void bytes(LongSupplier all) {
    bytes = all;
  }

  long bytes() {
    return bytes.getAsLong();
  }

  void limitLog(long maxBytes) {
    maxLogBytes = maxBytes;
  }

  long maxLogBytes() {
    return maxLogBytes;
  }

  /** Counts the files that a group stores. */
  public interface FileCounter {
    /**
     * Returns the last count without waiting. Called every second.
     *
     * @param wanted whether the count is needed, since counting is expensive
     */
    Optional<Long> lastCount(boolean wanted);
  }

  /** Sets the master's source for the number of files. */
  public void files(FileCounter all) {
    fileCounter = all;
  }

  Optional<Long> files(boolean wanted) {
    return fileCounter.lastCount(wanted);
  }

  /**
   * Whether the master is about to remove the node from the voters, so that its copies no longer
   * count as redundancy.
   */
  public boolean isLeaving(NodeId node) {
    return leaving.filter(node::equals).isPresent();
  }

  void leaving(Optional<NodeId> node) {
    leaving = node;
  }

  /** The members that vote, but store no data outside the log and never serve. */
  public List<NodeId> witnesses() {
    return witnesses;
  }

  void witnesses(List<NodeId> nodes) {
    witnesses = nodes;
  }

  boolean isWitness(GroupMemberId member) {
    return !witnesses.isEmpty() && witnesses.contains(ReplicationGroupSpec.node(member));
  }

  int backfillProgress(GroupMemberId member) {
    return isWitness(member)
        ? 100
        : backfillProgress.percentOf(ReplicationGroupSpec.node(member), member);
  }

  boolean isReady(GroupMemberId member) {
    return backfillProgress(member) == 100;
  }

  /**
   * Sets a hook that lets a master that is being removed close cleanly before it hands over.
   *
   * @param hook receives a possible successor, and calls {@link #moveTo} when it is ready
   */
  public void beforeHandOver(Consumer<NodeId> hook) {
    beforeHandOver = Optional.of(hook);
  }

  Optional<Consumer<NodeId>> beforeHandOver() {
    return beforeHandOver;
  }

  @Override
  public void moveTo(NodeId node, Runnable onDeclined) {
    member.tell(new GroupMemberActorMessage.MoveTo(node, onDeclined));
  }

  @Override
  public void stepDown() {
    member.tell(new GroupMemberActorMessage.StepDown());
  }

  void setSoleVoter(boolean now) {
    soleVoter = now;
  }

  @Override
  public synchronized boolean tryHandOver() {
    long now = System.nanoTime();
    if (soleVoter) {
      return false;
    }
    if (now - handedOverAt >= HAND_OVER_INTERVAL_NANOS) {
      handedOverAt = now;
      member.tell(new GroupMemberActorMessage.HandOver());
    }
    return now - handedOverAt < HAND_OVER_TIMEOUT_NANOS;
  }

  /**
   * Whether {@link #tryHandOver} was used recently. As master, this member would now have to return
   * errors.
   */
  synchronized boolean declinesMastership() {
    return System.nanoTime() - handedOverAt < HAND_OVER_INTERVAL_NANOS;
  }

  /** How far the group's log is applied here. */
  public CompletionStage<Long> applied() {
    CompletableFuture<Long> answer = new CompletableFuture<>();
    member.tell(new GroupMemberActorMessage.GetAppliedIndex(answer));
    return answer;
  }
}
