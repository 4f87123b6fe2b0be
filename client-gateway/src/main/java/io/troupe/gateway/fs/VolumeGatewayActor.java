package io.troupe.gateway.fs;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.errors.Result;
import io.troupe.actors.session.SessionEvent;
import io.troupe.gateway.actor.AdminRequest;
import io.troupe.gateway.actor.GatewayActorRunner;
import io.troupe.gateway.actor.GatewayMailbox;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.util.Objects;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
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
 * The actor of one open volume. It owns the client's open files, delegations, write-back queues and
 * locks ({@link ClientVolumeComponents}). Its protocol is {@link GatewayCommand}, with a {@link
 * GatewayRequest} for each file system operation.
 *
 * <p>Troupe's own threads run it themselves when it is idle, so that an uncontended call needs no
 * thread switch. An application's thread never does, because its interrupt would hit the calls of
 * others.
 *
 * <p>After the actor has stopped, the senders process the messages, still one at a time, so that a
 * late call fails instead of hanging. The callers' limits on requests in flight bound the mailbox.
 */
public final class VolumeGatewayActor implements GatewayMailbox {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeGatewayActor.class);
  private static final String DISPATCHER = "troupe.dispatchers.gateway";

  /** Pekko discards the mailbox of a stopped actor, so the messages are also recorded here. */
  private final Queue<GatewayCommand> unprocessed = new ConcurrentLinkedQueue<>();

  private final AtomicBoolean isDraining = new AtomicBoolean();
  private volatile boolean isStopped;
  private final CompletableFuture<Boolean> stopped = new CompletableFuture<>();
  private volatile @Nullable ActorRef<GatewayCommand> self;

  /** Not volatile: a thread only checks whether it has set the field itself. */
  private @Nullable Thread processingThread;

  private IdempotencyRecord memo = IdempotencyRecord.NONE;

  private volatile @Nullable Handler handler;
  private volatile @Nullable Client client;

  /** Serves the messages with the state that the actor owns. */
  interface Handler {
    <T> CompletionStage<Result<T>> start(GatewayRequest<T> request);

    CompletionStage<?> administer(AdminRequest request);

    void on(GatewayCommand.Notification notification);
  }

  /** The client that opened the volume, and that manages its sessions. The actor calls it. */
  public interface Client {
    void onReportDue(ClusterView view);

    void onSessionExpired(ActorRef<SessionEvent> former, ActorRef<SessionEvent> next);
  }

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
  static VolumeGatewayActor withoutActorSystem() {
    return new VolumeGatewayActor();
  }

  /** Gives the actor its state, which is created later because it needs the mailbox. */
  void own(Handler state) {
    handler = state;
  }

  public void openedBy(Client opener) {
    client = opener;
  }

  private Client client() {
    return Objects.requireNonNull(client, "the gateway actor has no client yet");
  }

  private Handler handler() {
    return Objects.requireNonNull(handler, "the gateway actor has no volume yet");
  }

  /** Uses no builder or supervisor, because every system call passes through here. */
  private final class Running extends ExtensibleBehavior<GatewayCommand> {
    @Override
    public Behavior<GatewayCommand> receive(
        TypedActorContext<GatewayCommand> context, GatewayCommand command) {
      unprocessed.remove(command);
      processOrReport(command);
      return command instanceof GatewayCommand.Stop ? Behaviors.stopped() : Behaviors.same();
    }

    @Override
    public Behavior<GatewayCommand> receiveSignal(
        TypedActorContext<GatewayCommand> context, Signal signal) {
      if (signal instanceof PostStop) {
        isStopped = true;
        drain();
        stopped.complete(true);
      }
      return Behaviors.same();
    }
  }

  /** A failure must not unwind into the unrelated call that this thread may be serving. */
  private void processOrReport(GatewayCommand command) {
    try {
      process(command);
    } catch (RuntimeException e) { // a restart could not restore the open files
      LOG.error("event=gateway-event-failed", e);
    } catch (Error e) {
      Thread thread = Thread.currentThread();
      thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
    }
  }

  private void process(GatewayCommand command) {
    processingThread = Thread.currentThread();
    try {
      handle(command);
    } finally {
      memo = IdempotencyRecord.NONE;
      processingThread = null;
    }
  }

  private void handle(GatewayCommand command) {
    switch (command) {
      case GatewayCommand.Ask<?> ask -> onAsk(ask);
      case GatewayCommand.Replied<?> reply -> onReplied(reply);
      case GatewayCommand.Resume resume -> resume.continuation().run();
      case GatewayCommand.Notification notification -> handler().on(notification);
      case GatewayCommand.Administer<?> ask -> onAdminister(ask);
      case GatewayCommand.ReportDue due -> client().onReportDue(due.view());
      case GatewayCommand.SessionExpired e -> client().onSessionExpired(e.former(), e.next());
      case GatewayCommand.Stop _ -> {}
    }
  }

  private <T> void onAsk(GatewayCommand.Ask<T> ask) {
    memo = ask.replyTo().memo;
    ask.replyTo().completeWith(startOrFail(() -> handler().start(ask.request())));
  }

  @SuppressWarnings("unchecked") // the reply types belong to packages that depend on AdminRequest
  private <T> void onAdminister(GatewayCommand.Administer<T> ask) {
    memo = ask.replyTo().memo;
    ask.replyTo()
        .completeWith(startOrFail(() -> (CompletionStage<T>) handler().administer(ask.request())));
  }

  private static <T> void onReplied(GatewayCommand.Replied<T> reply) {
    PendingCall.complete(reply.request(), reply.value(), reply.failure());
  }

  /**
   * Sends a request with the caller's idempotency record. Unless the caller is the actor, the reply
   * completes outside it.
   */
  <T> CompletionStage<Result<T>> ask(GatewayRequest<T> request) {
    if (isCurrent()) {
      return handler().start(request);
    }
    PendingCall<Result<T>> call = new PendingCall<>();
    // A close unlocks on the thread that has just delivered the reply to its flush.
    boolean mayRunActor =
        isRequestThread()
            || (request instanceof GatewayRequest.Unlock && GatewayActorRunner.isInEffect());
    send(new GatewayCommand.Ask<>(request, call), mayRunActor);
    return call.takeResult();
  }

  /** Waits for the reply to a request that needs no server. */
  <T> T await(GatewayRequest<T> query) {
    CompletionStage<Result<T>> reply = ask(query);
    CallerRunsThread.beforeWaiting();
    return reply.toCompletableFuture().join().orThrow();
  }

  void tell(GatewayCommand.Notification notification) {
    handleOrSend(notification, isRequestThread());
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

  /** Starts the periodic work. The calling thread may run the actor. */
  public void reportDue(ClusterView view) {
    handleOrSend(new GatewayCommand.ReportDue(view), true);
  }

  /** Queues the move to a new session. The calling thread may hold locks. */
  public void sessionExpired(ActorRef<SessionEvent> former, ActorRef<SessionEvent> next) {
    send(new GatewayCommand.SessionExpired(former, next), false);
  }

  /** Stops the actor after the messages that it has now. */
  public void stop() {
    send(new GatewayCommand.Stop(), false);
  }

  private void send(GatewayCommand command, boolean mayRunActor) {
    unprocessed.add(command);
    ActorRef<GatewayCommand> actor = self;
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
        GatewayCommand next = unprocessed.poll();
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

  @Override
  public boolean isCurrent() {
    return Thread.currentThread().equals(processingThread);
  }

  private static boolean isRequestThread() {
    return Thread.currentThread() instanceof CallerRunsThread;
  }

  @Override
  public void execute(Runnable event) {
    send(new GatewayCommand.Resume(event), false);
  }

  @Override
  public void run(Runnable action) {
    handleOrSend(new GatewayCommand.Resume(action), isRequestThread());
  }

  private void handleOrSend(GatewayCommand command, boolean mayRunActor) {
    if (isCurrent()) {
      handle(command);
    } else {
      send(command, mayRunActor);
    }
  }

  @Override
  public void deliver(Runnable event) {
    handleOrSend(new GatewayCommand.Resume(event), true);
  }

  @Override
  public <T> CompletionStage<T> forward(AdminRequest request) {
    PendingCall<T> call = new PendingCall<>();
    send(new GatewayCommand.Administer<>(request, call), isRequestThread());
    return call.takeResult();
  }

  /**
   * Waits for a result of the actor.
   *
   * @throws IllegalStateException if the actor stops first. Its timers may have stopped with it, so
   *     that the result would never come
   */
  <T> T join(CompletionStage<T> result) {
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
    pipeToSelf(reply, delivered);
    return delivered;
  }

  @Override
  public <T> CompletionStage<T> pipeOut(CompletionStage<T> result) {
    PendingCall<T> call = new PendingCall<>();
    call.completeWith(result.toCompletableFuture());
    return call.takeResult();
  }

  @Override
  public <T> CompletionStage<T> offload(Supplier<CompletionStage<T>> work) {
    assert isCurrent() : "a request was sent from outside the gateway actor";
    CompletableFuture<T> delivered = new CompletableFuture<>();
    GatewayActorRunner.outside(() -> pipeToSelf(startOrFail(work), delivered));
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

  private <T> void pipeToSelf(CompletionStage<T> reply, CompletableFuture<T> request) {
    var unused =
        reply.whenComplete(
            (value, failure) ->
                handleOrSend(new GatewayCommand.Replied<>(request, value, failure), true));
  }
}
