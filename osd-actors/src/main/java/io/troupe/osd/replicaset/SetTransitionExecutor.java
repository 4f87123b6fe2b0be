package io.troupe.osd.replicaset;

import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens, hands over and closes sets, each on a thread of its own. These tasks wait for commits, so
 * in the node's blocking pool they would hold up the log reads that those commits need. The sets'
 * locks bound the threads, and idle threads end.
 */
final class SetTransitionExecutor implements Executor {
  private static final Logger LOG = LoggerFactory.getLogger(SetTransitionExecutor.class);

  private final Executor threads =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE,
          1,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          Thread.ofPlatform().name("osd-set-transition-", 0).daemon().factory());

  @Override
  public void execute(Runnable task) {
    threads.execute(
        () -> {
          try {
            task.run();
          } catch (RuntimeException e) { // affects only one set
            LOG.error("event=set-transition-failed", e);
          }
        });
  }
}
