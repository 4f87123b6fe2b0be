package io.troupe.lsm.pekko;

import io.troupe.lsm.WriteBatch;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Where the changes of some persistence ids are committed: not in this node's store alone. What the
 * ids have is still read from this node's store.
 */
public interface CommitRoute {
  /**
   * Commits a batch that expects nothing. What it rests on was read from this node's store after
   * the route was {@link LsmStores#route looked up}: where somebody else may have committed for the
   * same ids since, the batch has to be refused.
   *
   * @return done, with any number, when this node's store shows the changes. A failure fails the
   *     persist, and its entity stops: whether it was done is known only from what the store shows
   *     later
   */
  CompletionStage<Long> commit(WriteBatch batch);

  /**
   * Commits a batch whose writer has said under which epoch that was read on which it rests, see
   * {@link Fenced}: to be refused under any other. By default all such batches are.
   */
  default CompletionStage<Long> commit(WriteBatch batch, long epoch) {
    return CompletableFuture.failedFuture(
        new UnsupportedOperationException("this route does not know epochs"));
  }

  /**
   * The index that holds the durable states of this route's ids. A group whose key ranges are fixed
   * names one of its own indices, in which nothing else may use a persistence id as its key. The
   * queries do not see states in another index than the default one.
   */
  default String stateIndex() {
    return StateIndices.STATES;
  }

  /**
   * Whether the plugin reads this route's durable states on the calling thread instead of on its
   * read dispatcher. That saves a thread switch before each write. It suits a few states that are
   * written so often that they stay in memory. Such a route never needs a thread of that
   * dispatcher: a request that waits for an earlier one continues on the thread that completes the
   * earlier one.
   */
  default boolean readsStateInline() {
    return false;
  }
}
