package io.troupe.mrc.transaction;

import io.troupe.actors.errors.Result;
import io.troupe.mrc.delegation.ChangeRecallPolicy;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.NamespaceWriter;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Function;

/** The services that transactions need from their own partition. All calls come from one thread. */
public interface LocalTransactionServices {
  /** The partition's number. */
  int partition();

  /** Returns the committed namespace. */
  NamespaceReader records();

  /**
   * Changes records in one commit, and replies when that is durable. EAGAIN means that the outcome
   * is unknown; any other failure means that nothing was committed.
   */
  <T> void change(
      ChangeRecallPolicy author,
      Function<NamespaceWriter, Result<T>> change,
      Consumer<Result<T>> answer);

  /**
   * Like {@link #change}, for the commit decision. It waits while a snapshot is taken, whereas the
   * other steps must go on.
   */
  default <T> void decide(
      ChangeRecallPolicy author,
      Function<NamespaceWriter, Result<T>> change,
      Consumer<Result<T>> answer) {
    change(author, change, answer);
  }

  /** Commits a change that is invisible to clients. */
  default <T> void change(Function<NamespaceWriter, Result<T>> change, Consumer<Result<T>> answer) {
    change(ChangeRecallPolicy.ANONYMOUS, change, answer);
  }

  /** Whether the disk accepts changes that need space. */
  boolean hasSpace();

  /** Whether all partitions check the subtrees of a link that they prepare. */
  default boolean peersCheckLinks() {
    return false;
  }

  /** Runs an action after a delay. */
  void schedule(Duration pause, Runnable action);

  /** Milliseconds since 1970. */
  long millis();

  long random();
}
