package io.troupe.sharding;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.Role;
import io.troupe.actors.schema.KryoSerializable;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;

/**
 * Carries heartbeats and queries to the DIR's master through the other DIR nodes, for a node whose
 * link to the master may be broken. A request can arrive several times, so changes are not relayed.
 */
public final class DirRequestRelay {
  private static final String NAME = "directory-relay";
  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(3);

  /** Further requests are dropped; their senders retry. */
  private static final int MAX_PENDING = 4096;

  /**
   * A request on its way.
   *
   * @param isRelayed whether it comes from another node
   */
  public record Request(DirServiceCommand command, boolean isRelayed) implements KryoSerializable {}

  private record Expired() {}

  private final ActorContext<Request> context;
  private final Entities entities;
  private final RemoteSystemActorRouter<Request> routes;

  private DirRequestRelay(ActorContext<Request> context, Entities entities) {
    this.context = context;
    this.entities = entities;
    this.routes = new RemoteSystemActorRouter<>(context.getSystem(), NAME);
  }

  static ActorRef<Request> start(ActorSystem<?> system, Entities entities) {
    Behavior<Request> relay =
        Behaviors.setup(
            context -> Behaviors.receiveMessage(new DirRequestRelay(context, entities)::receive));
    return system.systemActorOf(relay, NAME, Props.empty());
  }

  private Behavior<Request> receive(Request request) {
    if (context.getChildren().size() >= MAX_PENDING) {
      return Behaviors.same();
    }
    if (request.isRelayed()) {
      entities
          .dirMaster()
          .ifPresent(
              master -> withLocalReply(request.command()).ifPresent(c -> entities.tell(master, c)));
    } else {
      withLocalReply(request.command()).ifPresent(this::sendToDirNodes);
    }
    return Behaviors.same();
  }

  private void sendToDirNodes(DirServiceCommand command) {
    Cluster cluster = Cluster.get(context.getSystem().classicSystem());
    for (Member m : cluster.state().getMembers()) {
      if (m.hasRole(Role.DIR.label())
          && !m.address().equals(cluster.selfAddress())
          && PekkoMemberInspector.supports(m, ClusterFeature.LINK_PROBES)
          && PekkoMemberInspector.isReachable(cluster, m)) {
        PekkoMemberInspector.nodeOf(m)
            .ifPresent(node -> routes.send(node, new Request(command, true)));
      }
    }
  }

  /** Returns a copy whose reply passes through this node; empty if the request is not relayed. */
  private Optional<DirServiceCommand> withLocalReply(DirServiceCommand command) {
    return Optional.ofNullable(
        switch (command) {
          case DirServiceCommand.Heartbeat c ->
              new DirServiceCommand.Heartbeat(
                  c.service(),
                  c.known(),
                  proxy(c.replyTo()),
                  c.clock(),
                  c.report(),
                  c.updateTo().map(this::proxy),
                  c.roundTrips());
          case DirServiceCommand.ReportPartitions c ->
              new DirServiceCommand.ReportPartitions(
                  c.master(), c.partitions(), proxy(c.replyTo()), c.declined());
          case DirServiceCommand.GetNews c ->
              new DirServiceCommand.GetNews(c.known(), proxy(c.replyTo()), c.knowsSpans());
          case DirServiceCommand.GetPartitions c ->
              new DirServiceCommand.GetPartitions(proxy(c.replyTo()));
          case DirServiceCommand.GetPolicies c ->
              new DirServiceCommand.GetPolicies(proxy(c.replyTo()));
          case DirServiceCommand.GetSites c -> new DirServiceCommand.GetSites(proxy(c.replyTo()));
          case DirServiceCommand.GetKeepers c ->
              new DirServiceCommand.GetKeepers(proxy(c.replyTo()));
          default -> null;
        });
  }

  /** Starts an actor that passes on the first reply. */
  private <R> ActorRef<R> proxy(ActorRef<R> replyTo) {
    Behavior<Object> once =
        Behaviors.withTimers(
            timers -> {
              timers.startSingleTimer(new Expired(), REPLY_TIMEOUT);
              return Behaviors.receiveMessage(
                  reply -> {
                    if (!(reply instanceof Expired)) {
                      replyTo.<Object>unsafeUpcast().tell(reply);
                    }
                    return Behaviors.stopped();
                  });
            });
    return context.spawnAnonymous(once).narrow();
  }
}
