package io.troupe.mrc.file;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.time.Backoff;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.FileLocationUpdateAck;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The logic of a {@link FileEntity}, without the actor. The steps of truncates, growth and
 * migrations run one after the other, in the order of their requests, and unfinished ones are
 * repeated without a request. Lock updates do not wait in that queue.
 *
 * <p>Single-threaded. A step continues on other threads, and reports its end in a message.
 */
final class FileCore {
  private static final Logger LOG = LoggerFactory.getLogger(FileCore.class);
  static final int MAX_WAITING = 1_024;
  private static final Backoff RETRY_DELAY = Backoff.ofMillis(1_000, 30_000);

  /** About ten minutes, which outlasts the reboot of an OSD. */
  private static final int MAX_STALLED_STEPS = 24;

  /** The steps of migrations; see {@link FileMigrationDriver}. */
  interface Migrations {
    CompletionStage<Result<ReplicasStatus>> advance(int copies, OptionalInt storedGoal);

    CompletionStage<Result<ReplicasStatus>> migrateFrom(OsdId osd);

    CompletionStage<Result<ReplicasStatus>> rebalance(OsdId from, Optional<OsdId> to, long bytes);

    CompletionStage<Result<FileLocationUpdateAck>> moved(OsdId from);
  }

  /** The messages of a File to itself. */
  private sealed interface Event extends FileCommand.Local {}

  private record StepEnded() implements Event {}

  /** The result of a {@link FileCommand.FinishCut} also answers all others that wait. */
  private record TruncateEnded(Result<AttributesAndLayout> result, boolean wasFinishCut)
      implements Event {}

  private record MigrationAdvanced() implements Event {}

  /** A step that no caller had requested has failed. */
  private record MigrationFailed(int copies, Result.Failed<ReplicasStatus> failure, long nanos)
      implements Event {}

  private enum Retry implements Event {
    TRUNCATE,
    MIGRATION
  }

  private record Queued(FileCommand command, long nanos) {}

  private final FileId file;
  private final FileServices services;
  private final TruncateCoordinator truncates;
  private final Migrations migrations;
  private final LayoutGrower grower;
  private final Deque<Queued> waiting = new ArrayDeque<>();
  private final Set<Retry> scheduled = EnumSet.noneOf(Retry.class);
  private Optional<MultiClientLockArbiter> locks = Optional.empty();

  /** An OSD reports a failure only once, so it is kept for a caller that still polls. */
  private Optional<MigrationFailed> unreported = Optional.empty();

  private int stalledSteps;
  private boolean isBusy;
  private boolean isStopping;

  FileCore(TruncateCoordinator truncates, Migrations migrations, LayoutGrower.Stores stores) {
    this.grower = new LayoutGrower(truncates, stores);
    this.file = truncates.file();
    this.services = truncates.peers();
    this.truncates = truncates;
    this.migrations = migrations;
  }

  void recovered(FileState state) {
    state.pendingTruncate().ifPresent(_ -> schedule(Retry.TRUNCATE));
    state.migration().ifPresent(_ -> schedule(Retry.MIGRATION));
  }

  boolean hasStopped() {
    return isStopping && !isBusy;
  }

  void handle(FileState state, FileCommand command) {
    switch (command) {
      case LockUpdate update -> updateLocks(update);
      case FileEntity.Resume.TRUNCATE -> {
        if (!isBusy) {
          schedule(Retry.TRUNCATE);
        }
      }
      case FileEntity.Resume.MIGRATION -> {
        // A write that timed out may have been committed after the recovery that followed it.
        if (!isBusy && state.migration().isEmpty()) {
          dropGoal();
        }
      }
      case FileEntity.Stop _ -> isStopping = true;
      case Retry retry -> {
        scheduled.remove(retry);
        if (!isStopping && (retry == Retry.TRUNCATE || state.migration().isPresent())) {
          enqueue(retry);
        }
      }
      case TruncateCoordinator.NoticeEnded ended -> ended.resume().run();
      case StepEnded _ -> isBusy = false;
      case TruncateEnded ended -> truncateEnded(ended);
      case MigrationAdvanced _ -> {
        stalledSteps = 0;
        isBusy = false;
      }
      case MigrationFailed failed -> migrationFailed(failed);
      default -> enqueue(command);
    }
    while (!isBusy && !waiting.isEmpty()) {
      Queued next = waiting.remove();
      if (isTooOld(next.nanos())) {
        refuse(next.command(), Errno.EAGAIN, "file " + file + " is busy");
      } else {
        start(state, next.command());
      }
    }
    if (!isBusy && state.migration().isPresent()) {
      schedule(Retry.MIGRATION);
    }
  }

  void updateLocks(LockUpdate update) {
    MultiClientLockArbiter arbiter =
        locks
            .filter(l -> l.publishesTo(update.published()))
            .orElseGet(() -> new MultiClientLockArbiter(file, update.published()));
    arbiter.apply(update);
    locks = update.members().isEmpty() ? Optional.empty() : Optional.of(arbiter);
  }

  private void schedule(Retry retry) {
    if (scheduled.add(retry)) {
      services.tellSelf(RETRY_DELAY.delayAfter(retry == Retry.MIGRATION ? stalledSteps : 0), retry);
    }
  }

  private void enqueue(FileCommand command) {
    if (waiting.size() < MAX_WAITING) {
      waiting.add(new Queued(command, services.nanos()));
    } else {
      refuse(command, Errno.EAGAIN, "too many requests wait for file " + file);
    }
  }

  /** Whether a requester of that time has already retried or failed. */
  private boolean isTooOld(long nanos) {
    return services.nanos() - nanos > truncates.timeout().toNanos();
  }

  static void refuse(FileCommand command, Errno errno, String why) {
    switch (command) {
      case FileCommand.Asked c -> c.refuse(errno, why);
      case FileEntity.GetState c -> c.replyTo().tell(Result.failed(errno, why));
      case FileStateMapping.Write<?> c -> c.outcome().complete(Result.failed(errno, why));
      default -> {}
    }
  }

  private void start(FileState state, FileCommand command) {
    switch (command) {
      case FileCommand.Truncate c ->
          run(
              grower.beforeTruncate(c, state).thenCompose(_ -> truncates.begin(c)),
              r -> new TruncateEnded(r, false),
              r -> c.replyTo().tell(TruncateCoordinator.clientReply(r)));
      case FileCommand.FinishCut c ->
          run(truncates.finish(), r -> new TruncateEnded(r, true), c.replyTo()::tell);
      case Retry.TRUNCATE ->
          run(truncates.finishInBackground(), r -> new TruncateEnded(r, false), _ -> {});
      case FileCommand.SetReplicas c -> {
        unreported
            .filter(f -> f.copies() == c.copies() && !isTooOld(f.nanos()))
            .ifPresentOrElse(
                f -> c.replyTo().tell(f.failure()),
                () ->
                    run(
                        migrations.advance(c.copies(), state.migration()),
                        r -> r instanceof Result.Ok<?> ? new MigrationAdvanced() : new StepEnded(),
                        c.replyTo()::tell));
        unreported = Optional.empty();
      }
      case Retry.MIGRATION -> state.migration().ifPresent(this::continueMigration);
      case FileCommand.Grow c -> run(grower.grow(c, state.migration()), c.replyTo());
      case FileCommand.MoveFrom c -> run(migrations.migrateFrom(c.osd()), c.replyTo());
      case FileCommand.Rebalance c ->
          run(migrations.rebalance(c.from(), c.to(), c.bytes()), c.replyTo());
      case FileCommand.Moved c -> run(migrations.moved(c.from()), c.replyTo());
      // The Volume may have created or deleted the file, or begun a truncate, since the recovery.
      case FileEntity.GetState c ->
          run(truncates.describe().thenApply(r -> r.map(state::withInode)), c.replyTo());
      default -> refuse(command, Errno.EOPNOTSUPP, "only the Volume counts opens");
    }
  }

  private void continueMigration(int copies) {
    run(
        migrations.advance(copies, OptionalInt.of(copies)),
        status ->
            status instanceof Result.Failed<ReplicasStatus> f
                ? new MigrationFailed(copies, f, services.nanos())
                : new MigrationAdvanced(),
        _ -> {});
  }

  private void migrationFailed(MigrationFailed failed) {
    isBusy = false;
    boolean isFinal = !truncates.isTransient(failed.failure());
    boolean hasStalled = ++stalledSteps >= MAX_STALLED_STEPS;
    if (isFinal || hasStalled) {
      LOG.warn("file={} event=migration-failed cause=\"{}\"", file, failed.failure());
    }
    if (isFinal) {
      unreported = Optional.of(failed);
    }
    if (hasStalled) {
      dropGoal();
    }
  }

  private void dropGoal() {
    run(
        services.persist(new FileStateChange.MigrationSet(OptionalInt.empty())),
        _ -> new StepEnded(),
        _ -> {});
  }

  private <T> void run(CompletionStage<Result<T>> step, ActorRef<Result<T>> replyTo) {
    run(step, _ -> new StepEnded(), replyTo::tell);
  }

  private <T> void run(
      CompletionStage<Result<T>> step, Function<Result<T>, Event> end, Consumer<Result<T>> reply) {
    isBusy = true;
    step.exceptionally(failure -> Result.failed(Errno.EIO, "file " + file + ": " + failure))
        .thenAccept(
            result -> {
              services.tellSelf(Duration.ZERO, end.apply(result));
              // Reply last, so that the client's next request cannot receive this step's result.
              reply.accept(result);
            });
  }

  /**
   * Answers together all requests that wait for the truncate. Otherwise each would wait for the
   * same OSDs in turn, and delay the truncates behind it.
   */
  private void truncateEnded(TruncateEnded ended) {
    isBusy = false;
    if (ended.result() instanceof Result.Ok<AttributesAndLayout>(var d) && d.truncatePending()) {
      schedule(Retry.TRUNCATE);
    } else if (ended.wasFinishCut() || ended.result() instanceof Result.Ok<?>) {
      for (Iterator<Queued> i = waiting.iterator(); i.hasNext(); ) {
        if (i.next().command() instanceof FileCommand.FinishCut c) {
          c.replyTo().tell(ended.result());
          i.remove();
        }
      }
    }
  }
}
