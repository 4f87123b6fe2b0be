package io.troupe.sharding;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterUpdate;
import io.troupe.actors.directory.ClusterViewDelta;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.SiteDistances;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.policy.NodeLabels;
import io.troupe.actors.policy.PolicyRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** Periodically registers this node with the DIR, and publishes the view updates in the replies. */
final class NodeHeartbeatActor {
  sealed interface Command {}

  /** Without a known master, a regular heartbeat is relayed, and a retry is not. */
  record Beat(boolean isRetry) implements Command {}

  /** Sends a heartbeat immediately, for a caller that needs a fresh view. */
  record Refresh(ActorRef<Record> replyTo) implements Command {}

  private record WrappedReply(ClusterUpdate update) implements Command {}

  /** Retry delay while the DIR's master is unknown. */
  private static final Duration NO_MASTER_RETRY_DELAY = Duration.ofMillis(100);

  /** Timeout per attempt, since a silent DIR master may have been replaced. */
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(1);

  /**
   * Only this many nodes of each site measure round trips, so that a small site is not flooded with
   * probes.
   */
  private static final int MEASURING_NODES_PER_SITE = 3;

  private NodeHeartbeatActor() {}

  /** Requests a view update through the heartbeat actor. Fails with EIO after the limit. */
  static CompletionStage<ClusterUpdate> ask(
      ActorSystem<?> system, ActorRef<Command> heartbeat, Duration limit) {
    return attempt(system, heartbeat, limit)
        .thenApply(NodeHeartbeatActor::asUpdate)
        .exceptionallyCompose(
            e ->
                CompletableFuture.failedStage(
                    new FsException(
                        Errno.EIO,
                        "the DIR did not answer within "
                            + limit.toSeconds()
                            + " s; is a node with role dir running in this cluster?")));
  }

  /** The DIR replies with bare news while the cluster's protocol has no policies. */
  private static ClusterUpdate asUpdate(Record reply) {
    return reply instanceof ClusterViewDelta news
        ? new ClusterUpdate(news, Optional.empty(), Optional.empty(), false)
        : (ClusterUpdate) reply;
  }

  private static CompletionStage<Record> attempt(
      ActorSystem<?> system, ActorRef<Command> heartbeat, Duration left) {
    Duration timeout = ClusterViewCache.get(system).longestDistance().extend(ATTEMPT_TIMEOUT, 1);
    Duration once = left.compareTo(timeout) < 0 ? left : timeout;
    CompletionStage<Record> answer =
        AskPattern.ask(heartbeat, Refresh::new, once, system.scheduler());
    return left.compareTo(timeout) <= 0
        ? answer
        : answer.exceptionallyCompose(e -> attempt(system, heartbeat, left.minus(once)));
  }

  /**
   * Creates the actor, which needs a blocking dispatcher because free space is read from the file
   * system.
   *
   * @param service called for each heartbeat
   */
  static Behavior<Command> create(
      Entities entities,
      ClusterViewCache dirViewCache,
      Supplier<NodeRegistration> service,
      Duration interval) {
    return Behaviors.setup(
        context -> {
          List<String> labels = NodeLabels.of(context.getSystem().settings().config());
          PolicyRegistry registry = PolicyRegistry.get(context.getSystem());
          Supplier<NodePolicies> report =
              () ->
                  new NodePolicies(
                      dirViewCache.self(),
                      labels,
                      registry.list().stream().filter(p -> !p.isBuiltIn()).toList());
          SiteRoundTripMeter meter = new SiteRoundTripMeter();
          ActorRef<Record> answers =
              context.messageAdapter(Record.class, reply -> new WrappedReply(asUpdate(reply)));
          return Behaviors.withTimers(
              timers -> {
                timers.startTimerWithFixedDelay(new Beat(false), Duration.ZERO, interval);
                return Behaviors.receive(Command.class)
                    .onMessage(
                        Beat.class,
                        beat -> {
                          boolean knowsMaster = entities.knowsDirMaster();
                          if (knowsMaster || !beat.isRetry()) {
                            entities.tell(
                                beat(
                                    service,
                                    dirViewCache,
                                    report,
                                    measure(meter, dirViewCache),
                                    answers));
                          }
                          if (!knowsMaster) {
                            timers.startSingleTimer(
                                NO_MASTER_RETRY_DELAY, new Beat(true), NO_MASTER_RETRY_DELAY);
                          }
                          return Behaviors.same();
                        })
                    .onMessage(
                        Refresh.class,
                        refresh -> {
                          entities.tell(
                              beat(service, dirViewCache, report, List.of(), refresh.replyTo()));
                          return Behaviors.same();
                        })
                    .onMessage(
                        WrappedReply.class,
                        wrappedReply -> {
                          dirViewCache.apply(wrappedReply.update());
                          return Behaviors.same();
                        })
                    .build();
              });
        });
  }

  /** Starts the next probes of the other sites, and returns the results so far. */
  private static List<SiteDistances.Pair> measure(
      SiteRoundTripMeter meter, ClusterViewCache cluster) {
    String site = cluster.topology().ownSite();
    if (site.isEmpty() || !ClusterFeature.SITES.isEnabled(cluster.view())) {
      return List.of();
    }
    Map<String, List<NodeRegistration>> sites =
        SiteRoundTripMeter.onlineBySite(cluster.view(), cluster.policies());
    boolean measures =
        sites.getOrDefault(site, List.of()).stream()
            .limit(MEASURING_NODES_PER_SITE)
            .anyMatch(s -> s.node().equals(cluster.self()));
    sites.remove(site);
    meter.measure(measures ? sites : Map.of(), () -> {});
    return meter.roundTrips().entrySet().stream()
        .map(
            e ->
                new SiteDistances.Pair(
                    site, e.getKey(), Math.max(1, TimeUnit.MICROSECONDS.convert(e.getValue()))))
        .toList();
  }

  private static DirServiceCommand beat(
      Supplier<NodeRegistration> service,
      ClusterViewCache dirViewCache,
      Supplier<NodePolicies> report,
      List<SiteDistances.Pair> roundTrips,
      ActorRef<Record> receiver) {
    ActorRef<ClusterViewDelta> replyTo = receiver.narrow();
    NodeRegistration own = service.get(); // may take a while
    return new DirServiceCommand.Heartbeat(
        own,
        dirViewCache.view().version(),
        replyTo,
        Optional.of(Instant.now()),
        Optional.of(report.get()),
        Optional.of(receiver.narrow()),
        roundTrips);
  }
}
