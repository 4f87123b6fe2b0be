package io.troupe.mrc.file;

import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.FileLocationUpdateAck;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.lsm.pekko.Fenced;
import io.troupe.mrc.namespace.PersistenceIds;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import io.troupe.sharding.PlacementEvaluator;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.SnapshotAdapter;
import org.apache.pekko.persistence.typed.state.RecoveryCompleted;
import org.apache.pekko.persistence.typed.state.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.state.javadsl.DurableStateBehavior;
import org.apache.pekko.persistence.typed.state.javadsl.Effect;
import org.apache.pekko.persistence.typed.state.javadsl.SignalHandler;

/**
 * The File entity. Opens and truncates run one after the other, in the order in which they came, so
 * that an open sees either all of a truncate or nothing of it.
 */
public final class FileEntity {
  /** Opens and truncates that may wait. */
  private static final int MAX_WAITING = 1_024;

  /** The number of operation ids kept to deduplicate retried opens. */
  private static final int MAX_COUNTED = 1_000;

  /** The delay before a failed OSD truncate is retried, for as long as the entity lives. */
  private static final Duration TRUNCATE_RETRY_DELAY = Duration.ofSeconds(1);

  /** Tells the entity to stop. */
  public record Stop() implements FileCommand.Local {}

  private record SessionGone(ActorRef<SessionEvent> session) implements FileCommand.Local {}

  /**
   * A step has completed. A failed open is no longer counted.
   *
   * @param truncateResult the result, if it also answers all requests that wait for a pending
   *     truncate
   */
  private record StepDone(
      Optional<FileCommand.Open> failedOpen,
      boolean isTruncatePending,
      Optional<Result<AttributesAndLayout>> truncateResult)
      implements FileCommand.Local {}

  /** Retries a pending truncate, since no client may ask for it. */
  private record RetryTruncate() implements FileCommand.Local {}

  private record Released(Result<Done> result) implements FileCommand.Local {}

  /** The inode records the new location. Carries the reply for the source OSD. */
  private record Relocated(
      Result<FileLocationUpdateAck> result, ActorRef<Result<FileLocationUpdateAck>> replyTo)
      implements FileCommand.Local {}

  private FileEntity() {}

  /**
   * Creates the entity of one file on this node.
   *
   * @param masterEpoch the epoch of the local Volume, or NONE while it is not serving. The
   *     in-memory state is valid for one epoch only
   */
  public static Behavior<FileCommand> create(
      FileId file, Entities entities, Duration timeout, Supplier<MasterEpoch> masterEpoch) {
    return Behaviors.setup(
        context -> {
          TruncateCoordinator truncateProtocol = new TruncateCoordinator(file, entities, timeout);
          FileMigrationDriver fileMigrationDriver =
              new FileMigrationDriver(
                  truncateProtocol,
                  ClusterViewCache.get(context.getSystem()),
                  PlacementEvaluator.get(context.getSystem()),
                  (replicas, width) ->
                      entities.<Result<Done>>ask(
                          r -> new DirServiceCommand.MakeSets(file.volume(), replicas, width, r),
                          timeout.dividedBy(2)));
          return new FileBehavior(
              context, file, truncateProtocol, fileMigrationDriver, masterEpoch);
        });
  }

  private static final class FileBehavior
      extends DurableStateBehavior<FileCommand, PersistedFileOpenState> {
    private final ActorContext<FileCommand> context;
    private final FileId file;
    private final TruncateCoordinator truncateProtocol;
    private final FileMigrationDriver fileMigrationDriver;
    private final FileOpenCounts table = new FileOpenCounts();
    private final Deque<Step> waiting = new ArrayDeque<>();
    private boolean busy;
    private boolean unlinked;
    private boolean stopping;
    private final Supplier<MasterEpoch> masterEpoch;
    private final MasterEpoch startEpoch;

    private final SequencedSet<OperationId> counted = new LinkedHashSet<>();
    private final Duration timeout;
    private boolean isRetryScheduled;

    /**
     * A request that involves the Volume or the OSDs.
     *
     * @param opener the open to count on success, if any
     * @param counted whether that open was counted on arrival
     * @param finishesTruncate whether the step only completes a pending truncate
     * @param requestedNanos arrival time, from {@link System#nanoTime}
     */
    private record Step(
        Optional<FileCommand.Open> opener,
        boolean counted,
        boolean finishesTruncate,
        Supplier<CompletionStage<Result<AttributesAndLayout>>> work,
        Consumer<Result<AttributesAndLayout>> reply,
        long requestedNanos) {
      Step(
          boolean finishesTruncate,
          Supplier<CompletionStage<Result<AttributesAndLayout>>> work,
          Consumer<Result<AttributesAndLayout>> reply) {
        this(Optional.empty(), false, finishesTruncate, work, reply, System.nanoTime());
      }
    }

    FileBehavior(
        ActorContext<FileCommand> context,
        FileId file,
        TruncateCoordinator truncateProtocol,
        FileMigrationDriver fileMigrationDriver,
        Supplier<MasterEpoch> masterEpoch) {
      super(PersistenceId.ofUniqueId(PersistenceIds.ofFile(file)));
      this.context = context;
      this.file = file;
      this.truncateProtocol = truncateProtocol;
      this.fileMigrationDriver = fileMigrationDriver;
      this.timeout = truncateProtocol.timeout();
      this.masterEpoch = masterEpoch;
      this.startEpoch = masterEpoch.get();
    }

    @Override
    public PersistedFileOpenState emptyState() {
      return PersistedFileOpenState.EMPTY;
    }

    /** Fences the persisted open counts with the epoch under which they were counted. */
    @Override
    public SnapshotAdapter<PersistedFileOpenState> snapshotAdapter() {
      return new SnapshotAdapter<>() {
        @Override
        public Object toJournal(PersistedFileOpenState state) {
          return new Fenced(startEpoch.number(), state);
        }

        @Override
        public PersistedFileOpenState fromJournal(Object stored) {
          return (PersistedFileOpenState) stored;
        }
      };
    }

    @Override
    public SignalHandler<PersistedFileOpenState> signalHandler() {
      return newSignalHandlerBuilder()
          .onSignal(
              RecoveryCompleted.class,
              (state, r) -> {
                table.restore(state);
                table.sessions().forEach(this::watch);
              })
          .build();
    }

    private void watch(ActorRef<SessionEvent> session) {
      context.watchWith(session, new SessionGone(session));
    }

    @Override
    public CommandHandler<FileCommand, PersistedFileOpenState> commandHandler() {
      return newCommandHandlerBuilder()
          .forAnyState()
          .onCommand(command -> !isMaster(), (state, command) -> refuse(command))
          .onCommand(FileCommand.Open.class, this::open)
          .onCommand(FileCommand.Reopened.class, this::reopened)
          .onCommand(FileCommand.Close.class, this::close)
          .onCommand(FileCommand.Truncate.class, (state, t) -> truncate(t))
          .onCommand(
              FileCommand.FinishCut.class,
              (state, f) -> step(new Step(true, truncateProtocol::finish, f.replyTo()::tell)))
          .onCommand(RetryTruncate.class, (state, c) -> retryTruncate())
          .onCommand(
              FileCommand.SetReplicas.class,
              (state, r) ->
                  runSerialized(() -> fileMigrationDriver.migrateTo(r.copies()), r.replyTo()::tell))
          .onCommand(
              FileCommand.MoveFrom.class,
              (state, m) ->
                  runSerialized(() -> fileMigrationDriver.migrateFrom(m.osd()), m.replyTo()::tell))
          .onCommand(
              FileCommand.Moved.class,
              (state, m) ->
                  runSerialized(
                      () -> fileMigrationDriver.moved(m.from()),
                      result -> context.getSelf().tell(new Relocated(result, m.replyTo()))))
          .onCommand(Relocated.class, (state, r) -> relocated(r))
          .onCommand(FileCommand.Unlinked.class, (state, u) -> unlinked(state))
          .onCommand(SessionGone.class, (state, g) -> sessionGone(state, g.session()))
          .onCommand(StepDone.class, this::stepDone)
          .onCommand(Released.class, this::released)
          .onCommand(Stop.class, (state, s) -> stop(state))
          .build();
    }

    private boolean isMaster() {
      return !startEpoch.equals(MasterEpoch.NONE) && startEpoch.equals(masterEpoch.get());
    }

    private Effect<PersistedFileOpenState> refuse(FileCommand command) {
      if (command instanceof FileCommand.Asked request) {
        request.refuse(Errno.EAGAIN, "this node is not the master of file " + file);
      }
      return Effect().stop();
    }

    private Effect<PersistedFileOpenState> open(
        PersistedFileOpenState state, FileCommand.Open open) {
      // Count the open before it succeeds, so that a concurrent unlink cannot delete the file.
      boolean counted = !isFull() && countOpen(open);
      return step(
          new Step(
              Optional.of(open),
              counted,
              false,
              truncateProtocol::describe,
              open.replyTo()::tell,
              System.nanoTime()));
    }

    private Effect<PersistedFileOpenState> truncate(FileCommand.Truncate t) {
      return step(
          new Step(
              false,
              () -> truncateProtocol.begin(t),
              result -> t.replyTo().tell(TruncateCoordinator.clientReply(result))));
    }

    /** Counts an open once for all its attempts, and returns whether this call counted it. */
    private boolean countOpen(FileCommand.Open open) {
      boolean counts = open.operation().map(this::isFirst).orElse(true);
      if (counts && table.open(open.session())) {
        watch(open.session());
      }
      return counts;
    }

    private boolean isFirst(OperationId id) {
      if (counted.size() >= MAX_COUNTED) {
        counted.removeFirst();
      }
      return counted.add(id);
    }

    private boolean isFull() {
      return waiting.size() >= MAX_WAITING;
    }

    private Effect<PersistedFileOpenState> reopened(
        PersistedFileOpenState state, FileCommand.Reopened reopened) {
      if (table.atLeast(reopened.session(), reopened.opens())) {
        watch(reopened.session());
      }
      reopened.replyTo().tell(Result.ok(Done.DONE));
      return holdersChanged(state);
    }

    private Effect<PersistedFileOpenState> step(Step step) {
      if (isFull()) {
        step.reply().accept(Result.failed(Errno.EAGAIN, "too many requests wait for file " + file));
      } else {
        waiting.add(step);
        nextStep();
      }
      return Effect().none();
    }

    /** Queues work that must not overlap a truncate. The requester retries if it gets no reply. */
    private <T> Effect<PersistedFileOpenState> runSerialized(
        Supplier<CompletionStage<Result<T>>> work, Consumer<Result<T>> answer) {
      return step(
          new Step(
              false,
              () ->
                  work.get()
                      .thenApply(
                          result -> {
                            answer.accept(result);
                            return Result.failed(
                                Errno.EAGAIN, "this operation does not open the file");
                          }),
              _ -> {}));
    }

    /**
     * Tells the source OSD whether the file is open, since earlier openers still contact that OSD.
     */
    private Effect<PersistedFileOpenState> relocated(Relocated r) {
      r.replyTo()
          .tell(r.result().map(ack -> new FileLocationUpdateAck(ack.isOpen() || !table.isEmpty())));
      return Effect().none();
    }

    private void nextStep() {
      Step step = busy ? null : waiting.poll();
      while (step != null && isTooOld(step)) {
        step.reply().accept(Result.failed(Errno.EAGAIN, "file " + file + " is busy"));
        Step old = step;
        step.opener().filter(o -> old.counted()).ifPresent(this::undoOpen);
        step = waiting.poll();
      }
      if (step == null) {
        return;
      }
      Step next = step;
      // The earlier attempt that counted this open may have failed since.
      Optional<FileCommand.Open> opener =
          next.opener().filter(open -> next.counted() || countOpen(open));
      busy = true;
      ActorRef<FileCommand> self = context.getSelf();
      next.work()
          .get()
          .whenComplete(
              (outcome, failure) -> {
                Result<AttributesAndLayout> result =
                    failure == null
                        ? outcome
                        : Result.failed(Errno.EIO, "file " + file + ": " + failure);
                boolean failed = result instanceof Result.Failed<AttributesAndLayout>;
                boolean isTruncatePending =
                    result instanceof Result.Ok<AttributesAndLayout>(AttributesAndLayout d)
                        && d.truncatePending();
                boolean hasTruncateResult =
                    next.finishesTruncate() || (!failed && !isTruncatePending);
                self.tell(
                    new StepDone(
                        failed ? opener : Optional.empty(),
                        isTruncatePending,
                        hasTruncateResult ? Optional.of(result) : Optional.empty()));
                // Reply last, so that the client's next request cannot receive this step's result.
                next.reply().accept(result);
              });
    }

    /** Whether the requester has already retried or failed, so that the step must not run. */
    private boolean isTooOld(Step step) {
      return System.nanoTime() - step.requestedNanos() > timeout.toNanos();
    }

    private void undoOpen(FileCommand.Open open) {
      closed(open.session());
      open.operation().ifPresent(counted::remove);
    }

    private Effect<PersistedFileOpenState> retryTruncate() {
      isRetryScheduled = false;
      return stopping
          ? Effect().none()
          : step(new Step(false, truncateProtocol::finishInBackground, _ -> {}));
    }

    private Effect<PersistedFileOpenState> stepDone(PersistedFileOpenState state, StepDone done) {
      busy = false;
      if (done.isTruncatePending() && !isRetryScheduled) {
        isRetryScheduled = true;
        context.scheduleOnce(TRUNCATE_RETRY_DELAY, context.getSelf(), new RetryTruncate());
      }
      done.failedOpen().ifPresent(this::undoOpen);
      done.truncateResult().ifPresent(this::replyToTruncateWaiters);
      nextStep();
      return stopping && !busy ? stop(state) : holdersChanged(state);
    }

    /**
     * Answers all waiters together. Otherwise each would wait for the same OSDs in turn, and delay
     * the truncates behind it.
     */
    private void replyToTruncateWaiters(Result<AttributesAndLayout> truncateResult) {
      waiting.removeIf(
          step -> {
            if (step.finishesTruncate()) {
              step.reply().accept(truncateResult);
            }
            return step.finishesTruncate();
          });
    }

    private Effect<PersistedFileOpenState> close(
        PersistedFileOpenState state, FileCommand.Close close) {
      closed(close.session());
      close.replyTo().tell(Result.ok(Done.DONE));
      return holdersChanged(state);
    }

    private void closed(ActorRef<SessionEvent> session) {
      if (table.close(session)) {
        context.unwatch(session);
      }
    }

    private Effect<PersistedFileOpenState> sessionGone(
        PersistedFileOpenState state, ActorRef<SessionEvent> session) {
      table.forget(session);
      return holdersChanged(state);
    }

    private Effect<PersistedFileOpenState> unlinked(PersistedFileOpenState state) {
      unlinked = true;
      return holdersChanged(state);
    }

    /** Persists the open counts of an unlinked file, or releases the file if it is not open. */
    private Effect<PersistedFileOpenState> holdersChanged(PersistedFileOpenState state) {
      if (!unlinked) {
        return Effect().none();
      }
      if (!table.isEmpty()) {
        // The Volume repeats its notification for unlinked files.
        PersistedFileOpenState now = table.snapshot();
        return now.equals(state) ? Effect().none() : Effect().persist(now);
      }
      release();
      return Effect().none();
    }

    private void release() {
      context.pipeToSelf(
          truncateProtocol.<Done>askVolume(r -> new VolumeCommand.ReleaseOrphan(file.inode(), r)),
          (result, failure) ->
              new Released(
                  failure == null ? result : Result.failed(Errno.EIO, failure.toString())));
    }

    /**
     * Handles the reply to a release. After a failure the Volume keeps the orphan and triggers a
     * retry.
     */
    private Effect<PersistedFileOpenState> released(
        PersistedFileOpenState state, Released released) {
      if (released.result() instanceof Result.Failed<Done> f && f.errno() == Errno.EAGAIN) {
        return Effect().none(); // The Volume does not know all opens yet.
      }
      if (released.result() instanceof Result.Failed<Done>(Errno errno, String detail)) {
        context.getLog().warn("file={} event=release-failed errno={} {}", file, errno, detail);
        return Effect().none();
      }
      return stop(state);
    }

    /** Stops after the queued requests are answered, which is bounded by each step's timeout. */
    private Effect<PersistedFileOpenState> stop(PersistedFileOpenState state) {
      stopping = true;
      if (busy) {
        return Effect().none();
      }
      PersistedFileOpenState now = table.snapshot();
      return now.equals(state) ? Effect().stop() : Effect().persist(now).thenStop();
    }
  }
}
