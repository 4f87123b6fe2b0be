package io.troupe.actors.carry;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import org.jspecify.annotations.Nullable;

/**
 * Enlarges a disk dispatcher's pool while some of its threads wait for other nodes. Two nodes whose
 * threads all waited for each other would otherwise stop until their requests time out.
 * Thread-safe.
 */
final class SpareThreads {
  /** Beyond this many waiting threads, only timeouts resolve such a cycle. */
  private static final int MAX_SPARE = 256;

  private @Nullable ThreadPoolExecutor pool;
  private int size;
  private int waiting;

  /** Takes charge of the pool's size. Other kinds of pool are left as they are. */
  synchronized void attach(ExecutorService executor) {
    if (executor instanceof ThreadPoolExecutor threads) {
      pool = threads;
      size = threads.getCorePoolSize();
      threads.setMaximumPoolSize(size + MAX_SPARE);
    }
  }

  /** Counts threads that begin to wait, or with a negative number, that resume. */
  synchronized void add(int threads) {
    waiting += threads;
    if (pool != null) {
      pool.setCorePoolSize(size + Math.min(waiting, MAX_SPARE));
    }
  }
}
