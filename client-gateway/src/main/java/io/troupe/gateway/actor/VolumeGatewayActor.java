package io.troupe.gateway.actor;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.gateway.succession.Memo;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;

/**
 * The actor of one open volume. Troupe's own threads run it themselves when it is idle, so that an
 * uncontended call needs no thread switch. An application's thread never does, because its
 * interrupt would hit the calls of others.
 *
 * <p>After the actor has stopped, the senders process the messages, still one at a time, so that a
 * late call fails instead of hanging. The callers' limits on requests in flight bound the mailbox.
 */
public final class VolumeGatewayActor implements GatewayMailbox {
  private static final String DISPATCHER = "troupe.dispatchers.gateway";

  private sealed interface Command extends NoSerializationVerificationNeeded {}

  /** A call of the FUSE bridge, the Java client or NIO. */
  private record Call<T>(
      Supplier<CompletionStage<T>> operation, Memo memo, CompletableFuture<T> result)
      implements Command {}

  /** A reply, a timeout or a notification. */
  private record Event(Runnable action) implements Command {}

  private record Stop() implements Command {}

  /** Pekko discards the mailbox of a stopped actor, so the messages are also recorded here. */
  private final Queue<Command> unprocessed = new ConcurrentLinkedQueue<>();

  private final AtomicBoolean isDraining = new AtomicBoolean();
  private volatile boolean isStopped;
  private volatile @Nullable ActorRef<Command> self;

  /** Not volatile: a thread only checks whether it has set the field itself. */
  private @Nullable Thread processingThread;

  private VolumeGatewayActor() {}

  public static VolumeGatewayActor spawn(ActorSystem<?> system) {
    VolumeGatewayActor gateway = new VolumeGatewayActor();
    gateway.self =
        system.systemActorOf(
            gateway.behavior(),
            "gateway-" + UUID.randomUUID(),
            DispatcherSelector.fromConfig(DISPATCHER));
    return gateway;
  }

  /** Returns a mailbox that its senders process, for a simulator or a program without Pekko. */
  public static GatewayMailbox withoutActorSystem() {
    return new VolumeGatewayActor();
  }

  private Behavior<Command> behavior() {
    return Behaviors.supervise(
            Behaviors.receive(Command.class)
                .onAnyMessage(
                    command -> {
                      unprocessed.remove(command);
                      return process(command);
                    })
                .onSignal(
                    PostStop.class,
                    signal -> {
                      isStopped = true;
                      drain();
                      return Behaviors.same();
                    })
                .build())
        .onFailure(SupervisorStrategy.resume()); // a restart could not restore the open files
  }

  private Behavior<Command> process(Command command) {
    processingThread = Thread.currentThread();
    try {
      switch (command) {
        case Call<?> call -> start(call);
        case Event event -> event.action().run();
        case Stop stop -> {
          return Behaviors.stopped();
        }
      }
      return Behaviors.same();
    } finally {
      processingThread = null;
    }
  }

  private static <T> void start(Call<T> call) {
    forward(
        call.memo().during(() -> startOrFail(call.operation())),
        call.result(),
        GatewayTurn::outside);
  }

  /** Stops the actor after the messages that it has now. */
  public void stop() {
    send(new Stop(), false);
  }

  private void send(Command command, boolean mayRunActor) {
    unprocessed.add(command);
    ActorRef<Command> actor = self;
    if (actor == null || isStopped) {
      GatewayTurn.run(this::drain);
    } else if (mayRunActor && !Thread.currentThread().isInterrupted()) {
      GatewayTurn.sendAndRun(() -> actor.tell(command));
    } else {
      actor.tell(command);
    }
  }

  private void drain() {
    while (!unprocessed.isEmpty() && isDraining.compareAndSet(false, true)) {
      try {
        Command next = unprocessed.poll();
        if (next != null) {
          var unused = process(next);
        }
      } finally {
        isDraining.set(false);
      }
    }
  }

  private boolean isCurrent() {
    return Thread.currentThread().equals(processingThread);
  }

  private static boolean isRequestThread() {
    return Thread.currentThread() instanceof CallerRunsThread;
  }

  @Override
  public void execute(Runnable event) {
    send(new Event(event), false);
  }

  @Override
  public void run(Runnable action) {
    run(action, isRequestThread());
  }

  private void run(Runnable action, boolean mayRunActor) {
    if (isCurrent()) {
      action.run();
    } else {
      send(new Event(action), mayRunActor);
    }
  }

  @Override
  public void deliver(Runnable event) {
    run(event, true);
  }

  @Override
  public <T> CompletionStage<T> call(Supplier<CompletionStage<T>> operation) {
    if (isCurrent()) {
      return operation.get();
    }
    CompletableFuture<T> result = new CompletableFuture<>();
    send(new Call<>(operation, Memo.ofCall(), result), isRequestThread());
    return result;
  }

  @Override
  public <T> CompletionStage<T> pipeIn(CompletionStage<T> reply) {
    CompletableFuture<T> delivered = new CompletableFuture<>();
    forward(reply, delivered, this::deliver);
    return delivered;
  }

  @Override
  public <T> CompletionStage<T> pipeOut(CompletionStage<T> result) {
    CompletableFuture<T> returned = new CompletableFuture<>();
    forward(result, returned, GatewayTurn::outside);
    return returned;
  }

  @Override
  public <T> CompletionStage<T> offload(long bytes, Supplier<CompletionStage<T>> work) {
    if (bytes <= MAX_COPY_BYTES) {
      return pipeIn(work.get());
    }
    CompletableFuture<T> delivered = new CompletableFuture<>();
    GatewayTurn.outside(() -> forward(startOrFail(work), delivered, this::deliver));
    return delivered;
  }

  /** Turns an exception into a failed stage, because this thread may not be the caller's. */
  private static <T> CompletionStage<T> startOrFail(Supplier<CompletionStage<T>> operation) {
    return CompletableFuture.completedFuture(operation).thenCompose(Supplier::get);
  }

  private static <T> void forward(CompletionStage<T> from, CompletableFuture<T> to, Executor via) {
    var unused =
        from.whenComplete(
            (value, failure) ->
                via.execute(
                    () -> {
                      if (failure == null) {
                        to.complete(value);
                      } else {
                        to.completeExceptionally(failure);
                      }
                    }));
  }
}
