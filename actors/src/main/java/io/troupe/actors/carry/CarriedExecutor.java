package io.troupe.actors.carry;

import com.typesafe.config.Config;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.dispatch.DispatcherPrerequisites;
import org.apache.pekko.dispatch.ExecutorServiceConfigurator;
import org.apache.pekko.dispatch.ExecutorServiceFactory;
import org.apache.pekko.dispatch.ForkJoinExecutorConfigurator;
import org.apache.pekko.dispatch.Mailbox;
import org.apache.pekko.dispatch.MonitorableThreadFactory;
import org.apache.pekko.dispatch.ThreadPoolExecutorConfigurator;

/**
 * The {@code executor} of a caller-runs dispatcher. Tasks go to the configured pool, except that a
 * {@link CallerRunsThread} in inline mode runs the tasks that it submits itself.
 *
 * <pre>
 *   carried.pool = "fork-join-executor", or "thread-pool-executor"
 *   carried.actors-only = off    # on: other tasks, such as reads of the disk, go to the pool
 *   carried.never-blocks = off   # optional; on: the threads of a disk dispatcher run its actors too
 * </pre>
 *
 * <p>{@code actors-only} marks a disk dispatcher, whose actors a {@linkplain
 * CallerRunsThread#forPoller poller} does not run. Its own threads run the disk work of its actors
 * inline, so a small request needs one thread from its arrival to its reply.
 */
public final class CarriedExecutor extends ExecutorServiceConfigurator {
  private final ExecutorServiceConfigurator pool;
  private final boolean actorsOnly;
  private final boolean neverBlocks;

  /** Called by Pekko. */
  public CarriedExecutor(Config config, DispatcherPrerequisites prerequisites) {
    super(config, prerequisites);
    String kind = config.getString("carried.pool");
    Config settings = config.getConfig(kind);
    pool =
        switch (kind) {
          case "fork-join-executor" -> new ForkJoinExecutorConfigurator(settings, prerequisites);
          case "thread-pool-executor" ->
              new ThreadPoolExecutorConfigurator(settings, prerequisites);
          default ->
              throw new IllegalArgumentException("unknown executor type in carried.pool: " + kind);
        };
    actorsOnly = config.getBoolean("carried.actors-only");
    neverBlocks =
        config.hasPath("carried.never-blocks") && config.getBoolean("carried.never-blocks");
  }

  @Override
  public ExecutorServiceFactory createExecutorServiceFactory(String id, ThreadFactory threads) {
    SpareThreads spare = new SpareThreads();
    ExecutorServiceFactory factory =
        pool.createExecutorServiceFactory(
            id, actorsOnly ? callerRunsFactory(id, threads, spare) : threads);
    return () -> {
      ExecutorService executor = factory.createExecutorService();
      if (actorsOnly) {
        spare.attach(executor);
      }
      return new CallerRunsExecutorService(executor);
    };
  }

  /** Returns a factory of caller-runs threads that are configured like those of Pekko's factory. */
  private static ThreadFactory callerRunsFactory(
      String id, ThreadFactory threads, SpareThreads spare) {
    ThreadFactory named =
        threads instanceof MonitorableThreadFactory m ? m.withName(m.name() + "-" + id) : threads;
    return run -> {
      Thread model = named.newThread(run);
      Thread thread = CallerRunsThread.forDiskPool(run, model.getName(), spare);
      thread.setDaemon(model.isDaemon());
      thread.setContextClassLoader(model.getContextClassLoader());
      thread.setUncaughtExceptionHandler(model.getUncaughtExceptionHandler());
      return thread;
    };
  }

  private final class CallerRunsExecutorService extends AbstractExecutorService {
    private final ExecutorService pool;
    private final Executor callerRunsPool;

    CallerRunsExecutorService(ExecutorService pool) {
      this.pool = pool;
      this.callerRunsPool = task -> pool.execute(() -> CallerRunsThread.runInlineIfPossible(task));
    }

    @Override
    public void execute(Runnable task) {
      if (neverBlocks && task instanceof Mailbox) {
        if (!CallerRunsThread.tryRunNonBlockingActor(task, pool)) {
          pool.execute(task);
        }
      } else if (!actorsOnly) {
        if (!CallerRunsThread.tryEnqueue(task, pool)) {
          pool.execute(task);
        }
      } else if (!(task instanceof Mailbox)) {
        pool.execute(task);
      } else if (!CallerRunsThread.tryEnqueueDiskActor(task, callerRunsPool)) {
        callerRunsPool.execute(task);
      }
    }

    @Override
    public void shutdown() {
      pool.shutdown();
    }

    @Override
    public List<Runnable> shutdownNow() {
      return pool.shutdownNow();
    }

    @Override
    public boolean isShutdown() {
      return pool.isShutdown();
    }

    @Override
    public boolean isTerminated() {
      return pool.isTerminated();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
      return pool.awaitTermination(timeout, unit);
    }
  }
}
