package io.troupe.osd.replica;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.lsm.pekko.StateMapping;
import io.troupe.osd.store.ObjectStore;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.osd.store.ReplicaCommit;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.persistence.typed.PersistenceId;

/**
 * Maps the persistence id {@code Replica|store|file} onto the file's records in that store's index.
 * The store is an OSD, or a replica set with or without an erasure code.
 *
 * <p>Storage failures are values here. Pekko would stop the entity on an exception, but a replica
 * must answer its requests, and keep its unsynced writes while the disk is full.
 *
 * @param stores finds a store that this node serves
 */
public record ReplicaStateMapping(Function<OsdId, Optional<ObjectStore>> stores)
    implements StateMapping {
  public static final String ENTITY_TYPE = "Replica";

  /** A new state, with the commit that holds its encoded records and the changed block maps. */
  record Update(ReplicaState state, ReplicaCommit commit) {}

  public static PersistenceId persistenceId(OsdId store, FileId file) {
    return PersistenceId.ofUniqueId(ENTITY_TYPE + "|" + store + "|" + file);
  }

  /** Returns a {@link ReplicaState}, or a {@link Result.Failed} if it cannot be read here. */
  @Override
  public Optional<Object> read(String persistenceId, Optional<Object> own) {
    int bar = persistenceId.lastIndexOf('|');
    Optional<ObjectStore> store =
        stores.apply(OsdId.of(persistenceId.substring(ENTITY_TYPE.length() + 1, bar)));
    if (store.isEmpty()) {
      return Optional.of(Result.failed(Errno.EREMCHG, ReplicaEntity.NOT_MASTER_MESSAGE));
    }
    try {
      return Optional.of(
          new ReplicaState(store.get().recordsOf(FileId.of(persistenceId.substring(bar + 1)))));
    } catch (ObjectStoreException e) {
      return Optional.of(Result.failed(e.errno(), e.detail()));
    }
  }

  /** Completes when the commit of an {@link Update} has ended, whatever its outcome. */
  @Override
  public Optional<CompletionStage<Void>> write(String persistenceId, Object update) {
    ReplicaCommit commit = ((Update) update).commit();
    commit.submit();
    return Optional.of(commit.outcome().thenAccept(_ -> {}));
  }

  @Override
  public boolean hasOwnRecord() {
    return false;
  }

  @Override
  public boolean readsInline() {
    return true;
  }
}
