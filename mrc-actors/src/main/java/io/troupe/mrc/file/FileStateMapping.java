package io.troupe.mrc.file;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.lsm.Store;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.lsm.pekko.StateMapping;
import io.troupe.mrc.namespace.FileMigrationRecords;
import io.troupe.mrc.namespace.MetadataKeyValueReader;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.PersistenceIds;
import io.troupe.mrc.read.LsmMetadataReader;
import io.troupe.sharding.Entities;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Maps the persistence ids of Files onto their partitions' records: the inode, and the {@link
 * FileMigrationRecords}. So the batch that creates a file stores its initial state, and files of
 * older releases have one. A write joins the Volume's next batch, and shares its sync, its fencing
 * and its replication.
 */
public record FileStateMapping(Store store, Supplier<Entities> entities, Duration timeout)
    implements StateMapping {
  /** Has the Volume store a file's migration, or remove it if the goal is empty. */
  public record StoreMigration(long inode, OptionalInt goal, ActorRef<Result<Done>> replyTo)
      implements VolumeCommand.Local {}

  /**
   * A change on its way from a step through the entity and the plugin.
   *
   * @param outcome receives the commit's result, which Pekko does not pass on
   */
  record Write<R>(FileStateChange<R> change, CompletableFuture<Result<R>> outcome)
      implements FileCommand.Local {}

  /** Makes an actor system's durable state plugin use this mapping. */
  public static void install(ActorSystem<?> system, Supplier<Entities> entities, Duration timeout) {
    LsmStores stores = LsmStores.get(system);
    stores.mapStates("File", new FileStateMapping(stores.store(), entities, timeout));
  }

  /** Only {@link PersistedFileOpenState} was stored under the id itself. */
  @Override
  public boolean hasOwnRecord() {
    return false;
  }

  @Override
  public Optional<Object> read(String id, Optional<Object> own) {
    FileId file = PersistenceIds.fileOf(id);
    MetadataKeyValueReader records = LsmMetadataReader.withoutLockCache(store, file.partition());
    NamespaceReader namespace = new NamespaceReader(file.partition(), records);
    FileState rest =
        FileState.ABSENT.withMigration(
            FileMigrationRecords.find(file.partition(), records, file.inode()));
    FileState state = namespace.describeStored(file.inode()).map(rest::withInode).orElse(rest);
    return state.equals(FileState.ABSENT) ? Optional.empty() : Optional.of(state);
  }

  @Override
  public Optional<CompletionStage<Void>> write(String id, Object written) {
    return Optional.of(
        written instanceof Write<?> write
            ? commit(PersistenceIds.fileOf(id), write)
            : CompletableFuture.failedFuture(
                new IllegalArgumentException("only its entity can change the state of " + id)));
  }

  private <R> CompletionStage<Void> commit(FileId file, Write<R> write) {
    return entities
        .get()
        .<Result<R>>askHere(
            file.partition(), r -> write.change().toCommand(file.inode(), r), timeout)
        .exceptionally(e -> TruncateCoordinator.unanswered(file))
        .thenAccept(
            result -> {
              write.outcome().complete(result);
              result.orThrow();
            });
  }
}
