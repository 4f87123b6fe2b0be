package io.troupe.sharding.group;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.LeaseCommand;
import io.troupe.actors.lease.LeaseNodeCommand;
import io.troupe.lsm.Store;
import io.troupe.lsm.group.CatchUpProgress;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import io.troupe.lsm.group.ReplicationGroupId;
import io.troupe.lsm.group.ReplicationGroupMessage;
import io.troupe.lsm.group.ReplicationGroupSettings;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.sharding.Entities;
import io.troupe.sharding.joining.FencedNodes;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** Hosts this node's members of all replication groups, on its single store. Thread-safe. */
public final class ReplicationGroupHost {
  /** The name of the actor that receives messages from other nodes' members. */
  private static final String NAME = "groups";

  /**
   * The members' dispatcher, which never blocks on a disk, because masters on other nodes wait for
   * it.
   */
  private static final String DISPATCHER = "troupe.dispatchers.groups";

  static final String FRAME_SIZE_KEY = "pekko.remote.artery.advanced.maximum-frame-size";

  /** Allows for actor paths and other envelope data. */
  private static final int ENVELOPE_OVERHEAD_BYTES = 16 << 10;

  private final ActorRef<ReplicationGroupHostMessage> actor;
  private final Map<ReplicationGroupId, GroupCatchUpStatus> progress;

  private ReplicationGroupHost(
      ActorRef<ReplicationGroupHostMessage> actor,
      Map<ReplicationGroupId, GroupCatchUpStatus> progress) {
    this.actor = actor;
    this.progress = progress;
  }

  /** To be called once for a node. */
  public static ReplicationGroupHost start(
      ActorSystem<?> system, NodeId self, Entities entities, Store store) {
    return start(system, self, entities, ReplicationGroupBackingStore.of(store));
  }

  /** Starts the host on any {@link ReplicationGroupBackingStore}. */
  public static ReplicationGroupHost start(
      ActorSystem<?> system, NodeId self, Entities entities, ReplicationGroupBackingStore store) {
    requireFrameSize(system);
    Executor blocking = system.dispatchers().lookup(DispatcherSelector.blocking());
    Map<ReplicationGroupId, ReplicationGroupHandle> joined = new ConcurrentHashMap<>();
    Map<ReplicationGroupId, GroupCatchUpStatus> progress = new ConcurrentHashMap<>();
    ActorRef<ReplicationGroupHostMessage> actor =
        system.systemActorOf(
            Behaviors.setup(
                context ->
                    new HostActor(
                            context,
                            self,
                            entities,
                            store,
                            blocking,
                            new GroupMessageTransport(system, self, NAME, context.getSelf()),
                            joined,
                            progress)
                        .behavior()),
            NAME,
            onOwnThreads(system));
    entities
        .masters()
        .setLookUp(
            (group, members) ->
                actor.tell(new ReplicationGroupHostMessage.LookUpMaster(group, members)));
    return new ReplicationGroupHost(actor, progress);
  }

  /** A message that is too large for the transport would be sent again for ever. */
  private static void requireFrameSize(ActorSystem<?> system) {
    long frame = system.settings().config().getBytes(FRAME_SIZE_KEY);
    if (frame < ReplicationGroupSettings.MAX_MESSAGE_BYTES + ENVELOPE_OVERHEAD_BYTES) {
      throw new IllegalStateException(
          "%s must be at least %d bytes, not %d"
              .formatted(
                  FRAME_SIZE_KEY,
                  ReplicationGroupSettings.MAX_MESSAGE_BYTES + ENVELOPE_OVERHEAD_BYTES,
                  frame));
    }
  }

  private static Props onOwnThreads(ActorSystem<?> system) {
    return system.settings().config().hasPath(DISPATCHER)
        ? Props.empty().withDispatcherFromConfig(DISPATCHER)
        : Props.empty();
  }

  /**
   * The catch-up status of all local members. While one is incomplete, its group may need all other
   * members, so none of their nodes should be stopped.
   */
  public List<GroupCatchUpStatus> progress() {
    return List.copyOf(progress.values());
  }

  /**
   * Joins a group, and completes once the local member participates.
   *
   * @param onServing runs each time the member starts to serve; must not block
   */
  public CompletionStage<ReplicationGroupHandle> join(
      ReplicationGroupSpec spec, Runnable onServing) {
    CompletableFuture<ReplicationGroupHandle> done = new CompletableFuture<>();
    actor.tell(new ReplicationGroupHostMessage.Join(spec, onServing, done));
    return done;
  }

  /**
   * Leaves a group permanently and deletes its local data.
   *
   * @param ranges the keys that the group owns
   * @param view the number of a committed membership without this node
   * @return false if the member must stay for now, because its log has that or a newer membership
   *     and it may be about to become a voter
   */
  public CompletionStage<Boolean> leave(ReplicationGroupId group, GroupRanges ranges, int view) {
    CompletableFuture<Boolean> left = new CompletableFuture<>();
    actor.tell(new ReplicationGroupHostMessage.Leave(group, ranges, view, left));
    return left;
  }

  private static final class HostActor {
    private final ActorContext<ReplicationGroupHostMessage> context;
    private final NodeId self;
    private final Entities entities;
    private final ReplicationGroupBackingStore store;
    private final Executor blocking;
    private final GroupMessageTransport routes;
    private final FencedNodes fenced;
    private final Map<ReplicationGroupId, ReplicationGroupHandle> joined;
    private final Map<ReplicationGroupId, GroupCatchUpStatus> progress;
    private final Map<ReplicationGroupId, ActorRef<GroupMemberActorMessage>> members =
        new HashMap<>();

    /** Removals that wait for their member to stop. The group cannot be rejoined before then. */
    private final Map<ReplicationGroupId, ReplicationGroupHostMessage.Leave> leaving =
        new HashMap<>();

    HostActor(
        ActorContext<ReplicationGroupHostMessage> context,
        NodeId self,
        Entities entities,
        ReplicationGroupBackingStore store,
        Executor blocking,
        GroupMessageTransport routes,
        Map<ReplicationGroupId, ReplicationGroupHandle> joined,
        Map<ReplicationGroupId, GroupCatchUpStatus> progress) {
      this.context = context;
      this.self = self;
      this.entities = entities;
      this.store = store;
      this.blocking = blocking;
      this.routes = routes;
      this.fenced = FencedNodes.get(context.getSystem());
      this.joined = joined;
      this.progress = progress;
    }

    Behavior<ReplicationGroupHostMessage> behavior() {
      return Behaviors.receive(ReplicationGroupHostMessage.class)
          .onMessage(
              ReplicationGroupHostMessage.class,
              command -> {
                on(command);
                return Behaviors.same();
              })
          .onSignal(
              PostStop.class,
              stopped -> {
                routes.close();
                return Behaviors.same();
              })
          .build();
    }

    private void on(ReplicationGroupHostMessage command) {
      switch (command) {
        case ReplicationGroupHostMessage.Envelope e -> {
          routes.onReceived(e);
          ActorRef<GroupMemberActorMessage> member = members.get(e.group());
          if (member != null) {
            member.tell(
                new GroupMemberActorMessage.PeerMessage(
                    e.from(), e.to(), e.message(), e.replicatedToAll()));
          }
        }
        // Until its eviction, a fenced node must not become a learner or attract requests.
        case ReplicationGroupHostMessage.Waits w
            when fenced.contains(ReplicationGroupSpec.node(w.member())) -> {}
        case ReplicationGroupHostMessage.Serves s when fenced.contains(s.node()) -> {}
        case ReplicationGroupHostMessage.Waits w -> {
          ActorRef<GroupMemberActorMessage> member = members.get(w.group());
          if (member != null) {
            member.tell(
                new GroupMemberActorMessage.LearnerAnnounced(
                    new MembershipChangePlan.Learner(w.member(), w.view()), w.percent()));
          }
        }
        case ReplicationGroupHostMessage.Join join -> join(join);
        case ReplicationGroupHostMessage.Leave leave -> leave(leave);
        case ReplicationGroupHostMessage.MemberStopped(ReplicationGroupId group) ->
            onMemberStopped(group);
        case ReplicationGroupHostMessage.LookUpMaster(
                ReplicationGroupId group,
                List<NodeId> nodes) ->
            nodes.forEach(
                n -> routes.send(n, new ReplicationGroupHostMessage.WhoServes(group, self)));
        case ReplicationGroupHostMessage.WhoServes who -> replyIfMaster(who);
        case ReplicationGroupHostMessage.AnnounceMaster(ReplicationGroupId group, long epoch) ->
            routes.sendAll(new ReplicationGroupHostMessage.Serves(group, self, epoch));
        case ReplicationGroupHostMessage.Serves(
                ReplicationGroupId group,
                NodeId node,
                long epoch) ->
            entities.masters().onMasterAnnounced(group, node, epoch);
        case ReplicationGroupHostMessage.AskLink ask -> routes.onLinkRequest(ask);
        case ReplicationGroupHostMessage.Invites by -> routes.onInvitation(by);
      }
    }

    private void replyIfMaster(ReplicationGroupHostMessage.WhoServes who) {
      ReplicationGroupHandle group = joined.get(who.group());
      GroupMasterLease mastership = group == null ? GroupMasterLease.NONE : group.mastership();
      if (mastership.isValid(Instant.now())) {
        routes.send(
            who.from(),
            new ReplicationGroupHostMessage.Serves(who.group(), self, mastership.epoch().number()));
      }
    }

    private void join(ReplicationGroupHostMessage.Join join) {
      ReplicationGroupId id = join.spec().id();
      if (members.containsKey(id)) {
        join.joined()
            .completeExceptionally(
                new IllegalStateException("this node is a member of " + id + " already"));
        return;
      }
      progress.put(id, new GroupCatchUpStatus(id, join.spec().name(), false, 0));
      var unused = join.joined().thenAccept(group -> joined.put(id, group));
      ActorRef<GroupMemberActorMessage> member =
          context.spawn(
              GroupMemberActor.create(
                  join.spec(),
                  self,
                  store,
                  blocking,
                  nodeContext(join.spec(), join.onServing()),
                  join.joined()),
              "group-" + id.value(),
              Props.empty().withDispatcherSameAsParent());
      context.watchWith(member, new ReplicationGroupHostMessage.MemberStopped(id));
      members.put(id, member);
    }

    private void leave(ReplicationGroupHostMessage.Leave leave) {
      ActorRef<GroupMemberActorMessage> member = members.get(leave.group());
      if (member != null) {
        leaving.put(leave.group(), leave);
        member.tell(new GroupMemberActorMessage.Leave(leave.view(), leave.left()));
      } else {
        GroupMemberActor.leave(store, leave, blocking);
      }
    }

    private void onMemberStopped(ReplicationGroupId group) {
      progress.remove(group);
      ReplicationGroupHandle gone = joined.remove(group);
      if (gone != null) {
        gone.markStopped();
      }
      members.remove(group);
      ReplicationGroupHostMessage.Leave left = leaving.remove(group);
      if (left != null && !left.left().isDone()) {
        GroupMemberActor.leave(store, left, blocking);
      }
    }

    /** Creates the context for a member's actor. All members share the thread-safe transport. */
    private GroupMemberActor.NodeContext nodeContext(
        ReplicationGroupSpec spec, Runnable onServing) {
      ActorRef<ReplicationGroupHostMessage> me = context.getSelf();
      return new GroupMemberActor.NodeContext() {
        @Override
        public int groupCount() {
          return progress.size();
        }

        @Override
        public void send(
            GroupMemberId from,
            GroupMemberId to,
            ReplicationGroupMessage message,
            long replicatedToAll) {
          routes.sendEnvelope(
              ReplicationGroupSpec.node(to),
              new ReplicationGroupHostMessage.Envelope(
                  spec.id(), from, to, message, replicatedToAll));
        }

        @Override
        public void announce(List<NodeId> to, MembershipChangePlan.Learner learner, int percent) {
          ReplicationGroupHostMessage.Waits message =
              new ReplicationGroupHostMessage.Waits(
                  spec.id(), learner.member(), learner.view(), percent);
          to.forEach(n -> routes.send(n, message));
        }

        @Override
        public void sendToLeaseEntity(NodeId node, LeaseCommand command) {
          entities.tell(node, spec.cell(), command);
        }

        @Override
        public void sendToLeaseActor(LeaseNodeCommand command) {
          entities.tellLeases(command);
        }

        @Override
        public void progress(CatchUpProgress now) {
          GroupCatchUpStatus known =
              new GroupCatchUpStatus(spec.id(), spec.name(), now.complete(), now.percent());
          progress.computeIfPresent(spec.id(), (id, before) -> known);
        }

        @Override
        public void serving(GroupMasterLease mastership) {
          me.tell(
              new ReplicationGroupHostMessage.AnnounceMaster(
                  spec.id(), mastership.epoch().number()));
          onServing.run();
        }
      };
    }
  }
}
