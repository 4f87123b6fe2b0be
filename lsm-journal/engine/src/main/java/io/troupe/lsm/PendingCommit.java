package io.troupe.lsm;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** A batch that has been submitted for commit, with the future of its sequence number. */
record PendingCommit(
    WriteBatch batch,
    Durability durability,
    CompletableFuture<Long> done,
    PreconditionReadSet preconditionReadSet) {

  /** Waits uninterruptibly for completion and returns the sequence number. */
  long await() {
    try {
      return done.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof StoreException refused) {
        throw refused;
      }
      throw e;
    }
  }

  void fail(StoreException.Kind kind, String message) {
    done.completeExceptionally(new StoreException(kind, message));
  }
}
