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
 * Deletes many files that nobody has open, as their owners would one by one: to start an entity for
 * a file costs several times what its deletion does. What takes more than one commit, since the
 * content is large or on its way to another OSD, is finished by an entity.
 *
 * @param background gives blocks back, which may wait for the disk
 */
record Deletions(ObjectStore store, Executor background) {
  private static final Logger LOG = LoggerFactory.getLogger(Deletions.class);

  /**
   * Begins; waits for the disk to read what the files have.
   *
   * @return those of which nothing is left
   */
  CompletionStage<List<FileId>> of(List<FileId> files) {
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
    Optional<FileObjects> left = Optional.empty();
    try {
      left = store.openAlone(file);
      if (left.isPresent() && left.get().residence() instanceof Residence.Here) {
        FileObjects objects = left.get();
        CompletionStage<Void> commit = objects.delete();
        left = Optional.empty();
        return commit.handleAsync(
            (done, failure) -> ended(objects, failure == null), new EvenWhenClosed(background));
      }
    } catch (StoreFailure e) {
      LOG.debug("file={} event=not-deleted cause={}", file, e.getMessage()); // its entity tells
    } finally {
      left.ifPresent(FileObjects::leave);
    }
    return CompletableFuture.completedFuture(false);
  }

  /** Nothing was written, so that nothing is lost where the commit has failed. */
  private static boolean ended(FileObjects objects, boolean isCommitted) {
    try {
      if (isCommitted) {
        objects.committed();
      } else {
        objects.notCommitted();
      }
      return isCommitted && !objects.isToBeCleared();
    } finally {
      objects.leave();
    }
  }
}
