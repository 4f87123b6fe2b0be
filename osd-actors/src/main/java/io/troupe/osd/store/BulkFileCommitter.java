package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes or trims many unopened files without starting their entities, which would cost several
 * times as much as the change. Large or migrating files need more than one commit, and are finished
 * by an entity.
 */
record BulkFileCommitter(ObjectStore store) {
  private static final Logger LOG = LoggerFactory.getLogger(BulkFileCommitter.class);

  /** Starts a commit that removes data of a file. */
  interface Removal {
    CompletionStage<Void> begin(FileId file, FileDataHandle objects) throws ObjectStoreException;
  }

  /**
   * Starts the commits. Blocks while it reads the files' records.
   *
   * @return the files that are done
   */
  CompletionStage<List<FileId>> commitAll(List<FileId> files, Removal removal) {
    CompletionStage<List<FileId>> done = CompletableFuture.completedFuture(new ArrayList<>());
    for (FileId file : files) {
      done =
          done.thenCombine(
              commit(file, removal),
              (before, isDone) -> {
                if (isDone) {
                  before.add(file);
                }
                return before;
              });
    }
    return done;
  }

  private CompletionStage<Boolean> commit(FileId file, Removal removal) {
    Optional<FileDataHandle> opened = Optional.empty();
    try {
      opened = store.openExclusively(file);
      if (opened.isPresent() && opened.get().migrationState() instanceof MigrationState.Local) {
        FileDataHandle objects = opened.get();
        CompletionStage<Void> commit = removal.begin(file, objects);
        opened = Optional.empty();
        // In the background, because freeing the blocks may wait for the disk.
        return commit.handleAsync((done, failure) -> finish(objects, failure), store.background());
      }
    } catch (ObjectStoreException e) { // the file's entity will report the error
      LOG.debug("file={} event=not-deleted cause={}", file, e.getMessage());
    } finally {
      opened.ifPresent(FileDataHandle::release);
    }
    return CompletableFuture.completedFuture(false);
  }

  /** A failed commit loses nothing here, because nothing was written. */
  private static boolean finish(FileDataHandle objects, @Nullable Throwable failure) {
    try {
      if (failure == null) {
        objects.committed();
      } else if (ObjectStoreException.isRefusal(failure)) {
        objects.notCommitted();
      } else {
        objects.outcomeUnknown();
      }
      return failure == null && !objects.needsPurge() && !objects.mustRepeat();
    } finally {
      objects.release();
    }
  }
}
