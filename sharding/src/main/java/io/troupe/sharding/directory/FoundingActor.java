package io.troupe.sharding.directory;

import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.Done;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.serialization.KryoSerializable;
import io.troupe.sharding.Members;
import io.troupe.sharding.NodeRoutes;
import io.troupe.sharding.joining.Waiting;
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
 * Runs the DIR bootstrap protocol ({@link Founding}), and sends this node's member list to the
 * other DIR nodes. It keeps replying after the bootstrap, since peers may have missed the list.
 */
final class FoundingActor {
  /** The actor's name on each DIR node. */
  static final String NAME = "directory-members";

  private static final Duration LOOK = Duration.ofMillis(200);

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

  private record Look() implements Command {}

  private record Written() implements Command {}

  private record Ended(Throwable why) implements Command {}

  private record TakesPart() implements Command {}

  private final ActorContext<Command> context;
  private final TimerScheduler<Command> timers;
  private final NodeId self;
  private final Cluster cluster;
  private final NodeRoutes<Command> routes;
  private final MembersStore store;
  private final Function<List<NodeId>, CompletionStage<Done>> takePart;
  private final boolean create;
  private final CompletableFuture<Done> done;
  private final Founding founding;
  private String waitsFor = "";

  /** Whether an asynchronous step is in progress. */
  private boolean busy;

  private FoundingActor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      NodeId self,
      int replicas,
      boolean create,
      MembersStore store,
      Function<List<NodeId>, CompletionStage<Done>> takePart,
      CompletableFuture<Done> done) {
    this.context = context;
    this.timers = timers;
    this.self = self;
    this.cluster = Cluster.get(Adapter.toClassic(context.getSystem()));
    this.routes = new NodeRoutes<>(context.getSystem(), NAME);
    this.store = store;
    this.takePart = takePart;
    this.create = create;
    this.done = done;
    this.founding = new Founding(self, replicas);
  }

  /**
   * Creates the actor.
   *
   * @param create whether a DIR may be bootstrapped in a cluster that other nodes started
   * @param takePart called once with the DIR's members, which may exclude this node
   * @param done completes when that call has completed; fails if this node cannot be a member
   */
  static Behavior<Command> create(
      NodeId self,
      int replicas,
      boolean create,
      MembersStore store,
      Function<List<NodeId>, CompletionStage<Done>> takePart,
      CompletableFuture<Done> done) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers -> {
                  context.setLoggerName(FoundingActor.class);
                  return new FoundingActor(
                          context, timers, self, replicas, create, store, takePart, done)
                      .behavior();
                }));
  }

  private Behavior<Command> behavior() {
    timers.startTimerWithFixedDelay(new Look(), Duration.ZERO, LOOK);
    return Behaviors.receiveMessage(
        command -> {
          switch (command) {
            case Look l -> {
              present().forEach(this::tell);
              step();
            }
            case Standing s -> {
              heard(s);
              step();
            }
            case Written w -> {
              busy = false;
              step();
            }
            case TakesPart t -> {
              timers.cancelAll();
              Waiting.get(context.getSystem()).becomes("");
              done.complete(Done.DONE);
            }
            case Ended(Throwable why) -> {
              done.completeExceptionally(why);
              return Behaviors.stopped();
            }
          }
          return Behaviors.same();
        });
  }

  private void heard(Standing s) {
    founding.heard(
        s.from(),
        s.nodes().isEmpty()
            ? Optional.empty()
            : Optional.of(new DirectoryMembers(s.nodes(), s.formed())));
    if (done.isDone() && !s.formed()) {
      tell(s.from()); // the periodic messages have stopped
    }
  }

  private void tell(NodeId node) {
    if (!node.equals(self)) {
      Optional<DirectoryMembers> mine = store.known();
      routes.send(
          node,
          new Standing(
              self,
              mine.map(DirectoryMembers::nodes).orElse(List.of()),
              mine.map(DirectoryMembers::formed).orElse(false)));
    }
  }

  private void step() {
    if (busy || done.isDone()) {
      return;
    }
    switch (founding.next(store.known(), present(), create || beganWithTheDirectory())) {
      case Founding.Next.Wait(String what) -> {
        if (!what.equals(waitsFor)) {
          waitsFor = what;
          Waiting.get(context.getSystem()).becomes(what);
          context.getLog().info("event=waiting for=\"{}\"", what);
        }
      }
      case Founding.Next.Write(DirectoryMembers members) -> {
        busy = true;
        context.pipeToSelf(
            store.write(members),
            (written, failure) -> failure == null ? new Written() : new Ended(failure));
      }
      case Founding.Next.Formed(List<NodeId> nodes) -> {
        busy = true;
        context.pipeToSelf(
            takePart.apply(nodes),
            (part, failure) -> failure == null ? new TakesPart() : new Ended(failure));
      }
      case Founding.Next.Refuse(String why) ->
          context.getSelf().tell(new Ended(new IllegalStateException(why)));
    }
  }

  private Set<NodeId> present() {
    Set<NodeId> found = new HashSet<>();
    found.add(self);
    for (Member m : cluster.state().getMembers()) {
      if (m.hasRole(Role.DIR.label())
          && !m.status().equals(MemberStatus.down())
          && !m.status().equals(MemberStatus.exiting())) {
        Members.nodeOf(m).ifPresent(found::add);
      }
    }
    return found;
  }

  /**
   * Whether a DIR node started the cluster. Otherwise the cluster may have a DIR whose nodes are
   * offline.
   */
  private boolean beganWithTheDirectory() {
    Optional<Member> oldest = Optional.empty();
    for (Member m : cluster.state().getMembers()) {
      if (oldest.isEmpty() || m.isOlderThan(oldest.get())) {
        oldest = Optional.of(m);
      }
    }
    return oldest.filter(m -> m.hasRole(Role.DIR.label())).isPresent();
  }
}
