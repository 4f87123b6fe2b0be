package io.troupe.mrc.across;

import io.troupe.actors.errors.Result;
import io.troupe.mrc.delegation.Author;
import io.troupe.mrc.namespace.Namespace;
import io.troupe.mrc.namespace.NamespaceChange;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Function;

/** What a partition's transactions need of the partition itself. All is called on one thread. */
public interface LocalPartition {
  /** The partition's number. */
  int partition();

  /** What is committed. */
  Namespace records();

  /**
   * Changes records, in one commit, and answers when it is on the disk. EAGAIN where it is not
   * known whether that was done; any other failure says that it was not.
   */
  <T> void change(
      Author author, Function<NamespaceChange, Result<T>> change, Consumer<Result<T>> answer);

  /** The same of what no client sees. */
  default <T> void change(Function<NamespaceChange, Result<T>> change, Consumer<Result<T>> answer) {
    change(Author.NOBODY, change, answer);
  }

  /** Whether the disk has room for more than what frees some. */
  boolean hasRoom();

  /** Whether all partitions check the subtrees of a link that they prepare. */
  default boolean peersCheckLinks() {
    return false;
  }

  /** Does something after a while. */
  void later(Duration pause, Runnable action);

  /** Milliseconds since 1970. */
  long millis();

  long random();
}
