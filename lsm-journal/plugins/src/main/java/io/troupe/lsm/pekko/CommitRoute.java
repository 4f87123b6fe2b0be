package io.troupe.lsm.pekko;

import io.troupe.lsm.WriteBatch;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * An alternative commit path, such as a replicated group, for the writes of some persistence ids.
 * Their reads still use the local store.
 */
public interface CommitRoute {
  /**
   * Commits a batch without preconditions. The batch is based on local reads made after the route
   * was {@link LsmStores#route looked up}. The route must reject it if another writer may have
   * committed for the same ids since then.
   *
   * @return completes, with an arbitrary number, once the changes are visible in the local store. A
   *     failure fails the persist and stops its entity; only a later read shows whether the batch
   *     was committed
   */
  CompletionStage<Long> commit(WriteBatch batch);

  /**
   * Commits a batch only if {@code epoch}, in which its writer read the underlying state, is still
   * current (see {@link Fenced}). The default implementation rejects every batch.
   */
  default CompletionStage<Long> commit(WriteBatch batch, long epoch) {
    return CompletableFuture.failedFuture(
        new UnsupportedOperationException(
            "this CommitRoute does not support writes that are fenced by an epoch"));
  }

  /**
   * The index that holds the durable states of this route's ids. A group whose key ranges are fixed
   * names one of its own indices, in which nothing else may use a persistence id as its key. The
   * queries do not see states in another index than the default one.
   */
  default String stateIndex() {
    return DurableStateIndexLayout.STATES;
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
