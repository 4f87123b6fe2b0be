package io.troupe.sharding.group;

import io.troupe.actors.directory.NetworkDistance;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.LeaseCommand;
import io.troupe.actors.lease.LeaseGroupMembership;
import io.troupe.actors.lease.LeaseNodeCommand;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.lease.LeaseEntity;
import io.troupe.lease.LeaseNodeActor;
import io.troupe.lsm.group.CatchUpProgress;
import io.troupe.lsm.group.GroupMemberOutputListener;
import io.troupe.lsm.group.GroupMemberStorageLifecycle;
import io.troupe.lsm.group.ProposalException;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import io.troupe.lsm.group.ReplicationGroupMember;
import io.troupe.lsm.group.ReplicationGroupMessage;
import io.troupe.lsm.group.ReplicationGroupSettings;
import io.troupe.lsm.group.SnapshotTransferProgress;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.LogReplicationMessage;
import io.troupe.lsm.replicated.VoterConfiguration;
import io.troupe.sharding.ClusterViewCache;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Runs one {@link ReplicationGroupMember}: delivers messages, the lease and time, and sends its
 * messages. {@link MasterElection} decides when it becomes master, and {@link
 * MembershipChangeExecutor} changes the membership.
 */
final class GroupMemberActor {
  /** The delay before a failed member restarts. */
  private static final Duration RESTART_DELAY = Duration.ofSeconds(5);

  /** How often a learner announces itself. */
  private static final Duration ANNOUNCE_INTERVAL = Duration.ofSeconds(1);

  /**
   * Limits a node to about ten probes for masters a second. They share a connection with the lease
   * messages, and would delay those when all groups elect at once.
   */
  private static final Duration PROBE_PAUSE_PER_GROUP = Duration.ofMillis(200);

  /** The services that a member needs from its node. */
  interface NodeContext {
    /** The number of groups that the node is a member of. */
    int groupCount();

    void send(
        GroupMemberId from,
        GroupMemberId to,
        ReplicationGroupMessage message,
        long replicatedToAll);

    /** Announces this member as a learner. */
    void announce(List<NodeId> to, MembershipChangePlan.Learner self, int percent);

    void sendToLeaseEntity(NodeId node, LeaseCommand command);

    /**
     * Sends directly to this node's lease actor, bypassing the entity, which may wait for the disk.
     */
    void sendToLeaseActor(LeaseNodeCommand command);

    /** Reports how far the member has caught up. */
    void progress(CatchUpProgress progress);

    /** The member serves from now on. */
    void serving(GroupMasterLease mastership);
  }

  /** The member's state, which is discarded after a failure. */
  private record RunningMember(
      ReplicationGroupMember member, GroupMemberId self, MembershipChangeExecutor changes) {}

  private final ActorContext<GroupMemberActorMessage> context;
  private final TimerScheduler<GroupMemberActorMessage> timers;
  private final ReplicationGroupSpec spec;
  private final NodeId node;
  private final BatchObservingGroupStore store;
  private final Executor blocking;
  private final NodeContext nodeContext;
  private final CompletableFuture<ReplicationGroupHandle> joined;
  private final ReplicationGroupHandle group;
  private final MasterElection lease;
  private final ClusterViewCache dirViewCache;
  private final GroupFailoverLogger failoverLog;
  private final ActorRef<LeaseReply> viewClosedAdapter;
  private @Nullable ActorRef<LeaseReply> leaseWatcher;
  private @Nullable RunningMember running;
  private boolean loading;

  /** The previous member instance's writes in flight, which may hang. */
  private CompletableFuture<Void> pendingWrites = CompletableFuture.completedFuture(null);

  private List<NodeId> members;
  private List<NodeId> wanted = List.of();
  private long announcedAt;
  private GroupMemberActorMessage.@Nullable Leave leaving;

  private GroupMemberActor(
      ActorContext<GroupMemberActorMessage> context,
      TimerScheduler<GroupMemberActorMessage> timers,
      ReplicationGroupSpec spec,
      NodeId node,
      ReplicationGroupBackingStore store,
      Executor blocking,
      NodeContext nodeContext,
      CompletableFuture<ReplicationGroupHandle> joined) {
    this.context = context;
    this.timers = timers;
    this.spec = spec;
    this.node = node;
    this.store = new BatchObservingGroupStore(store);
    this.blocking = blocking;
    this.nodeContext = nodeContext;
    this.joined = joined;
    this.members = spec.known();
    this.dirViewCache = ClusterViewCache.get(context.getSystem());
    this.group = new ReplicationGroupHandle(spec.id(), node, context.getSelf(), this.store);
    this.lease = new MasterElection(node, ThreadLocalRandom.current()::nextLong);
    if (spec.defersFirstLease()) {
      lease.deferFirstRequest();
    }
    this.failoverLog = new GroupFailoverLogger(spec.id(), context.getLog());
    this.viewClosedAdapter =
        context.messageAdapter(
            LeaseReply.class, reply -> new GroupMemberActorMessage.WrappedLeaseReply(-1, reply));
  }

  /**
   * Creates the actor, which creates the group in the store if necessary.
   *
   * @param blocking runs tasks that may wait for the disk
   * @param joined completed once the member participates
   */
  static Behavior<GroupMemberActorMessage> create(
      ReplicationGroupSpec spec,
      NodeId node,
      ReplicationGroupBackingStore store,
      Executor blocking,
      NodeContext nodeContext,
      CompletableFuture<ReplicationGroupHandle> joined) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers -> {
                  context.setLoggerName(GroupMemberActor.class);
                  GroupMemberActor actor =
                      new GroupMemberActor(
                          context, timers, spec, node, store, blocking, nodeContext, joined);
                  actor.load();
                  return actor.behavior();
                }));
  }

  private void load() {
    loading = true;
    context.pipeToSelf(
        pendingWrites.thenApplyAsync(before -> loadState(), blocking),
        (start, failure) ->
            failure == null
                ? new GroupMemberActorMessage.Loaded(start)
                : new GroupMemberActorMessage.Failed(failure));
  }

  /** Creates the member's stored state if necessary, and loads it. Blocks. */
  private GroupMemberStorageLifecycle loadState() {
    switch (spec.startMode()) {
      case EMPTY -> GroupMemberStorageLifecycle.create(store, spec.id(), spec.membership());
      case ADOPTING ->
          GroupMemberStorageLifecycle.adopt(store, spec.id(), spec.name(), spec.membership());
      case JOINING ->
          GroupMemberStorageLifecycle.join(
              store,
              spec.id(),
              spec.ranges(),
              spec.name(),
              ReplicationGroupSpec.newMember(node, ThreadLocalRandom.current().nextLong()),
              spec.membership());
    }
    GroupMemberId self =
        GroupMemberStorageLifecycle.member(store, spec.id())
            .orElse(ReplicationGroupSpec.member(node));
    return GroupMemberStorageLifecycle.load(
        store, ReplicationGroupSettings.of(spec.id(), self, spec.ranges()));
  }

  private Behavior<GroupMemberActorMessage> behavior() {
    return Behaviors.receive(GroupMemberActorMessage.class)
        .onAnyMessage(this::receive)
        .onSignal(
            PostStop.class,
            stopped -> {
              stopMember();
              return Behaviors.same();
            })
        .build();
  }

  /**
   * Catches all runtime exceptions, which would otherwise leave the group without this member until
   * the node restarts.
   */
  private Behavior<GroupMemberActorMessage> receive(GroupMemberActorMessage command) {
    try {
      return on(command);
    } catch (RuntimeException e) {
      if (command instanceof GroupMemberActorMessage.Propose proposal) {
        proposal.done().completeExceptionally(e);
      }
      onFailure(e);
      return Behaviors.same();
    }
  }

  private Behavior<GroupMemberActorMessage> on(GroupMemberActorMessage command) {
    RunningMember a = running;
    switch (command) {
      case GroupMemberActorMessage.Loaded(GroupMemberStorageLifecycle start) -> startMember(start);
      case GroupMemberActorMessage.Load l -> {
        if (a == null && !loading) {
          load();
        }
      }
      case GroupMemberActorMessage.Failed(Throwable why) -> {
        loading = false;
        onFailure(why);
      }
      case GroupMemberActorMessage.Run(Runnable task) -> task.run();
      case GroupMemberActorMessage.Propose p -> propose(a, p);
      case GroupMemberActorMessage.WrappedLeaseReply(long view, LeaseReply reply) -> {
        Instant now = Instant.now();
        execute(
            reply instanceof LeaseReply.Closed closed
                ? lease.onViewClosed(closed, now)
                : lease.onLeaseReply(view, reply, now));
      }
      case GroupMemberActorMessage.PeerMessage(
              GroupMemberId from,
              GroupMemberId to,
              ReplicationGroupMessage message,
              long replicatedToAll) -> {
        // A node that left and rejoined is a new member, without the old one's promises.
        if (a != null && to.equals(a.self())) {
          if (message instanceof ReplicationGroupMessage.OfLog(LogReplicationMessage.Append _)) {
            failoverLog.masterActive();
            a.member().onReplicatedToAll(replicatedToAll);
          }
          a.member().received(from, message);
        }
      }
      case GroupMemberActorMessage.Tick t -> {
        if (a != null) {
          tick(a);
        }
      }
      case GroupMemberActorMessage.SetDesiredMembers(List<NodeId> now, List<NodeId> next) -> {
        members = now;
        wanted = next;
        if (a != null) {
          a.changes().setDesiredMembers(next);
        }
      }
      case GroupMemberActorMessage.LearnerAnnounced(
              MembershipChangePlan.Learner learner,
              int percent) -> {
        if (a != null) {
          a.changes().onLearnerAnnounced(learner, percent, System.nanoTime());
        }
      }
      case GroupMemberActorMessage.MoveTo(NodeId to, Runnable onDeclined) -> {
        if (a != null) {
          a.changes().moveTo(to, onDeclined);
        }
      }
      case GroupMemberActorMessage.StepDown s -> stepDown(a);
      case GroupMemberActorMessage.HandOver h -> {
        if (a != null) {
          a.member().handOver();
        }
      }
      case GroupMemberActorMessage.ApplyCommitted _ -> {
        if (a != null) {
          a.member().applyCommitted();
        }
      }
      case GroupMemberActorMessage.GetAppliedIndex(CompletableFuture<Long> answer) ->
          answer.complete(a == null ? -1L : a.member().applied());
      case GroupMemberActorMessage.Leave l -> leaving = l;
    }
    syncMembership();
    return leaving == null || loading ? Behaviors.same() : leave(leaving);
  }

  private void startMember(GroupMemberStorageLifecycle start) {
    loading = false;
    ActorRef<GroupMemberActorMessage> me = context.getSelf();
    GroupMemberId self = start.settings().self();
    ReplicationGroupMember member =
        new ReplicationGroupMember(
            start,
            task -> me.tell(new GroupMemberActorMessage.Run(task)),
            blocking,
            System::nanoTime,
            () -> ThreadLocalRandom.current().nextLong(),
            new MemberEffects(self));
    MembershipChangeExecutor changes = new MembershipChangeExecutor(self, group::isWitness);
    changes.setDesiredMembers(wanted);
    running = new RunningMember(member, self, changes);
    // Start the Lease entity early, since that may take a while.
    nodeContext.sendToLeaseEntity(node, new LeaseEntity.Participate());
    timers.startTimerWithFixedDelay(
        new GroupMemberActorMessage.Tick(), Duration.ofNanos(start.settings().log().retryNanos()));
    joined.complete(group);
  }

  private void stepDown(@Nullable RunningMember a) {
    execute(
        lease.stepDown(
            a == null ? Optional.empty() : a.member().successor().map(ReplicationGroupSpec::node),
            Instant.now()));
  }

  private void tick(RunningMember a) {
    NetworkDistance distance =
        dirViewCache.distanceTo(Stream.concat(members.stream(), wanted.stream()).toList());
    lease.setDistance(distance);
    a.member().setDelayAllowance(distance.allowance().toNanos());
    a.member().limitLog(group.maxLogBytes());
    a.member().setProbePause(nodeContext.groupCount() * PROBE_PAUSE_PER_GROUP.toNanos());
    a.member().tick();
    if (group.isWitness(a.self()) && lease.mastership().isValid(Instant.now())) {
      stepDown(a); // it won the lease before it knew its role
    }
    Instant now = Instant.now();
    execute(
        lease.tick(
            new MasterElection.MemberState(
                a.member().membership().voters().contains(a.self()),
                a.member().hasRecentMasterContact(),
                a.member().isDiskStalled(),
                a.member().successor().map(ReplicationGroupSpec::node)),
            now));
    nodeContext.progress(a.member().progress());
    group.updateSpace(a.member().hasSpace(), a.member().isHandingOverForSpace());
    group.setSoleVoter(a.member().membership().voters().size() == 1);
    failoverLog.checkStalls(a.member(), lease, now);
    VoterConfiguration committed = a.member().committedMembership();
    if (lease.mastership().isValid(now) && lease.isActiveView(committed.view())) {
      a.changes().step(a.member(), group::isReady, group.beforeHandOver(), System.nanoTime());
      group.status(a.changes().status(a.member(), group::backfillProgress));
      // after the status, or a removed member would briefly count again
      group.leaving(a.changes().leaving());
    } else {
      group.status(ReplicationGroupStatus.NONE);
      announce(a, committed);
    }
  }

  private void announce(RunningMember a, VoterConfiguration committed) {
    long now = System.nanoTime();
    // A member that was offline may not know that it has lost its vote.
    boolean votes = committed.voters().contains(a.self()) && members.contains(node);
    if (!votes && now - announcedAt >= ANNOUNCE_INTERVAL.toNanos()) {
      announcedAt = now;
      Optional<SnapshotTransferProgress> progress = a.member().transferProgress();
      int percent =
          progress
              .filter(p -> p.totalBytes() > 0)
              .map(p -> (int) (99 * p.bytes() / p.totalBytes()))
              .orElse(0);
      nodeContext.announce(
          members,
          new MembershipChangePlan.Learner(a.self(), a.member().newestView()),
          Math.min(99, percent));
    }
  }

  /** Stops the failed member and schedules its restart from disk. */
  private void onFailure(Throwable why) {
    context.getLog().error("group={} event=member-failed", spec.id(), why);
    stopMember();
    nodeContext.progress(CatchUpProgress.UNKNOWN);
    timers.cancelAll();
    timers.startSingleTimer(new GroupMemberActorMessage.Load(), RESTART_DELAY);
  }

  private void stopMember() {
    RunningMember a = running;
    running = null;
    if (a != null) {
      a.member().close();
      pendingWrites = a.member().pendingWritesDone();
    }
    execute(lease.reset());
  }

  /**
   * Stops the actor, after which the group's local data is removed, unless the member may be about
   * to become a voter. The log of a member that cannot start is unknown, so it leaves only if
   * forced.
   */
  private Behavior<GroupMemberActorMessage> leave(GroupMemberActorMessage.Leave leave) {
    leaving = null;
    RunningMember a = running;
    int newest = a == null ? Integer.MAX_VALUE - 1 : a.member().newestView();
    if (newest >= leave.view()) {
      leave.left().complete(false);
      return Behaviors.same();
    }
    stopMember();
    return Behaviors.stopped();
  }

  /**
   * Removes the data of a group that has no running member here. The same condition applies, since
   * the member may merely not have started yet.
   */
  static void leave(
      ReplicationGroupBackingStore store,
      ReplicationGroupHostMessage.Leave leave,
      Executor blocking) {
    var unused =
        CompletableFuture.supplyAsync(
                () -> {
                  // A forced removal does not read the log, which may be damaged.
                  boolean may =
                      leave.view() == Integer.MAX_VALUE
                          || GroupMemberStorageLifecycle.newestView(store, leave.group())
                              < leave.view();
                  if (may) {
                    GroupMemberStorageLifecycle.remove(store, leave.group(), leave.ranges());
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

  private void propose(@Nullable RunningMember a, GroupMemberActorMessage.Propose proposal) {
    CompletableFuture<Long> done = proposal.done();
    if (a == null || !proposal.epoch().equals(lease.mastership().epoch())) {
      done.completeExceptionally(
          new ProposalException(
              ProposalException.Kind.NOT_MASTER,
              spec.id()
                  + " is not served under epoch "
                  + proposal.epoch().number()
                  + " here: this node is not its master in that epoch"));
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
                  group.updateSpace(a.member().hasSpace(), a.member().isHandingOverForSpace());
                  done.completeExceptionally(failure);
                }
              });
    } catch (IllegalArgumentException e) {
      done.completeExceptionally(e);
    }
  }

  // ---- the lease

  /** Passes a newly committed membership to the lease logic. Any event may have committed one. */
  private void syncMembership() {
    RunningMember a = running;
    if (a != null) {
      VoterConfiguration now = a.member().committedMembership();
      if (!lease.knows(now.view())) {
        context.getLog().info("group={} event=members now=\"{}\"", spec.id(), now);
        execute(
            lease.onMembershipCommitted(
                now.view(),
                now.voters().stream()
                    .filter(v -> v.equals(a.self()) || !ReplicationGroupSpec.node(v).equals(node))
                    .map(ReplicationGroupSpec::node)
                    .toList(),
                Instant.now()));
      }
    }
  }

  private void execute(List<MasterElection.Effect> effects) {
    for (MasterElection.Effect effect : effects) {
      RunningMember a = running;
      switch (effect) {
        case MasterElection.Effect.Hold(LeaseGroupMembership view) ->
            nodeContext.sendToLeaseEntity(
                node,
                new LeaseCommand.Hold(spec.cell(), view, spec.lease(), leaseWatcherFor(view)));
        case MasterElection.Effect.Confirm() -> {
          ActorRef<LeaseReply> known = leaseWatcher;
          if (known != null) {
            nodeContext.sendToLeaseActor(new LeaseNodeActor.Confirm(spec.cell(), known));
          }
        }
        case MasterElection.Effect.Release(MasterEpoch epoch, Optional<NodeId> successor) -> {
          nodeContext.sendToLeaseActor(new LeaseNodeActor.Release(spec.cell(), epoch, successor));
          failoverLog.leaseReleased(successor);
        }
        case MasterElection.Effect.Withdraw() -> stopLeaseWatcher();
        case MasterElection.Effect.Close(NodeId other, long view) ->
            nodeContext.sendToLeaseEntity(
                other, new LeaseCommand.Close(spec.cell(), view, viewClosedAdapter));
        case MasterElection.Effect.Lead() -> {
          if (a != null) {
            failoverLog.leaseWon();
            a.member().leaseGained();
          }
        }
        case MasterElection.Effect.SearchForMaster() -> {
          if (a != null) {
            a.member().searchForMaster();
          }
        }
        case MasterElection.Effect.Follow() -> {
          if (a != null) {
            a.member().leaseLost();
          }
        }
      }
    }
    group.mastership(lease.mastership());
  }

  /** Returns the lease watcher. Each view has its own, so that late replies can be recognized. */
  private ActorRef<LeaseReply> leaseWatcherFor(LeaseGroupMembership view) {
    ActorRef<LeaseReply> known = leaseWatcher;
    if (known != null) {
      return known;
    }
    ActorRef<GroupMemberActorMessage> me = context.getSelf();
    ActorRef<LeaseReply> fresh =
        context.spawnAnonymous(
            Behaviors.receiveMessage(
                reply -> {
                  me.tell(new GroupMemberActorMessage.WrappedLeaseReply(view.version(), reply));
                  return Behaviors.same();
                }),
            Props.empty().withDispatcherSameAsParent());
    leaseWatcher = fresh;
    return fresh;
  }

  /** Stops the watcher, which makes the lease actor release its lease. */
  private void stopLeaseWatcher() {
    ActorRef<LeaseReply> known = leaseWatcher;
    leaseWatcher = null;
    if (known != null) {
      context.stop(known);
    }
  }

  private final class MemberEffects implements GroupMemberOutputListener {
    private final GroupMemberId self;

    MemberEffects(GroupMemberId self) {
      this.self = self;
    }

    @Override
    public void send(GroupMemberId to, ReplicationGroupMessage message) {
      RunningMember a = running;
      nodeContext.send(self, to, message, a == null ? 0 : a.member().replicatedToAll());
    }

    @Override
    public void serving(long epoch) {
      RunningMember a = running;
      if (a != null) {
        a.changes().onNewEpoch();
      }
      execute(lease.onLogServing(epoch, Instant.now()));
      if (group.isWitness(self)) {
        // A witness leads only until a replica has its log, which may be the only complete one.
        group.stepDown();
      } else if (!lease.mastership().until().equals(Instant.MIN)) {
        nodeContext.serving(lease.mastership());
        failoverLog.serving(epoch);
      }
    }

    @Override
    public void stoppedServing(long epoch) {
      lease.onLogStoppedServing();
      failoverLog.masterActive();
      group.mastership(lease.mastership());
      context.getLog().info("group={} epoch={} event=stopped-serving", spec.id(), epoch);
    }

    @Override
    public void releaseLease(Optional<GroupMemberId> to) {
      execute(lease.stepDown(to.map(ReplicationGroupSpec::node), Instant.now()));
    }

    @Override
    public void failed(Throwable why) {
      context.getSelf().tell(new GroupMemberActorMessage.Failed(why));
    }
  }
}
