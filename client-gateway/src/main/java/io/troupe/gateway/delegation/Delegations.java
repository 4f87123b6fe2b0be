package io.troupe.gateway.delegation;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * What a cache in front of a file system, as the kernel has one, has to know of it. Thread-safe.
 */
public interface Delegations {
  /** Of a file system that hears of nobody's changes. */
  Delegations NONE = new Delegations() {};

  /** From now on delegations are taken, where there are any to be had. */
  default void takeFor(OuterCache cache) {}

  /** Whether the cache is told of each change by others to what is said to be valid. */
  default boolean areTaken() {
    return false;
  }

  /** For how long these attributes may be shown unless they are recalled; 0 for not at all. */
  default long validNanos(Attributes attributes) {
    return 0;
  }

  /**
   * The same of a name.
   *
   * @param inode where it leads; 0 for nowhere
   */
  default long validNanos(long directory, Name name, long inode) {
    return 0;
  }

  /** Gives all back, when the cache is no more: nobody waits for this client from then on. */
  default CompletionStage<Void> end() {
    return CompletableFuture.completedFuture(null);
  }
}
