package io.troupe.gateway.delegation;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Lets a cache in front of a file system, such as the kernel's, find out how long its entries are
 * valid. Thread-safe.
 */
public interface Delegations {
  /** The instance for a file system that is not notified of other clients' changes. */
  Delegations NONE = new Delegations() {};

  /** Starts acquiring delegations for the cache, if the cluster grants them. */
  default void takeFor(OuterCache cache) {}

  /** Whether the cache is notified of every change by other clients to its valid entries. */
  default boolean areTaken() {
    return false;
  }

  /** Returns how long the attributes may be cached unless they are recalled; 0 for not at all. */
  default long validNanos(Attributes attributes) {
    return 0;
  }

  /**
   * Returns how long a name may be cached unless it is recalled.
   *
   * @param inode the inode that the name refers to; 0 for a missing name
   */
  default long validNanos(long directory, Name name, long inode) {
    return 0;
  }

  /**
   * Returns how long the names that are missing from a directory may be cached unless the directory
   * is recalled. The result is 0 unless this client created it, and no other client has changed it.
   */
  default long missesValidNanos(long directory) {
    return 0;
  }

  /** Returns all delegations once the cache is gone, so that no other client waits for this one. */
  default CompletionStage<Void> end() {
    return CompletableFuture.completedFuture(null);
  }
}
