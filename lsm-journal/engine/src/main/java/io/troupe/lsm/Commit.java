package io.troupe.lsm;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** A batch that has been submitted for commit, with the future of its sequence number. */
record Commit(
    WriteBatch batch, Durability durability, CompletableFuture<Long> done, Observed observed) {

  /** Creates a commit whose preconditions, if any, have not been read in advance. */
  Commit(WriteBatch batch, Durability durability, CompletableFuture<Long> done) {
    this(batch, durability, done, Observed.NOTHING);
  }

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
