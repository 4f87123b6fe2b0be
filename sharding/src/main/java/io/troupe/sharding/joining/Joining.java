package io.troupe.sharding.joining;

import io.troupe.sharding.ClusterNode;
import io.troupe.sharding.ClusterSettings;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes peers and joins or bootstraps the cluster, as {@link Arrival} decides. Blocks the caller.
 */
public final class Joining {
  private static final Logger LOG = LoggerFactory.getLogger(Joining.class);
  private static final Duration LOOK = Duration.ofMillis(50);
  private static final Duration ASK_AGAIN = Duration.ofMillis(500);
  private static final Duration TELL_AGAIN = Duration.ofMinutes(1);

  private final ClusterSettings settings;
  private final Cluster cluster;
  private final Greeter greeter;
  private final Arrival arrival;
  private final AtomicReference<Stage> stage;
  private final Waiting waiting;
  private final FencedNodes fenced;
  private final Map<String, Asked> asked = new HashMap<>();
  private List<String> joinsThrough = List.of();
  private boolean begins;
  private long visited;
  private long told;

  private record Asked(CompletableFuture<Found> answer, long at) {}

  private Joining(ActorSystem<?> system, ClusterSettings s, AtomicReference<Stage> stage) {
    this.settings = s;
    this.cluster = Cluster.get(system.classicSystem());
    this.greeter = new Greeter(system, s.node());
    this.stage = stage;
    this.waiting = Waiting.get(system);
    this.fenced = FencedNodes.get(system);
    fenced.load(s.memory());
    Arrival.Self self =
        new Arrival.Self(
            s.node(),
            ClusterNode.addressOf(system),
            cluster.selfUniqueAddress().longUid(),
            s.memory().cluster(),
            s.seeds(),
            s.rejoin(),
            s.memory().former());
    this.arrival =
        new Arrival(
            self,
            new Arrival.Patience(
                s.config().getDuration("pekko.cluster.seed-node-timeout"),
                s.config().getDuration("troupe.node.begin-after")),
            System.nanoTime());
    stage.set(arrival.stage());
    this.told = System.nanoTime();
    this.visited = told - ASK_AGAIN.toNanos();
  }

  /**
   * Returns when the node is a member.
   *
   * @throws IllegalStateException if it cannot join, or has not joined within the limit
   */
  public static void join(ActorSystem<?> system, ClusterSettings s, Duration limit)
      throws InterruptedException {
    long end = System.nanoTime() + limit.toNanos();
    AtomicReference<Stage> stage = new AtomicReference<>(Stage.LOOKS);
    Joining joining = new Joining(system, s, stage);
    system.systemActorOf(
        Reception.create(s.node(), stage::get, s.memory()),
        Reception.NAME,
        DispatcherSelector.blocking());
    CompletableFuture<Boolean> up = new CompletableFuture<>();
    joining.cluster.registerOnMemberUp(() -> up.complete(true));
    do {
      joining.requireUnfenced();
      if (joining.isAdmitted()) {
        joining.visit();
      } else {
        joining.lookAround();
      }
      if (System.nanoTime() - end >= 0) {
        throw joining.late(limit);
      }
    } while (!isDone(up));
    joining.waiting.becomes("");
  }

  private static boolean isDone(CompletableFuture<Boolean> up) throws InterruptedException {
    try {
      return up.get(LOOK.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      return false;
    }
  }

  private void requireUnfenced() {
    if (fenced.contains(settings.node())) {
      throw new IllegalStateException(FencedNodes.refusal(settings.node()));
    }
  }

  private boolean isAdmitted() {
    return begins || !cluster.selfMember().status().equals(MemberStatus.removed());
  }

  /**
   * Performs one discovery step. Repeated until admission, since the chosen members may stop before
   * then.
   */
  private void lookAround() {
    ask();
    requireUnfenced();
    switch (arrival.next(System.nanoTime())) {
      case Arrival.Next.Announce a -> {
        stage.set(arrival.stage());
        asked.clear();
      }
      case Arrival.Next.Begin b -> {
        begins = true;
        cluster.join(cluster.selfAddress());
      }
      case Arrival.Next.Join(List<String> through) -> {
        stage.set(Stage.JOINS);
        // Restarting the join at each step would keep it from completing.
        if (Collections.disjoint(through, joinsThrough)) {
          joinsThrough = through;
          cluster.joinSeedNodes(through.stream().map(ClusterNode::address).toList());
        }
      }
      case Arrival.Next.Refuse(String why) -> throw new IllegalStateException(why);
      case Arrival.Next.Look(String what) -> {
        stage.set(arrival.stage());
        waiting.becomes(what);
        tell(what);
      }
    }
  }

  /**
   * Contacts the members. The join may need an eviction, for which the DIR node must know that it
   * is not isolated.
   */
  private void visit() {
    long now = System.nanoTime();
    if (now - visited >= ASK_AGAIN.toNanos()) {
      visited = now;
      arrival.members().forEach(greeter::greet);
    }
  }

  private void ask() {
    long now = System.nanoTime();
    for (String address : arrival.addresses()) {
      Asked last = asked.get(address);
      if (last != null && last.answer().isDone()) {
        arrival.found(address, last.answer().join());
      }
      if (last == null || (last.answer().isDone() && now - last.at() >= ASK_AGAIN.toNanos())) {
        asked.put(address, new Asked(greeter.greet(address).toCompletableFuture(), now));
      }
    }
  }

  /** Periodically logs what the node waits for, since an operator may have to start other nodes. */
  private void tell(String what) {
    if (System.nanoTime() - told >= TELL_AGAIN.toNanos()) {
      told = System.nanoTime();
      LOG.warn(
          "node={} event=waits-for-its-cluster for=\"{}\" hint=\"{}\"",
          settings.node(),
          what,
          "if these nodes are permanently lost, stop one of the waiting nodes and start it without"
              + " --seed and --join");
    }
  }

  private IllegalStateException late(Duration limit) {
    return new IllegalStateException(
        "cannot join the cluster within %d s: %s".formatted(limit.toSeconds(), arrival.missing()));
  }
}
