package io.troupe.gateway.actor;

import com.typesafe.config.Config;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.dispatch.DispatcherPrerequisites;
import org.apache.pekko.dispatch.ExecutorServiceConfigurator;
import org.apache.pekko.dispatch.ExecutorServiceFactory;

/**
 * The {@code executor} of the gateway actors' dispatcher. It runs an actor in a {@link
 * GatewayActorRunner}, on the sender's thread if that thread allows it, and otherwise in a pool.
 */
public final class GatewayExecutorConfigurator extends ExecutorServiceConfigurator {
  /** At least two, so that an actor continues while the effects of its last turn run. */
  private static final int THREADS = Math.clamp(Runtime.getRuntime().availableProcessors(), 2, 8);

  /** Called by Pekko. */
  public GatewayExecutorConfigurator(Config config, DispatcherPrerequisites prerequisites) {
    super(config, prerequisites);
  }

  @Override
  public ExecutorServiceFactory createExecutorServiceFactory(String id, ThreadFactory threads) {
    // The queue holds at most one task for each open volume.
    return () ->
        new ThreadPoolExecutor(
            THREADS, THREADS, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), threads) {
          @Override
          public void execute(Runnable actor) {
            if (!GatewayActorRunner.offer(actor)) {
              super.execute(() -> GatewayActorRunner.run(actor));
            }
          }
        };
  }
}
