package io.troupe.osd.replica;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.osd.store.FileDataHandle;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.osd.store.ReplicaCommit;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.internal.ActorContextImpl;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.persistence.typed.SnapshotAdapter;
import org.apache.pekko.persistence.typed.state.RecoveryCompleted;
import org.apache.pekko.persistence.typed.state.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.state.javadsl.DurableStateBehavior;
import org.apache.pekko.persistence.typed.state.javadsl.Effect;
import org.apache.pekko.persistence.typed.state.javadsl.SignalHandler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The persistent entity of one file on one object store. It recovers its {@link ReplicaState}
 * through the persistence plugin, and persists the next state for each sync, truncate, delete or
 * migration step that {@link ReplicaCommandHandler} prepares. {@link ReplicaStateMapping} stores
 * the states as index records, in batches that many replicas share. Runs on the disk dispatcher.
 */
public final class ReplicaEntity extends DurableStateBehavior<ReplicaCommand, ReplicaState> {

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaEntity.class);

  static final String NOT_MASTER_MESSAGE = "this OSD is not the replica set's master";

  /** Further requests that arrive during the recovery are refused. */
  private static final int MAX_EARLY_COMMANDS = 4096;

  /** Tells the entity to sync what it holds and stop. */
  public record Stop() implements ReplicaCommand.Local {}

  /**
   * Stops the entity through its shard, which buffers new messages for the next entity. A direct
   * stop would leave them unanswered.
   */
  public record Passivate() implements ReplicaCommand.Local {}

  /** Starts the entity, which then resumes the unfinished work of its predecessor. */
  public record Wake() implements ReplicaCommand.Local {}

  /**
   * The identity of a replica and its migration client.
   *
   * @param osd the OSD or set that the replica belongs to
   * @param servedSince the {@link System#nanoTime} at which this node began to serve that OSD or
   *     set, or reopened the file after it lost writes
   */
  public record MigrationContext(
      OsdId osd, FileId file, MigrationClient migrationClient, long servedSince) {
    /**
     * Restarts the replay grace period after a failed commit, because clients then replay as after
     * a restart.
     */
    MigrationContext opened(FileDataHandle objects, long now) {
      return objects.hasLostWrites() ? new MigrationContext(osd, file, migrationClient, now) : this;
    }
  }

  /** The actor's context and timers, and the arguments of {@link #create}. */
  record Environment(
      ActorContext<ReplicaCommand> context,
      TimerScheduler<ReplicaCommand> timers,
      ObjectStoreWithLeadership store,
      Executor disk,
      Consumer<ActorRef<ReplicaCommand>> passivate,
      Optional<MigrationContext> migrationContext) {}

  private final FileId file;
  private final Environment environment;
  private final Queue<ReplicaCommand> earlyCommands = new ArrayDeque<>();

  /** Null until the state is recovered. */
  private @Nullable ReplicaCommandHandler handler;

  /** Why the state could not be recovered. */
  private Result.@Nullable Failed<?> unreadable;

  /** The commit that is prepared or being persisted. */
  private @Nullable ReplicaCommit commit;

  private boolean isPersisting;

  /** The stored state, if Pekko holds a newer one whose commit has failed. */
  private Optional<ReplicaState> rolledBack = Optional.empty();

  private ReplicaEntity(FileId file, Environment environment) {
    super(ReplicaStateMapping.persistenceId(environment.store().files().osd(), file));
    this.file = file;
    this.environment = environment;
  }

  /**
   * Creates the entity of one file on this OSD.
   *
   * @param disk threads for reads
   * @param passivate passivates an entity whose state is unreliable: sends it {@link Stop}, and
   *     routes later messages to its successor
   * @param migrationContext empty if the file cannot migrate
   */
  public static Behavior<ReplicaCommand> create(
      ObjectStoreWithLeadership store,
      FileId file,
      Executor disk,
      Consumer<ActorRef<ReplicaCommand>> passivate,
      Optional<MigrationContext> migrationContext) {
    return Behaviors.setup(
        context -> {
          try {
            store.files().reserve(file);
          } catch (ObjectStoreException e) {
            LOG.debug("replica={} event=open-failed", file, e);
            return refusing(e.errno(), e.detail(), passivate);
          }
          presetLogger(context);
          return Behaviors.withTimers(
              timers -> {
                ReplicaEntity entity =
                    new ReplicaEntity(
                        file,
                        new Environment(context, timers, store, disk, passivate, migrationContext));
                return Behaviors.intercept(() -> entity.new StashBypass(), entity);
              });
        });
  }

  /**
   * Pekko's persistence always uses the context's logger, and the public way to name that logger
   * first walks the stack, which is a sixth of an entity's start.
   */
  private static void presetLogger(ActorContext<ReplicaCommand> context) {
    if (context instanceof ActorContextImpl<ReplicaCommand> impl) {
      impl.org$apache$pekko$actor$typed$internal$ActorContextImpl$$_logging_$eq(
          ActorContextImpl.LoggingContext$.MODULE$.apply(
              LOG, scala.collection.immutable.Set$.MODULE$.empty(), impl));
    }
  }

  @Override
  public ReplicaState emptyState() {
    return ReplicaState.EMPTY;
  }

  @Override
  public SnapshotAdapter<ReplicaState> snapshotAdapter() {
    return new SnapshotAdapter<>() {
      @Override
      public Object toJournal(ReplicaState state) {
        return new ReplicaStateMapping.Update(state, Objects.requireNonNull(commit));
      }

      @Override
      public ReplicaState fromJournal(Object stored) {
        if (stored instanceof Result.Failed<?> failed) {
          unreadable = failed;
          return emptyState();
        }
        return (ReplicaState) stored;
      }
    };
  }

  @Override
  public SignalHandler<ReplicaState> signalHandler() {
    return newSignalHandlerBuilder()
        .onSignal(RecoveryCompleted.class, (state, signal) -> recovered(state))
        .build();
  }

  private void recovered(ReplicaState state) {
    if (unreadable != null) {
      ActorRef<ReplicaCommand> self = environment.context().getSelf();
      earlyCommands.forEach(self::tell);
      earlyCommands.clear();
      environment.passivate().accept(self);
      return;
    }
    FileDataHandle objects =
        environment.store().files().open(file, state.records(), prepared -> commit = prepared);
    ReplicaCommandHandler started =
        new ReplicaCommandHandler(environment, objects, () -> commit != null);
    handler = started;
    started.core().begin();
    while (!earlyCommands.isEmpty()) {
      started.receive(earlyCommands.remove());
    }
    wakeIfNeeded(started);
  }

  @Override
  public CommandHandler<ReplicaCommand, ReplicaState> commandHandler() {
    return this::onCommand;
  }

  private Effect<ReplicaState> onCommand(ReplicaState state, ReplicaCommand command) {
    if (unreadable != null) {
      refuse(command, unreadable.errno(), unreadable.detail());
      return command instanceof Stop ? Effect().stop() : Effect().none();
    }
    ReplicaCommandHandler running = Objects.requireNonNull(handler);
    running.receive(command);
    ReplicaCommit prepared = commit;
    if (prepared == null) {
      return running.isFinished() ? Effect().stop() : Effect().none();
    }
    ReplicaState stored = rolledBack.orElse(state);
    isPersisting = true;
    return Effect()
        .persist(stored.after(prepared))
        .thenRun(() -> persisted(running, prepared, stored));
  }

  private void persisted(ReplicaCommandHandler running, ReplicaCommit ended, ReplicaState before) {
    ended.cancel(); // never acknowledge a commit that the plugin has not submitted
    Optional<Throwable> failure = ended.outcome().resultNow();
    rolledBack = failure.map(_ -> before);
    isPersisting = false;
    commit = null;
    running.core().commitDone(failure.orElse(null));
    wakeIfNeeded(running);
  }

  /** Only the command handler can persist or stop, so a callback sends it a command. */
  private void wakeIfNeeded(ReplicaCommandHandler running) {
    if (commit != null || running.isFinished()) {
      environment.context().getSelf().tell(new Wake());
    }
  }

  /** Also called if the entity fails with an exception. */
  private void stopped() {
    if (commit != null) {
      commit.cancel();
    }
    if (handler == null) {
      environment.store().files().cancelReservation(file);
    } else {
      handler.core().onStopped();
    }
    earlyCommands.forEach(command -> refuse(command, Errno.EBUSY, "the replica was stopped"));
  }

  /**
   * Keeps commands out of Pekko's stash, where reads and writes would wait for each sync. The
   * scheduler decides what may run during a commit, and never starts a second one.
   */
  private final class StashBypass extends BehaviorInterceptor<ReplicaCommand, ReplicaCommand> {
    StashBypass() {
      super(ReplicaCommand.class);
    }

    @Override
    public Behavior<ReplicaCommand> aroundReceive(
        TypedActorContext<ReplicaCommand> context,
        ReplicaCommand command,
        ReceiveTarget<ReplicaCommand> entity) {
      if (isPersisting) {
        Objects.requireNonNull(handler).receive(command);
      } else if (commit != null) {
        // A callback has prepared this commit. It starts first, because a write may block.
        Behavior<ReplicaCommand> persisting = entity.apply(context, new Wake());
        Objects.requireNonNull(handler).receive(command);
        return persisting;
      } else if (handler != null || unreadable != null) {
        return entity.apply(context, command);
      } else if (earlyCommands.size() < MAX_EARLY_COMMANDS
          || command instanceof Stop
          || command instanceof Passivate) {
        earlyCommands.add(command);
      } else {
        refuse(command, Errno.EBUSY, "too many requests wait for this file");
      }
      return Behaviors.same();
    }

    /** The signal handler would miss a stop before the recovery has started. */
    @Override
    public Behavior<ReplicaCommand> aroundSignal(
        TypedActorContext<ReplicaCommand> context,
        Signal signal,
        SignalTarget<ReplicaCommand> entity) {
      if (signal instanceof PostStop) {
        stopped();
      }
      return entity.apply(context, signal);
    }
  }

  /** Creates an entity that refuses all requests and passivates, so that the next tries again. */
  public static Behavior<ReplicaCommand> refusing(
      Errno why, String detail, Consumer<ActorRef<ReplicaCommand>> passivate) {
    return Behaviors.setup(
        context -> {
          passivate.accept(context.getSelf());
          return Behaviors.receiveMessage(
              command -> {
                if (command instanceof Stop) {
                  return Behaviors.stopped();
                }
                refuse(command, why, detail);
                return Behaviors.same();
              });
        });
  }

  /** Fails a command, if it expects a reply. */
  public static void refuse(ReplicaCommand command, Errno why, String detail) {
    if (command instanceof SmallIoBatchRequest b) {
      refuse(b.carrier(), why, detail);
      return;
    }
    if (command instanceof ObjectRequestWithPayload t) {
      t.responder().failed(why, detail);
      return;
    }
    Errno errno = why == Errno.EREMCHG ? Errno.EBUSY : why; // all releases understand EBUSY
    switch (command) {
      case ReplicaCommand.Sync s -> s.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.Truncate t -> t.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.RuleOutTruncate r -> r.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.Delete d -> d.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.DeleteFiles d -> d.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.Describe d -> d.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.FindExtents f -> f.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.Move m -> m.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.Receive r -> r.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.Keep k -> k.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.SyncOf s -> s.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.Discard d -> d.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.CopyRange c -> c.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.GetSyncedEnd g -> g.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.CheckCopy c -> c.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.Snapshots s -> s.request().refuse(errno, detail);
      case ReplicaCommand.TrimVersions t -> t.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.GetStripeHealth g -> g.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.Fence f -> f.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.GetFreeSpace g -> g.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.GetShardSpace g -> g.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.Coding c -> c.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.FindSnapshotExtents f -> f.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.ListVolumes l -> l.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.Free f -> {}
      case ReplicaCommand.Local other -> {}
    }
  }
}
