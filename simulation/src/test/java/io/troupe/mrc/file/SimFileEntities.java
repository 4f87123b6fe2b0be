package io.troupe.mrc.file;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.Timer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The File entities of a simulated MRC process. Each runs the real {@link TruncateCoordinator}, one
 * step at a time, as {@link FileEntity} does. They count no opens, since the Volume's limit is
 * never reached.
 */
public final class SimFileEntities implements TruncateCoordinator.Peers {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration TRUNCATE_RETRY_DELAY = Duration.ofSeconds(1);

  /** The process that hosts the entities. Nothing is called back after its death. */
  public interface Host extends Timer {
    void tellVolume(VolumeCommand.Asked command);

    void tellReplica(OsdId osd, FileId file, ReplicaCommand command);

    <T> ActorRef<T> replyTo(Consumer<T> receiver);

    Set<OsdId> stores();
  }

  private record Step(
      Function<TruncateCoordinator, CompletionStage<Result<AttributesAndLayout>>> work,
      Consumer<Result<AttributesAndLayout>> reply,
      long requestedNanos) {}

  private final Host host;
  private final Map<FileId, Entity> entities = new HashMap<>();

  public SimFileEntities(Host host) {
    this.host = host;
  }

  public void tell(FileId file, FileCommand command) {
    Entity entity = entities.computeIfAbsent(file, Entity::new);
    switch (command) {
      case FileCommand.Truncate c ->
          entity.add(
              t -> t.begin(c), result -> c.replyTo().tell(TruncateCoordinator.clientReply(result)));
      case FileCommand.FinishCut c -> entity.add(TruncateCoordinator::finish, c.replyTo()::tell);
      case FileCommand.MoveFrom c ->
          entity.addSerialized(
              t -> new SimMigrationDriver(t).migrateFrom(c.osd(), host.stores()), c.replyTo());
      case FileCommand.Moved c ->
          entity.addSerialized(t -> new SimMigrationDriver(t).moved(c.from()), c.replyTo());
      default -> throw new AssertionError("not simulated: " + command);
    }
  }

  private final class Entity {
    private final TruncateCoordinator truncateProtocol;
    private final Deque<Step> waiting = new ArrayDeque<>();
    private boolean isBusy;
    private boolean isRetryScheduled;

    Entity(FileId file) {
      truncateProtocol = new TruncateCoordinator(file, SimFileEntities.this, TIMEOUT);
    }

    void add(
        Function<TruncateCoordinator, CompletionStage<Result<AttributesAndLayout>>> work,
        Consumer<Result<AttributesAndLayout>> reply) {
      waiting.add(new Step(work, reply, host.nanos()));
      next();
    }

    /** Queues work that must not overlap a truncate. */
    <T> void addSerialized(
        Function<TruncateCoordinator, CompletionStage<Result<T>>> work,
        ActorRef<Result<T>> replyTo) {
      add(
          t ->
              work.apply(t)
                  .thenApply(
                      result -> {
                        replyTo.tell(result);
                        return Result.failed(Errno.EAGAIN, "not a truncate");
                      }),
          ignored -> {});
    }

    private void next() {
      while (!isBusy && !waiting.isEmpty()) {
        Step step = waiting.remove();
        if (host.nanos() - step.requestedNanos() > TIMEOUT.toNanos()) {
          step.reply().accept(Result.failed(Errno.EAGAIN, "the file is busy"));
        } else {
          isBusy = true;
          var unused =
              step.work()
                  .apply(truncateProtocol)
                  .exceptionally(e -> Result.failed(Errno.EIO, e.toString()))
                  .thenAccept(result -> host.after(Duration.ZERO, () -> done(step, result)));
        }
      }
    }

    private void done(Step step, Result<AttributesAndLayout> result) {
      isBusy = false;
      step.reply().accept(result);
      if (result instanceof Result.Ok<AttributesAndLayout>(AttributesAndLayout d)
          && d.truncatePending()
          && !isRetryScheduled) {
        isRetryScheduled = true;
        host.after(
            TRUNCATE_RETRY_DELAY,
            () -> {
              isRetryScheduled = false;
              add(TruncateCoordinator::finishInBackground, ignored -> {});
            });
      }
      next();
    }
  }

  @Override
  public <R> CompletionStage<R> askVolume(
      PartitionId partition, Function<ActorRef<R>, VolumeCommand> command, Duration limit) {
    return ask(limit, r -> host.tellVolume((VolumeCommand.Asked) command.apply(r)));
  }

  @Override
  public <R> CompletionStage<R> askReplica(
      OsdId osd, FileId file, Function<ActorRef<R>, ReplicaCommand> command, Duration limit) {
    return ask(limit, r -> host.tellReplica(osd, file, command.apply(r)));
  }

  private <R> CompletionStage<R> ask(Duration limit, Consumer<ActorRef<R>> send) {
    CompletableFuture<R> answer = new CompletableFuture<>();
    host.after(
        limit,
        () -> {
          if (!answer.isDone()) {
            answer.completeExceptionally(new TimeoutException());
          }
        });
    send.accept(host.replyTo(answer::complete));
    return answer;
  }
}
