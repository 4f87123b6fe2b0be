package io.troupe.sharding.directory;

import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.Done;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.schema.KryoSerializable;
import io.troupe.sharding.PekkoMemberInspector;
import io.troupe.sharding.RemoteSystemActorRouter;
import io.troupe.sharding.joining.StartupWaitReason;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;

/**
 * Runs the DIR bootstrap protocol ({@link DirServiceBootstrapProtocol}), and sends this node's
 * member list to the other DIR nodes. It keeps replying after the bootstrap, since peers may have
 * missed the list.
 */
final class DirServiceBootstrapActor {
  /** The actor's name on each DIR node. */
  static final String NAME = "directory-members";

  private static final Duration TICK_INTERVAL = Duration.ofMillis(200);

  sealed interface Command {}

  /**
   * A node's persisted member list.
   *
   * @param nodes empty if the node has none
   */
  record Standing(NodeId from, List<NodeId> nodes, boolean formed)
      implements Command, KryoSerializable {
    public Standing {
      nodes = List.copyOf(nodes);
    }
  }

  private record Tick() implements Command {}

  private record Written() implements Command {}

  private record Failed(Throwable why) implements Command {}

  private record Joined() implements Command {}

  private final ActorContext<Command> context;
  private final TimerScheduler<Command> timers;
  private final NodeId self;
  private final Cluster cluster;
  private final RemoteSystemActorRouter<Command> routes;
  private final DirServiceMemberListStore store;
  private final Function<List<NodeId>, CompletionStage<Done>> participate;
  private final boolean create;
  private final CompletableFuture<Done> done;
  private final DirServiceBootstrapProtocol dirBootstrapProtocol;
  private String waitsFor = "";

  /** Whether an asynchronous step is in progress. */
  private boolean busy;

  private DirServiceBootstrapActor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      NodeId self,
      int replicas,
      boolean create,
      DirServiceMemberListStore store,
      Function<List<NodeId>, CompletionStage<Done>> participate,
      CompletableFuture<Done> done) {
    this.context = context;
    this.timers = timers;
    this.self = self;
    this.cluster = Cluster.get(Adapter.toClassic(context.getSystem()));
    this.routes = new RemoteSystemActorRouter<>(context.getSystem(), NAME);
    this.store = store;
    this.participate = participate;
    this.create = create;
    this.done = done;
    this.dirBootstrapProtocol = new DirServiceBootstrapProtocol(self, replicas);
  }

  /**
   * Creates the actor.
   *
   * @param create whether a DIR may be bootstrapped in a cluster that other nodes started
   * @param participate called once with the DIR's members, which may exclude this node
   * @param done completes when that call has completed; fails if this node cannot be a member
   */
  static Behavior<Command> create(
      NodeId self,
      int replicas,
      boolean create,
      DirServiceMemberListStore store,
      Function<List<NodeId>, CompletionStage<Done>> participate,
      CompletableFuture<Done> done) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers -> {
                  context.setLoggerName(DirServiceBootstrapActor.class);
                  return new DirServiceBootstrapActor(
                          context, timers, self, replicas, create, store, participate, done)
                      .behavior();
                }));
  }

  private Behavior<Command> behavior() {
    timers.startTimerWithFixedDelay(new Tick(), Duration.ZERO, TICK_INTERVAL);
    return Behaviors.receiveMessage(
        command -> {
          switch (command) {
            case Tick l -> {
              dirNodes().forEach(this::sendListTo);
              step();
            }
            case Standing s -> {
              onPeerList(s);
              step();
            }
            case Written w -> {
              busy = false;
              step();
            }
            case Joined t -> {
              timers.cancelAll();
              StartupWaitReason.get(context.getSystem()).set("");
              done.complete(Done.DONE);
            }
            case Failed(Throwable why) -> {
              done.completeExceptionally(why);
              return Behaviors.stopped();
            }
          }
          return Behaviors.same();
        });
  }

  private void onPeerList(Standing s) {
    dirBootstrapProtocol.onPeerList(
        s.from(),
        s.nodes().isEmpty()
            ? Optional.empty()
            : Optional.of(new DirServiceMemberList(s.nodes(), s.formed())));
    if (done.isDone() && !s.formed()) {
      sendListTo(s.from()); // the periodic messages have stopped
    }
  }

  private void sendListTo(NodeId node) {
    if (!node.equals(self)) {
      Optional<DirServiceMemberList> localList = store.known();
      routes.send(
          node,
          new Standing(
              self,
              localList.map(DirServiceMemberList::nodes).orElse(List.of()),
              localList.map(DirServiceMemberList::formed).orElse(false)));
    }
  }

  private void step() {
    if (busy || done.isDone()) {
      return;
    }
    switch (dirBootstrapProtocol.next(
        store.known(), dirNodes(), create || isOldestMemberDirNode())) {
      case DirServiceBootstrapProtocol.Action.Wait(String waitReason) -> {
        if (!waitReason.equals(waitsFor)) {
          waitsFor = waitReason;
          StartupWaitReason.get(context.getSystem()).set(waitReason);
          context.getLog().info("event=waiting for=\"{}\"", waitReason);
        }
      }
      case DirServiceBootstrapProtocol.Action.Write(DirServiceMemberList members) -> {
        busy = true;
        context.pipeToSelf(
            store.write(members),
            (written, failure) -> failure == null ? new Written() : new Failed(failure));
      }
      case DirServiceBootstrapProtocol.Action.Formed(List<NodeId> nodes) -> {
        busy = true;
        context.pipeToSelf(
            participate.apply(nodes),
            (part, failure) -> failure == null ? new Joined() : new Failed(failure));
      }
      case DirServiceBootstrapProtocol.Action.Refuse(String why) ->
          context.getSelf().tell(new Failed(new IllegalStateException(why)));
    }
  }

  private Set<NodeId> dirNodes() {
    Set<NodeId> found = new HashSet<>();
    found.add(self);
    for (Member m : cluster.state().getMembers()) {
      if (m.hasRole(Role.DIR.label())
          && !m.status().equals(MemberStatus.down())
          && !m.status().equals(MemberStatus.exiting())) {
        PekkoMemberInspector.nodeOf(m).ifPresent(found::add);
      }
    }
    return found;
  }

  /**
   * Whether a DIR node started the cluster. Otherwise the cluster may have a DIR whose nodes are
   * offline.
   */
  private boolean isOldestMemberDirNode() {
    Optional<Member> oldest = Optional.empty();
    for (Member m : cluster.state().getMembers()) {
      if (oldest.isEmpty() || m.isOlderThan(oldest.get())) {
        oldest = Optional.of(m);
      }
    }
    return oldest.filter(m -> m.hasRole(Role.DIR.label())).isPresent();
  }
}
