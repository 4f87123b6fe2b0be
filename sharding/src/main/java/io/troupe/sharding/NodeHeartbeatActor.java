package io.troupe.sharding;

import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.DirectoryNews;
import io.troupe.actors.directory.ServiceRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** Periodically registers this node with the DIR, and publishes the view updates in the replies. */
final class NodeHeartbeatActor {
  sealed interface Command {}

  record Beat() implements Command {}

  /** Sends a heartbeat immediately, for a caller that needs a fresh view. */
  record Refresh(ActorRef<DirectoryNews> replyTo) implements Command {}

  private record WrappedReply(DirectoryNews news) implements Command {}

  /** Retry delay while the DIR's master is unknown. */
  private static final Duration NO_MASTER_RETRY_DELAY = Duration.ofMillis(100);

  /** Timeout per attempt, since a silent DIR master may have been replaced. */
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(1);

  private NodeHeartbeatActor() {}

  /** Requests a view update through the heartbeat actor. Fails with EIO after the limit. */
  static CompletionStage<DirectoryNews> ask(
      ActorSystem<?> system, ActorRef<Command> heartbeat, Duration limit) {
    return attempt(system, heartbeat, limit)
        .exceptionallyCompose(
            e ->
                CompletableFuture.failedStage(
                    new FsException(
                        Errno.EIO,
                        "the DIR did not answer within "
                            + limit.toSeconds()
                            + " s; is a node with role dir running in this cluster?")));
  }

  private static CompletionStage<DirectoryNews> attempt(
      ActorSystem<?> system, ActorRef<Command> heartbeat, Duration left) {
    Duration once = left.compareTo(ATTEMPT_TIMEOUT) < 0 ? left : ATTEMPT_TIMEOUT;
    CompletionStage<DirectoryNews> answer =
        AskPattern.ask(heartbeat, Refresh::new, once, system.scheduler());
    return left.compareTo(ATTEMPT_TIMEOUT) <= 0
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
      Supplier<ServiceRecord> service,
      Duration interval) {
    return Behaviors.setup(
        context -> {
          ActorRef<DirectoryNews> answers =
              context.messageAdapter(DirectoryNews.class, WrappedReply::new);
          return Behaviors.withTimers(
              timers -> {
                timers.startTimerWithFixedDelay(new Beat(), Duration.ZERO, interval);
                return Behaviors.receive(Command.class)
                    .onMessage(
                        Beat.class,
                        beat -> {
                          if (entities.knowsDirMaster()) {
                            entities.tell(beat(service, dirViewCache, answers));
                          } else {
                            timers.startSingleTimer(
                                NO_MASTER_RETRY_DELAY, new Beat(), NO_MASTER_RETRY_DELAY);
                          }
                          return Behaviors.same();
                        })
                    .onMessage(
                        Refresh.class,
                        refresh -> {
                          entities.tell(beat(service, dirViewCache, refresh.replyTo()));
                          return Behaviors.same();
                        })
                    .onMessage(
                        WrappedReply.class,
                        wrappedReply -> {
                          dirViewCache.apply(wrappedReply.news());
                          return Behaviors.same();
                        })
                    .build();
              });
        });
  }

  private static DirServiceCommand beat(
      Supplier<ServiceRecord> service,
      ClusterViewCache dirViewCache,
      ActorRef<DirectoryNews> replyTo) {
    ServiceRecord own = service.get(); // may take a while
    return new DirServiceCommand.Heartbeat(
        own, dirViewCache.view().version(), replyTo, Optional.of(Instant.now()));
  }
}
