package io.troupe.sharding.group;

import io.troupe.actors.id.Epoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.CellView;
import io.troupe.actors.lease.LeaseCommand;
import io.troupe.actors.lease.LeaseNodeCommand;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.lease.LeaseEntity;
import io.troupe.lease.LeaseNodeActor;
import io.troupe.lsm.group.GroupMember;
import io.troupe.lsm.group.GroupMessage;
import io.troupe.lsm.group.GroupSettings;
import io.troupe.lsm.group.GroupStart;
import io.troupe.lsm.group.GroupStore;
import io.troupe.lsm.group.MemberProgress;
import io.troupe.lsm.group.Outlet;
import io.troupe.lsm.group.TransferProgress;
import io.troupe.lsm.replicated.LogMessage;
import io.troupe.lsm.replicated.MemberId;
import io.troupe.lsm.replicated.Membership;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Runs one {@link GroupMember}: delivers messages, the lease and time, and sends its messages.
 * {@link MasterLease} decides when it becomes master, and {@link MemberChanges} changes the
 * membership.
 */
final class GroupActor {
  /** The delay before a failed member restarts. */
  private static final Duration AGAIN = Duration.ofSeconds(5);

  /** How often a learner announces itself. */
  private static final Duration ANNOUNCE = Duration.ofSeconds(1);

  /** The services that a member needs from its node. */
  interface Around {
    void send(MemberId from, MemberId to, GroupMessage message);

    /** Announces this member as a learner. */
    void announce(List<NodeId> to, MemberPlan.Waiting self, int percent);

    void lease(NodeId node, LeaseCommand command);

    /**
     * Sends directly to this node's lease actor, bypassing the entity, which may wait for the disk.
     */
    void leases(LeaseNodeCommand command);

    /** Reports how far the member has caught up. */
    void progress(MemberProgress progress);

    /** The member serves from now on. */
    void serving(Mastership mastership);
  }

  /** The member's state, which is discarded after a failure. */
  private record Alive(GroupMember member, MemberId self, MemberChanges changes) {}

  private final ActorContext<GroupCommand> context;
  private final TimerScheduler<GroupCommand> timers;
  private final GroupSpec spec;
  private final NodeId node;
  private final ObservedStore store;
  private final Executor blocking;
  private final Around around;
  private final CompletableFuture<Group> joined;
  private final Group group;
  private final MasterLease lease;
  private final GroupWatch watch;
  private final ActorRef<LeaseReply> closings;
  private @Nullable ActorRef<LeaseReply> ear;
  private @Nullable Alive alive;
  private boolean loading;

  /** The previous member instance's writes in flight, which may hang. */
  private CompletableFuture<Void> written = CompletableFuture.completedFuture(null);

  private List<NodeId> members;
  private List<NodeId> wanted = List.of();
  private long announcedAt;
  private GroupCommand.@Nullable Leave leaving;

  private GroupActor(
      ActorContext<GroupCommand> context,
      TimerScheduler<GroupCommand> timers,
      GroupSpec spec,
      NodeId node,
      GroupStore store,
      Executor blocking,
      Around around,
      CompletableFuture<Group> joined) {
    this.context = context;
    this.timers = timers;
    this.spec = spec;
    this.node = node;
    this.store = new ObservedStore(store);
    this.blocking = blocking;
    this.around = around;
    this.joined = joined;
    this.members = spec.known();
    this.group = new Group(spec.id(), node, context.getSelf(), this.store);
    this.lease = new MasterLease(node, ThreadLocalRandom.current()::nextLong);
    this.watch = new GroupWatch(spec.id(), context.getLog());
    this.closings =
        context.messageAdapter(LeaseReply.class, reply -> new GroupCommand.Leased(-1, reply));
  }

  /**
   * Creates the actor, which creates the group in the store if necessary.
   *
   * @param blocking runs tasks that may wait for the disk
   * @param joined completed once the member participates
   */
  static Behavior<GroupCommand> create(
      GroupSpec spec,
      NodeId node,
      GroupStore store,
      Executor blocking,
      Around around,
      CompletableFuture<Group> joined) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers -> {
                  context.setLoggerName(GroupActor.class);
                  GroupActor actor =
                      new GroupActor(context, timers, spec, node, store, blocking, around, joined);
                  actor.load();
                  return actor.behavior();
                }));
  }

  private void load() {
    loading = true;
    context.pipeToSelf(
        written.thenApplyAsync(before -> start(), blocking),
        (start, failure) ->
            failure == null ? new GroupCommand.Loaded(start) : new GroupCommand.Failed(failure));
  }

  /** Creates the member's stored state if necessary, and loads it. Blocks. */
  private GroupStart start() {
    switch (spec.beginning()) {
      case EMPTY -> GroupStart.create(store, spec.id(), spec.membership());
      case ADOPTING -> GroupStart.adopt(store, spec.id(), spec.name(), spec.membership());
      case JOINING ->
          GroupStart.join(
              store,
              spec.id(),
              spec.ranges(),
              spec.name(),
              GroupSpec.joining(node, ThreadLocalRandom.current().nextLong()),
              spec.membership());
    }
    MemberId self = GroupStart.member(store, spec.id()).orElse(GroupSpec.member(node));
    return GroupStart.load(store, GroupSettings.of(spec.id(), self, spec.ranges()));
  }

  private Behavior<GroupCommand> behavior() {
    return Behaviors.receive(GroupCommand.class)
        .onAnyMessage(this::receive)
        .onSignal(
            PostStop.class,
            stopped -> {
              end();
              return Behaviors.same();
            })
        .build();
  }

  /**
   * Catches all runtime exceptions, which would otherwise leave the group without this member until
   * the node restarts.
   */
  private Behavior<GroupCommand> receive(GroupCommand command) {
    try {
      return on(command);
    } catch (RuntimeException e) {
      if (command instanceof GroupCommand.Propose proposal) {
        proposal.done().completeExceptionally(e);
      }
      lost(e);
      return Behaviors.same();
    }
  }

  private Behavior<GroupCommand> on(GroupCommand command) {
    Alive a = alive;
    switch (command) {
      case GroupCommand.Loaded(GroupStart start) -> begin(start);
      case GroupCommand.Load l -> {
        if (a == null && !loading) {
          load();
        }
      }
      case GroupCommand.Failed(Throwable why) -> {
        loading = false;
        lost(why);
      }
      case GroupCommand.Run(Runnable task) -> task.run();
      case GroupCommand.Propose p -> propose(a, p);
      case GroupCommand.Leased(long view, LeaseReply reply) -> {
        Instant now = Instant.now();
        carryOut(
            reply instanceof LeaseReply.Closed closed
                ? lease.closed(closed, now)
                : lease.leased(view, reply, now));
      }
      case GroupCommand.Arrived(MemberId from, MemberId to, GroupMessage message) -> {
        // A node that left and rejoined is a new member, without the old one's promises.
        if (a != null && to.equals(a.self())) {
          if (message instanceof GroupMessage.OfLog(LogMessage.Append _)) {
            watch.masterActive();
          }
          a.member().received(from, message);
        }
      }
      case GroupCommand.Tick t -> {
        if (a != null) {
          tick(a);
        }
      }
      case GroupCommand.Keep(List<NodeId> now, List<NodeId> next) -> {
        members = now;
        wanted = next;
        if (a != null) {
          a.changes().want(next);
        }
      }
      case GroupCommand.Heard(MemberPlan.Waiting waiting, int percent) -> {
        if (a != null) {
          a.changes().heard(waiting, percent, System.nanoTime());
        }
      }
      case GroupCommand.MoveTo(NodeId to) -> {
        if (a != null) {
          a.changes().moveTo(to);
        }
      }
      case GroupCommand.StepDown s -> stepDown(a);
      case GroupCommand.HandOver h -> {
        if (a != null) {
          a.member().handOver();
        }
      }
      case GroupCommand.AskApplied(CompletableFuture<Long> answer) ->
          answer.complete(a == null ? -1L : a.member().applied());
      case GroupCommand.Leave l -> leaving = l;
    }
    learn();
    return leaving == null || loading ? Behaviors.same() : leave(leaving);
  }

  private void begin(GroupStart start) {
    loading = false;
    ActorRef<GroupCommand> me = context.getSelf();
    MemberId self = start.settings().self();
    GroupMember member =
        new GroupMember(
            start,
            task -> me.tell(new GroupCommand.Run(task)),
            blocking,
            System::nanoTime,
            () -> ThreadLocalRandom.current().nextLong(),
            new ToOthers(self));
    MemberChanges changes = new MemberChanges(self, group::isWitness);
    changes.want(wanted);
    alive = new Alive(member, self, changes);
    // Start the Lease entity early, since that may take a while.
    around.lease(node, new LeaseEntity.Participate());
    timers.startTimerWithFixedDelay(
        new GroupCommand.Tick(), Duration.ofNanos(start.settings().log().retryNanos()));
    joined.complete(group);
  }

  private void stepDown(@Nullable Alive a) {
    carryOut(
        lease.stepBack(
            a == null ? Optional.empty() : a.member().successor().map(GroupSpec::node),
            Instant.now()));
  }

  private void tick(Alive a) {
    a.member().tick();
    if (group.isWitness(a.self()) && lease.mastership().isValid(Instant.now())) {
      stepDown(a); // it won the lease before it knew its role
    }
    Instant now = Instant.now();
    carryOut(
        lease.tick(
            new MasterLease.Condition(
                a.member().membership().voters().contains(a.self()),
                a.member().hearsMaster(),
                a.member().isStuck(),
                a.member().successor().map(GroupSpec::node)),
            now));
    around.progress(a.member().progress());
    group.room(a.member().hasRoom(), a.member().handsOverForRoom());
    group.isAlone(a.member().membership().voters().size() == 1);
    watch.look(a.member(), lease, now);
    Membership committed = a.member().committedMembership();
    if (lease.mastership().isValid(now) && lease.isIn(committed.view())) {
      a.changes().work(a.member(), group::isReady, group.leaves(), System.nanoTime());
      group.status(a.changes().status(a.member(), group::share));
      // after the status, or a removed member would briefly count again
      group.leaving(a.changes().leaving());
    } else {
      group.status(GroupStatus.NONE);
      announce(a, committed);
    }
  }

  private void announce(Alive a, Membership committed) {
    long now = System.nanoTime();
    // A member that was offline may not know that it has lost its vote.
    boolean votes = committed.voters().contains(a.self()) && members.contains(node);
    if (!votes && now - announcedAt >= ANNOUNCE.toNanos()) {
      announcedAt = now;
      Optional<TransferProgress> progress = a.member().transferProgress();
      int percent =
          progress.filter(p -> p.of() > 0).map(p -> (int) (99 * p.bytes() / p.of())).orElse(0);
      around.announce(
          members,
          new MemberPlan.Waiting(a.self(), a.member().newestView()),
          Math.min(99, percent));
    }
  }

  /** Stops the failed member and schedules its restart from disk. */
  private void lost(Throwable why) {
    context.getLog().error("group={} event=member-failed", spec.id(), why);
    end();
    around.progress(MemberProgress.UNKNOWN);
    timers.cancelAll();
    timers.startSingleTimer(new GroupCommand.Load(), AGAIN);
  }

  private void end() {
    Alive a = alive;
    alive = null;
    if (a != null) {
      a.member().close();
      written = a.member().written();
    }
    carryOut(lease.end());
  }

  /**
   * Stops the actor, after which the group's local data is removed, unless the member may be about
   * to become a voter. The log of a member that cannot start is unknown, so it leaves only if
   * forced.
   */
  private Behavior<GroupCommand> leave(GroupCommand.Leave leave) {
    leaving = null;
    Alive a = alive;
    int newest = a == null ? Integer.MAX_VALUE - 1 : a.member().newestView();
    if (newest >= leave.view()) {
      leave.left().complete(false);
      return Behaviors.same();
    }
    end();
    return Behaviors.stopped();
  }

  /**
   * Removes the data of a group that has no running member here. The same condition applies, since
   * the member may merely not have started yet.
   */
  static void leave(GroupStore store, GroupsCommand.Leave leave, Executor blocking) {
    var unused =
        CompletableFuture.supplyAsync(
                () -> {
                  // A forced removal does not read the log, which may be damaged.
                  boolean may =
                      leave.view() == Integer.MAX_VALUE
                          || GroupStart.newestView(store, leave.group()) < leave.view();
                  if (may) {
                    GroupStart.remove(store, leave.group(), leave.ranges());
                  }
                  return may;
                },
                blocking)
            .whenComplete(
                (left, failure) -> {
                  if (failure == null) {
                    leave.left().complete(left);
                  } else {
                    leave.left().completeExceptionally(failure);
                  }
                });
  }

  private void propose(@Nullable Alive a, GroupCommand.Propose proposal) {
    CompletableFuture<Long> done = proposal.done();
    if (a == null || !proposal.epoch().equals(lease.mastership().epoch())) {
      done.completeExceptionally(
          new IllegalStateException(
              spec.id() + " is not served under epoch " + proposal.epoch().number() + " here"));
      return;
    }
    try {
      a.member()
          .propose(proposal.batch())
          .whenComplete(
              (index, failure) -> {
                if (failure == null) {
                  done.complete(index);
                } else {
                  group.room(a.member().hasRoom(), a.member().handsOverForRoom());
                  done.completeExceptionally(failure);
                }
              });
    } catch (IllegalArgumentException e) {
      done.completeExceptionally(e);
    }
  }

  // ---- the lease

  /** Passes a newly committed membership to the lease logic. Any event may have committed one. */
  private void learn() {
    Alive a = alive;
    if (a != null) {
      Membership now = a.member().committedMembership();
      if (!lease.knows(now.view())) {
        context.getLog().info("group={} event=members now=\"{}\"", spec.id(), now);
        carryOut(
            lease.learned(
                now.view(),
                now.voters().stream()
                    .filter(v -> v.equals(a.self()) || !GroupSpec.node(v).equals(node))
                    .map(GroupSpec::node)
                    .toList(),
                Instant.now()));
      }
    }
  }

  private void carryOut(List<MasterLease.Effect> effects) {
    for (MasterLease.Effect effect : effects) {
      Alive a = alive;
      switch (effect) {
        case MasterLease.Effect.Hold(CellView view) ->
            around.lease(
                node, new LeaseCommand.Hold(spec.cell(), view, spec.lease(), earFor(view)));
        case MasterLease.Effect.Confirm() -> {
          ActorRef<LeaseReply> known = ear;
          if (known != null) {
            around.leases(new LeaseNodeActor.Confirm(spec.cell(), known));
          }
        }
        case MasterLease.Effect.Release(Epoch epoch, Optional<NodeId> successor) -> {
          around.leases(new LeaseNodeActor.Release(spec.cell(), epoch, successor));
          watch.leaseReleased(successor);
        }
        case MasterLease.Effect.Withdraw() -> deafen();
        case MasterLease.Effect.Close(NodeId other, long view) ->
            around.lease(other, new LeaseCommand.Close(spec.cell(), view, closings));
        case MasterLease.Effect.Lead() -> {
          if (a != null) {
            watch.leaseWon();
            a.member().leaseGained();
          }
        }
        case MasterLease.Effect.Find() -> {
          if (a != null) {
            a.member().find();
          }
        }
        case MasterLease.Effect.Follow() -> {
          if (a != null) {
            a.member().leaseLost();
          }
        }
      }
    }
    group.mastership(lease.mastership());
  }

  /** Returns the lease watcher. Each view has its own, so that late replies can be recognized. */
  private ActorRef<LeaseReply> earFor(CellView view) {
    ActorRef<LeaseReply> known = ear;
    if (known != null) {
      return known;
    }
    ActorRef<GroupCommand> me = context.getSelf();
    ActorRef<LeaseReply> fresh =
        context.spawnAnonymous(
            Behaviors.receiveMessage(
                reply -> {
                  me.tell(new GroupCommand.Leased(view.version(), reply));
                  return Behaviors.same();
                }),
            Props.empty().withDispatcherSameAsParent());
    ear = fresh;
    return fresh;
  }

  /** Stops the watcher, which makes the lease actor release its lease. */
  private void deafen() {
    ActorRef<LeaseReply> known = ear;
    ear = null;
    if (known != null) {
      context.stop(known);
    }
  }

  private final class ToOthers implements Outlet {
    private final MemberId self;

    ToOthers(MemberId self) {
      this.self = self;
    }

    @Override
    public void send(MemberId to, GroupMessage message) {
      around.send(self, to, message);
    }

    @Override
    public void serving(long epoch) {
      Alive a = alive;
      if (a != null) {
        a.changes().begin();
      }
      carryOut(lease.logLeads(epoch, Instant.now()));
      if (group.isWitness(self)) {
        // A witness leads only until a replica has its log, which may be the only complete one.
        group.stepDown();
      } else if (!lease.mastership().until().equals(Instant.MIN)) {
        around.serving(lease.mastership());
        watch.serving(epoch);
      }
    }

    @Override
    public void stoppedServing(long epoch) {
      lease.logFollows();
      watch.masterActive();
      group.mastership(lease.mastership());
      context.getLog().info("group={} epoch={} event=stopped-serving", spec.id(), epoch);
    }

    @Override
    public void releaseLease(Optional<MemberId> to) {
      carryOut(lease.stepBack(to.map(GroupSpec::node), Instant.now()));
    }

    @Override
    public void failed(Throwable why) {
      context.getSelf().tell(new GroupCommand.Failed(why));
    }
  }
}
