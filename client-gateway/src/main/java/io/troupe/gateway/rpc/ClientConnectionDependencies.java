package io.troupe.gateway.rpc;

import com.typesafe.config.Config;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.gateway.relay.ClientRequestEnvelope;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.LoggerFactory;

/** The security, serialization and scheduling services that a client's links need. Thread-safe. */
public sealed interface ClientConnectionDependencies {
  TlsContext security();

  KryoSerializer serializer();

  Config config();

  /** Runs the task after the delay, unless the returned action is run first. */
  Runnable schedule(Duration delay, Runnable task);

  /** A new executor for tasks that block on a socket. */
  ExecutorService newBlockingExecutor();

  default int maxMessageBytes() {
    return ClientRequestEnvelope.maxBytes(config());
  }

  /** Terminates a client's ActorSystem, and waits some seconds for that. */
  static void terminate(ActorSystem<?> system) {
    system.terminate();
    try {
      system.getWhenTerminated().toCompletableFuture().get(10, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      LoggerFactory.getLogger(ClientConnectionDependencies.class).warn("event=terminate-timeout");
    }
  }

  /** For a client that has an ActorSystem. */
  record WithActorSystem(ActorSystem<?> system, KryoSerializer serializer, Config config)
      implements ClientConnectionDependencies {
    /** Creates its own serializer, because Pekko's lookup would load all the others too. */
    public WithActorSystem(ActorSystem<?> system, Config config) {
      this(system, new KryoSerializer((ExtendedActorSystem) system.classicSystem()), config);
    }

    @Override
    public TlsContext security() {
      return TlsContext.of(system);
    }

    @Override
    public Runnable schedule(Duration delay, Runnable task) {
      Cancellable timer = system.scheduler().scheduleOnce(delay, task, system.executionContext());
      return timer::cancel;
    }

    @Override
    public ExecutorService newBlockingExecutor() {
      return Executors.newVirtualThreadPerTaskExecutor();
    }
  }

  /** For a client without sessions, which saves the start of an ActorSystem. */
  record Standalone(TlsContext security, KryoSerializer serializer, Config config)
      implements ClientConnectionDependencies {
    @Override
    public Runnable schedule(Duration delay, Runnable task) {
      Future<?> timer =
          ForkJoinPool.commonPool().schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
      return () -> timer.cancel(false);
    }

    /**
     * Platform threads: a virtual thread that blocks on a socket starts the JDK's poller, and the
     * JVM then waits 300 ms for that native thread when it exits.
     */
    @Override
    public ExecutorService newBlockingExecutor() {
      return Executors.newCachedThreadPool(Thread.ofPlatform().daemon().name("link").factory());
    }
  }
}
