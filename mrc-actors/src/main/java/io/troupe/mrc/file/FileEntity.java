package io.troupe.mrc.file;

import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.mrc.namespace.PersistenceIds;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import io.troupe.sharding.PlacementEvaluator;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.BackoffSupervisorStrategy;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.SnapshotAdapter;
import org.apache.pekko.persistence.typed.state.RecoveryCompleted;
import org.apache.pekko.persistence.typed.state.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.state.javadsl.DurableStateBehavior;
import org.apache.pekko.persistence.typed.state.javadsl.Effect;
import org.apache.pekko.persistence.typed.state.javadsl.SignalHandler;

/**
 * The File entity: the actor of a {@link FileCore}. It owns what concerns one file and several
 * parties: the layout, migrations, truncates, and the locks between clients. It persists and
 * recovers its {@link FileState} through the {@link FileStateMapping}. Locks are not persisted,
 * because clients report them again after a failover.
 *
 * <p>The start of a truncate also changes the size, the times and quotas, so the Volume commits it
 * at the File's request. A file that is only created, written, and locked by one client never
 * starts its entity.
 */
public final class FileEntity extends DurableStateBehavior<FileCommand, FileState> {
  /**
   * A refused write is ordinary, for example after the file was deleted, and its step reports it.
   * The entity recovers the stored state, and keeps its queue and its locks.
   */
  private static final BackoffSupervisorStrategy RECOVER_AGAIN =
      SupervisorStrategy.restartWithBackoff(Duration.ofMillis(10), Duration.ofMillis(100), 0)
          .withMaxRestarts(50)
          .withStashCapacity(2 * FileCore.MAX_WAITING)
          .withLoggingEnabled(false);

  /** Asks for the file's state. */
  public record GetState(ActorRef<Result<FileState>> replyTo) implements FileCommand.Local {}

  /** Starts the entity of a file whose records show unfinished work, and keeps it running. */
  public enum Resume implements FileCommand.Local {
    TRUNCATE,
    MIGRATION
  }

  /** Tells the entity to stop once it has answered the queued requests. */
  public record Stop() implements FileCommand.Local {}

  private final FileId file;
  private final FileCore core;
  private final Supplier<MasterEpoch> masterEpoch;
  private final MasterEpoch startEpoch;
  private Optional<FileStateMapping.Write<?>> writing = Optional.empty();
  private int stashedRequests;

  private FileEntity(FileId file, FileCore core, Supplier<MasterEpoch> masterEpoch) {
    super(PersistenceId.ofUniqueId(PersistenceIds.ofFile(file)), RECOVER_AGAIN);
    this.file = file;
    this.core = core;
    this.masterEpoch = masterEpoch;
    this.startEpoch = masterEpoch.get();
  }

  /**
   * Creates the entity of one file on this node.
   *
   * @param masterEpoch the epoch of the local Volume, or NONE while it is not serving. The
   *     recovered state is valid for one epoch only
   */
  public static Behavior<FileCommand> create(
      FileId file, Entities entities, Duration timeout, Supplier<MasterEpoch> masterEpoch) {
    return Behaviors.setup(
        context -> {
          FileServices services =
              new ActorBackedFileServices(context.getSystem(), context.getSelf(), entities);
          TruncateCoordinator truncates = new TruncateCoordinator(file, services, timeout);
          FileMigrationDriver migrations =
              new FileMigrationDriver(
                  truncates,
                  ClusterViewCache.get(context.getSystem()),
                  PlacementEvaluator.get(context.getSystem()),
                  (replicas, width) ->
                      entities.<Result<Done>>ask(
                          r -> new DirServiceCommand.MakeSets(file.volume(), replicas, width, r),
                          timeout.dividedBy(2)));
          var stores =
              new ClusterViewSpanStores(file, migrations.dirViewCache(), migrations.placement());
          FileEntity entity =
              new FileEntity(file, new FileCore(truncates, migrations, stores), masterEpoch);
          return Behaviors.intercept(() -> entity.new StashGuard(), entity);
        });
  }

  @Override
  public FileState emptyState() {
    return FileState.ABSENT;
  }

  @Override
  public SignalHandler<FileState> signalHandler() {
    return newSignalHandlerBuilder()
        .onSignal(RecoveryCompleted.class, (state, _) -> core.recovered(state))
        .build();
  }

  @Override
  public CommandHandler<FileCommand, FileState> commandHandler() {
    return (state, command) -> {
      if (command instanceof FileCommand.Asked) {
        stashedRequests--;
      }
      if (!isMaster()) {
        FileCore.refuse(command, Errno.EAGAIN, "this node is not the master of file " + file);
        return Effect().stop();
      }
      if (command instanceof FileStateMapping.Write<?> write) {
        writing = Optional.of(write);
        return Effect().persist(state.after(write.change()));
      }
      core.handle(state, command);
      return core.hasStopped() ? Effect().stop() : Effect().none();
    };
  }

  /** Gives the plugin the change that led to the state. */
  @Override
  public SnapshotAdapter<FileState> snapshotAdapter() {
    return new SnapshotAdapter<>() {
      @Override
      public Object toJournal(FileState state) {
        return writing.orElseThrow();
      }

      @Override
      public FileState fromJournal(Object stored) {
        return (FileState) stored;
      }
    };
  }

  private boolean isMaster() {
    return !startEpoch.equals(MasterEpoch.NONE) && startEpoch.equals(masterEpoch.get());
  }

  /**
   * Pekko stashes all messages during a recovery or a write, and drops them when its stash is full.
   * Locks must not wait for that, and the end of a step must not be dropped.
   */
  private final class StashGuard extends BehaviorInterceptor<FileCommand, FileCommand> {
    StashGuard() {
      super(FileCommand.class);
    }

    @Override
    public Behavior<FileCommand> aroundReceive(
        TypedActorContext<FileCommand> context,
        FileCommand command,
        ReceiveTarget<FileCommand> target) {
      if (command instanceof LockUpdate update) {
        // The Volume has checked its lease, and locks use no recovered state.
        core.updateLocks(update);
        return Behaviors.same();
      }
      if (command instanceof FileCommand.Asked request) {
        if (stashedRequests >= FileCore.MAX_WAITING) {
          request.refuse(Errno.EAGAIN, "too many requests wait for file " + file);
          return Behaviors.same();
        }
        stashedRequests++;
      }
      return target.apply(context, command);
    }
  }
}
