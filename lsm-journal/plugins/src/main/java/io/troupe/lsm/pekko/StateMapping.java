package io.troupe.lsm.pekko;

import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Maps the durable states of one entity type onto records that the application defines. An entity
 * that has never run then still has its state, and a batch can store many states without starting
 * their entities. The plugin runs the reads and writes of one id one at a time. Deletions and
 * queries see only an id's own record, in which the plugin stores an unmapped state.
 *
 * @see LsmStores#mapStates
 */
public interface StateMapping {
  /**
   * Builds a state from its records. An exception fails the read.
   *
   * @param own the value of the id's own record, if it has one
   */
  Optional<Object> read(String persistenceId, Optional<Object> own);

  /**
   * Starts to commit a state to its records, without blocking. The plugin then neither stores nor
   * checks a revision, so the mapping must exclude other writers.
   *
   * @return empty, for all states or for none, to store the state in the id's own record instead.
   *     {@link WithChanges} can then change mapped records in the same batch
   */
  default Optional<CompletionStage<Void>> write(String persistenceId, Object state) {
    return Optional.empty();
  }

  /**
   * Whether ids may have their own records. If not, a read saves that lookup and has revision 0.
   */
  default boolean hasOwnRecord() {
    return true;
  }

  /** As {@link CommitRoute#readsStateInline}, for entities whose threads may wait for the disk. */
  default boolean readsInline() {
    return false;
  }
}
