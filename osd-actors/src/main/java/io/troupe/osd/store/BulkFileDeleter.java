package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes many unopened files without starting their entities, which would cost several times as
 * much as the deletion. Large or migrating files need more than one commit, and are finished by an
 * entity.
 *
 * @param background frees the blocks, which may wait for the disk
 */
record BulkFileDeleter(ObjectStore store, Executor background) {
  private static final Logger LOG = LoggerFactory.getLogger(BulkFileDeleter.class);

  /**
   * Starts the deletions. Blocks while it reads the files' records.
   *
   * @return the files that were deleted completely
   */
  CompletionStage<List<FileId>> deleteAll(List<FileId> files) {
    CompletionStage<List<FileId>> deleted = CompletableFuture.completedFuture(new ArrayList<>());
    for (FileId file : files) {
      deleted =
          deleted.thenCombine(
              delete(file),
              (before, isDeleted) -> {
                if (isDeleted) {
                  before.add(file);
                }
                return before;
              });
    }
    return deleted;
  }

  private CompletionStage<Boolean> delete(FileId file) {
    Optional<FileDataHandle> opened = Optional.empty();
    try {
      opened = store.openExclusively(file);
      if (opened.isPresent() && opened.get().migrationState() instanceof MigrationState.Local) {
        FileDataHandle objects = opened.get();
        CompletionStage<Void> commit = objects.delete();
        opened = Optional.empty();
        return commit.handleAsync(
            (done, failure) -> finish(objects, failure == null),
            new CallerRunsFallbackExecutor(background));
      }
    } catch (ObjectStoreException e) {
      // the file's entity will report the error
      LOG.debug("file={} event=not-deleted cause={}", file, e.getMessage());
    } finally {
      opened.ifPresent(FileDataHandle::release);
    }
    return CompletableFuture.completedFuture(false);
  }

  /** A failed commit loses nothing here, because nothing was written. */
  private static boolean finish(FileDataHandle objects, boolean isCommitted) {
    try {
      if (isCommitted) {
        objects.committed();
      } else {
        objects.notCommitted();
      }
      return isCommitted && !objects.needsPurge();
    } finally {
      objects.release();
    }
  }
}
