package io.troupe.sharding.link;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Joins the messages that one thread sends while it works through several requests. Each connection
 * then needs one TLS record, one system call and one wake-up of its peer for all of them.
 */
public final class SendBatch {
  private static final ThreadLocal<SendBatch> CURRENT = ThreadLocal.withInitial(SendBatch::new);

  private final List<ConnectionWriter> writers = new ArrayList<>();

  /** Selects the connections whose messages wait; null outside a batch. */
  private @Nullable Predicate<ConnectionWriter> scope;

  private SendBatch() {}

  /**
   * Runs an action, and then sends its messages. The action must be short, and must not wait for a
   * reply. A nested call joins the enclosing batch.
   */
  public static void run(Runnable action) {
    run(_ -> true, action);
  }

  /** Joins only one connection's messages, so that a slow action delays no other peer. */
  static void runFor(ConnectionWriter writer, Runnable action) {
    run(writer::equals, action);
  }

  private static void run(Predicate<ConnectionWriter> scope, Runnable action) {
    SendBatch batch = CURRENT.get();
    if (batch.scope != null) {
      action.run();
      return;
    }
    batch.scope = scope;
    try {
      action.run();
    } finally {
      batch.scope = null;
      while (!batch.writers.isEmpty()) {
        boolean unused = batch.writers.removeFirst().flush();
      }
    }
  }

  /** Returns whether a batch of the current thread will flush the writer. */
  static boolean tryAdd(ConnectionWriter writer) {
    SendBatch batch = CURRENT.get();
    boolean isBatched = batch.scope != null && batch.scope.test(writer);
    if (isBatched && !batch.writers.contains(writer)) {
      batch.writers.add(writer);
    }
    return isBatched;
  }
}
