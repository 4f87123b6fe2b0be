package io.troupe.sharding;

import io.troupe.actors.lease.LeaseNodeCommand;
import io.troupe.lease.LeaseNodeActor;
import io.troupe.sharding.link.CrashNotice;
import io.troupe.sharding.link.CrashNotifier;
import io.troupe.sharding.link.NodeConnectionListener;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.UniqueAddress;

/** Owns a {@link CrashNotifier} and gives it the other members' addresses. It may block. */
final class CrashNotifierActor {
  private CrashNotifierActor() {}

  /** Starts to exchange crash notices with the other nodes, unless that is disabled. */
  static void start(ActorSystem<?> system, CrashNotice own, ActorRef<LeaseNodeCommand> leases) {
    Optional<NodeConnectionListener> port = NodeConnectionListener.of(system);
    if (port.isPresent() && system.settings().config().getBoolean("troupe.node.crash-notice")) {
      port.get().onCrashNotice(n -> leases.tell(new LeaseNodeActor.ProcessExited(n.incarnation())));
      system.systemActorOf(
          create(new CrashNotifier(own)), "crash-notifier", DispatcherSelector.blocking());
    }
  }

  private static Behavior<ClusterEvent.MemberEvent> create(CrashNotifier notifier) {
    return Behaviors.setup(
        context -> {
          Cluster cluster = Cluster.get(context.getSystem().classicSystem());
          cluster.subscribe(
              Adapter.toClassic(context.getSelf()),
              ClusterEvent.initialStateAsEvents(),
              ClusterEvent.MemberEvent.class);
          Set<UniqueAddress> peers = new HashSet<>();
          return Behaviors.receive(ClusterEvent.MemberEvent.class)
              .onAnyMessage(
                  event -> {
                    if (event instanceof ClusterEvent.MemberRemoved) {
                      peers.remove(event.member().uniqueAddress());
                    } else if (!event.member().address().equals(cluster.selfAddress())) {
                      peers.add(event.member().uniqueAddress());
                    }
                    notifier.setPeers(
                        peers.stream().map(p -> NodeAddresses.hostPort(p.address())).toList());
                    return Behaviors.same();
                  })
              .onSignal(
                  PostStop.class,
                  stopped -> {
                    notifier.close();
                    return Behaviors.same();
                  })
              .build();
        });
  }
}
