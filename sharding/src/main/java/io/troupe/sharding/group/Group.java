package io.troupe.sharding.group;

import io.troupe.actors.id.Epoch;
import io.troupe.actors.id.NodeId;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.GroupId;
import io.troupe.lsm.group.ProposalException;
import io.troupe.lsm.replicated.MemberId;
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

/** This node's member of a group. Thread-safe. */
public final class Group {
  /** What is wrong with a member stays so: it is not to lose the mastership again and again. */
  private static final long AGAIN_NANOS = Duration.ofMinutes(10).toNanos();

  /** By then another member serves, or none can. */
  private static final long SOON_NANOS = Duration.ofSeconds(5).toNanos();

  /** How much members have of what the group keeps beside its records. */
  @FunctionalInterface
  public interface Share {
    /**
     * In percent.
     *
     * @param member another one each time that the node joins: then it begins with nothing
     */
    int of(NodeId node, MemberId member);
  }

  private final GroupId id;
  private final NodeId self;
  private final ObservedStore store;
  private volatile Mastership mastership = Mastership.NONE;
  private volatile GroupStatus status = GroupStatus.NONE;
  private final ActorRef<GroupCommand> member;

  /** Proposals without an outcome: whoever persists for an entity waits for each, for ever. */
  private final Set<GroupCommand.Propose> underWay = ConcurrentHashMap.newKeySet();

  /** How much each node has, in percent, of what the group keeps beside its records. */
  private volatile Share share = (node, member) -> 100;

  private volatile LongSupplier bytes = () -> 0;
  private volatile Files files = wanted -> Optional.empty();
  private volatile Optional<Consumer<NodeId>> leaves = Optional.empty();
  private volatile Optional<NodeId> leaving = Optional.empty();
  private volatile List<NodeId> witnesses = List.of();
  private volatile boolean ended;
  private volatile boolean room = true;
  private volatile boolean roomSoon;
  private volatile boolean alone = true;

  /** Under the lock of this. */
  private long handedOverAt = System.nanoTime() - AGAIN_NANOS;

  Group(GroupId id, NodeId self, ActorRef<GroupCommand> member, ObservedStore store) {
    this.id = id;
    this.store = store;
    this.self = self;
    this.member = member;
  }

  public GroupId id() {
    return id;
  }

  /**
   * Shows every later batch of this member to an observer, before it is committed to the store.
   * Blocks until all batches that the observer has missed are visible to readers.
   *
   * @param observer runs on the member's thread, and must not block
   */
  public void observe(Consumer<WriteBatch> observer) {
    store.observe(observer);
  }

  /** As it was a moment ago; what counts is whether it is valid by the clock. */
  public Mastership mastership() {
    return witnesses.contains(self) ? Mastership.NONE : mastership;
  }

  void mastership(Mastership now) {
    mastership = now;
  }

  /** As its master saw it a moment ago; of others without members. */
  public GroupStatus status() {
    return status;
  }

  void status(GroupStatus now) {
    status = now;
  }

  /**
   * Says who is to keep the group. Its master, whoever that is, sees to it, one member after the
   * other.
   *
   * @param members who does now, as far as is known
   * @param wanted who is to
   */
  public void keep(List<NodeId> members, List<NodeId> wanted) {
    member.tell(new GroupCommand.Keep(members, wanted));
  }

  /**
   * Replicates a batch of changes; done when a majority has it on disk and this node's store shows
   * it. Fails with a {@link ProposalException}, whose kind says whether it may have been done, and
   * with an {@link IllegalArgumentException} where the batch holds what the group does not own.
   *
   * @param epoch under which this member served when that was read on which the batch rests; it is
   *     refused under any other
   */
  public CompletionStage<Long> propose(WriteBatch batch, Epoch epoch) {
    CompletableFuture<Long> done = new CompletableFuture<>();
    GroupCommand.Propose proposal = new GroupCommand.Propose(batch, epoch, done);
    underWay.add(proposal);
    member.tell(proposal);
    if (ended) {
      end();
    }
    return done.whenComplete((index, failure) -> underWay.remove(proposal));
  }

  /** The member is gone, and with it what it had not read yet. */
  void end() {
    ended = true;
    mastership = Mastership.NONE;
    underWay.forEach(
        proposal ->
            proposal
                .done()
                .completeExceptionally(new IllegalStateException("this node has left " + id)));
  }

  /** Whether what needs room would be taken a moment ago: by this node, and by a majority. */
  public boolean hasRoom() {
    return room;
  }

  /** Whether a member that has room is about to take over from this one, which has none. */
  public boolean getsRoom() {
    return roomSoon;
  }

  void room(boolean has, boolean soon) {
    room = has;
    roomSoon = soon;
  }

  /**
   * Of a master: how much each member has of what the group keeps beside its records. Who has less
   * than all of it gets no vote, and nobody goes before those who are to stay have everything.
   */
  public void share(Share percent) {
    share = percent;
  }

  /** Of a master: how much the group keeps beside its records, in bytes; 0: nobody knows. */
  public void bytes(LongSupplier all) {
    bytes = all;
  }

  long bytes() {
    return bytes.getAsLong();
  }

  /** Counts the files that a group keeps. */
  public interface Files {
    /**
     * What was counted last, at once; asked each second.
     *
     * @param wanted whether anybody needs to know: to count is work
     */
    Optional<Long> counted(boolean wanted);
  }

  /** Of a master: how many files the group keeps. */
  public void files(Files all) {
    files = all;
  }

  Optional<Long> files(boolean wanted) {
    return files.counted(wanted);
  }

  /**
   * Whether the master is about to take the node's vote away: what only it has beside this one is
   * not safe any more.
   */
  public boolean isLeaving(NodeId node) {
    return leaving.filter(node::equals).isPresent();
  }

  void leaving(Optional<NodeId> node) {
    leaving = node;
  }

  /** The members that vote, but store nothing beside the records and never serve. */
  public List<NodeId> witnesses() {
    return witnesses;
  }

  void witnesses(List<NodeId> nodes) {
    witnesses = nodes;
  }

  boolean isWitness(MemberId member) {
    return !witnesses.isEmpty() && witnesses.contains(GroupSpec.node(member));
  }

  int share(MemberId member) {
    return isWitness(member) ? 100 : share.of(GroupSpec.node(member), member);
  }

  boolean isReady(MemberId member) {
    return share(member) == 100;
  }

  /**
   * Of a master that is to go: what is to be closed in order before another one begins.
   *
   * @param closes is told who that can be, and says {@link #moveTo} when it is ready
   */
  public void leaves(Consumer<NodeId> closes) {
    leaves = Optional.of(closes);
  }

  Optional<Consumer<NodeId>> leaves() {
    return leaves;
  }

  /** Hands the mastership over as soon as that member has everything. */
  public void moveTo(NodeId node) {
    member.tell(new GroupCommand.MoveTo(node));
  }

  /**
   * Stops to serve: whatever is proposed from now on is refused until some member, perhaps this
   * one, serves under a new epoch.
   */
  public void stepDown() {
    member.tell(new GroupCommand.StepDown());
  }

  void isAlone(boolean now) {
    alone = now;
  }

  /**
   * Has another member serve, if one can, since this one does not find what it should have.
   *
   * @return whether one may in a moment; otherwise this member has to do
   */
  public synchronized boolean handsOver() {
    long now = System.nanoTime();
    if (alone) {
      return false;
    }
    if (now - handedOverAt >= AGAIN_NANOS) {
      handedOverAt = now;
      member.tell(new GroupCommand.HandOver());
    }
    return now - handedOverAt < SOON_NANOS;
  }

  /** How far the group's log is applied here. */
  public CompletionStage<Long> applied() {
    CompletableFuture<Long> answer = new CompletableFuture<>();
    member.tell(new GroupCommand.AskApplied(answer));
    return answer;
  }
}
