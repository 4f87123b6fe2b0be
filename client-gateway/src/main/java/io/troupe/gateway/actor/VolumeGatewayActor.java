package io.troupe.gateway.actor;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.gateway.succession.IdempotencyRecord;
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
import org.apache.pekko.actor.typed.ExtensibleBehavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The actor of one open volume. Troupe's own threads run it themselves when it is idle, so that an
 * uncontended call needs no thread switch. An application's thread never does, because its
 * interrupt would hit the calls of others.
 *
 * <p>After the actor has stopped, the senders process the messages, still one at a time, so that a
 * late call fails instead of hanging. The callers' limits on requests in flight bound the mailbox.
 */
public final class VolumeGatewayActor implements GatewayMailbox {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeGatewayActor.class);
  private static final String DISPATCHER = "troupe.dispatchers.gateway";

  private sealed interface Command extends NoSerializationVerificationNeeded {}

  /** A call of the FUSE bridge, the Java client or NIO. */
  private static final class Call<T> implements Command {
    final Supplier<CompletionStage<T>> operation;
    final IdempotencyRecord memo = IdempotencyRecord.ofCall();
    final CompletableFuture<T> result = new CompletableFuture<>();

    /** The calling thread, until it has returned the result. */
    @Nullable Thread sender = Thread.currentThread();

    Call(Supplier<CompletionStage<T>> operation) {
      this.operation = operation;
    }

    void start() {
      CompletableFuture<T> started = startOrFail(operation);
      if (hasSucceeded(started) && Thread.currentThread().equals(sender)) {
        result.complete(started.resultNow()); // no continuation can be attached yet
      } else {
        forward(started, result, VolumeGatewayActor::answer);
      }
    }
  }

  /** A reply, a timeout or a notification. */
  private record Event(Runnable action) implements Command {}

  private record Stop() implements Command {}

  /** Pekko discards the mailbox of a stopped actor, so the messages are also recorded here. */
  private final Queue<Command> unprocessed = new ConcurrentLinkedQueue<>();

  private final AtomicBoolean isDraining = new AtomicBoolean();
  private volatile boolean isStopped;
  private final CompletableFuture<Boolean> stopped = new CompletableFuture<>();
  private volatile @Nullable ActorRef<Command> self;

  /** Not volatile: a thread only checks whether it has set the field itself. */
  private @Nullable Thread processingThread;

  private IdempotencyRecord memo = IdempotencyRecord.NONE;

  private VolumeGatewayActor() {}

  public static VolumeGatewayActor spawn(ActorSystem<?> system) {
    VolumeGatewayActor gateway = new VolumeGatewayActor();
    gateway.self =
        system.systemActorOf(
            gateway.new Running(),
            "gateway-" + UUID.randomUUID(),
            DispatcherSelector.fromConfig(DISPATCHER));
    return gateway;
  }

  /** Returns a mailbox that its senders process, for a simulator or a program without Pekko. */
  public static GatewayMailbox withoutActorSystem() {
    return new VolumeGatewayActor();
  }

  /** Uses no builder or supervisor, because every system call passes through here. */
  private final class Running extends ExtensibleBehavior<Command> {
    @Override
    public Behavior<Command> receive(TypedActorContext<Command> context, Command command) {
      unprocessed.remove(command);
      processOrReport(command);
      return command instanceof Stop ? Behaviors.stopped() : Behaviors.same();
    }

    @Override
    public Behavior<Command> receiveSignal(TypedActorContext<Command> context, Signal signal) {
      if (signal instanceof PostStop) {
        isStopped = true;
        drain();
        stopped.complete(true);
      }
      return Behaviors.same();
    }
  }

  /** A failure must not unwind into the unrelated call that this thread may be serving. */
  private void processOrReport(Command command) {
    try {
      process(command);
    } catch (RuntimeException e) { // a restart could not restore the open files
      LOG.error("event=gateway-event-failed", e);
    } catch (Error e) {
      Thread thread = Thread.currentThread();
      thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
    }
  }

  private void process(Command command) {
    processingThread = Thread.currentThread();
    try {
      if (command instanceof Call<?> call) {
        memo = call.memo;
        call.start();
      } else if (command instanceof Event event) {
        event.action().run();
      }
    } finally {
      memo = IdempotencyRecord.NONE;
      processingThread = null;
    }
  }

  @Override
  public IdempotencyRecord memo() {
    return memo;
  }

  @Override
  public <T> Supplier<T> withCurrentMemo(Supplier<T> operation) {
    IdempotencyRecord captured = memo;
    return () -> {
      IdempotencyRecord outer = memo;
      memo = captured;
      try {
        return operation.get();
      } finally {
        memo = outer;
      }
    };
  }

  /** Stops the actor after the messages that it has now. */
  public void stop() {
    send(new Stop(), false);
  }

  private void send(Command command, boolean mayRunActor) {
    unprocessed.add(command);
    ActorRef<Command> actor = self;
    if (actor == null || isStopped) {
      GatewayActorRunner.run(this::drain);
    } else if (mayRunActor && !Thread.currentThread().isInterrupted()) {
      GatewayActorRunner.tellAndRun(actor, command);
    } else {
      actor.tell(command);
    }
  }

  private void drain() {
    while (!unprocessed.isEmpty() && isDraining.compareAndSet(false, true)) {
      try {
        Command next = unprocessed.poll();
        if (next != null && isStopped) {
          processOrReport(next);
        } else if (next != null) {
          process(next); // without an actor system, the sender gets the failure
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
    Call<T> call = new Call<>(operation);
    send(call, isRequestThread());
    call.sender = null;
    return call.result;
  }

  @Override
  public <T> T join(CompletionStage<T> result) {
    CompletableFuture<T> future = result.toCompletableFuture();
    var unused = CompletableFuture.anyOf(future, stopped).join();
    if (!future.isDone()) {
      throw new IllegalStateException("the volume's client has stopped");
    }
    return future.join();
  }

  @Override
  public <T> CompletionStage<T> pipeIn(CompletionStage<T> reply) {
    assert isCurrent() : "a request was sent from outside the gateway actor";
    CompletableFuture<T> delivered = new CompletableFuture<>();
    forward(reply, delivered, this::deliver);
    return delivered;
  }

  @Override
  public <T> CompletionStage<T> pipeOut(CompletionStage<T> result) {
    CompletableFuture<T> returned = new CompletableFuture<>();
    forward(result, returned, VolumeGatewayActor::answer);
    return returned;
  }

  @Override
  public <T> CompletionStage<T> offload(Supplier<CompletionStage<T>> work) {
    assert isCurrent() : "a request was sent from outside the gateway actor";
    CompletableFuture<T> delivered = new CompletableFuture<>();
    GatewayActorRunner.outside(() -> forward(startOrFail(work), delivered, this::deliver));
    return delivered;
  }

  /** Turns a failure into a failed stage, because this thread may not be the caller's. */
  private static <T> CompletableFuture<T> startOrFail(Supplier<CompletionStage<T>> operation) {
    try {
      return operation.get().toCompletableFuture();
    } catch (RuntimeException | Error e) { // such as a lack of direct memory
      return CompletableFuture.failedFuture(e);
    }
  }

  private static boolean hasSucceeded(CompletableFuture<?> future) {
    return future.isDone() && !future.isCompletedExceptionally();
  }

  /** The thread may be within another call, whose record the continuation must not see. */
  private static void answer(Runnable continuation) {
    GatewayActorRunner.outside(
        () -> {
          if (IdempotencyRecord.OF_CALL.isBound()) {
            ScopedValue.where(IdempotencyRecord.OF_CALL, IdempotencyRecord.NONE).run(continuation);
          } else {
            continuation.run();
          }
        });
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
