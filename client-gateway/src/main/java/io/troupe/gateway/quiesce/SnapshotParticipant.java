package io.troupe.gateway.quiesce;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.snapshot.InformedStores;
import io.troupe.actors.snapshot.QuiesceStep;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.BackgroundExceptionHandler;
import io.troupe.gateway.io.ObjectIo;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Takes part in the snapshots of a volume. From its first change on, a client polls the
 * coordinator, and runs each {@link QuiesceStep} that it gets.
 *
 * <p>An answered poll is a lease: while it lasts, no snapshot is taken without this client. A
 * change waits for that lease, but only briefly, because an unreachable coordinator must not stop
 * the other partitions. Confined to the gateway actor, except for {@link #guard}.
 */
public final class SnapshotParticipant {
  /** Counted from the sending of a poll, and shorter than the coordinator's limit. */
  private static final Duration LEASE = QuiesceStep.SILENCE_LIMIT.minusMillis(500);

  /** A poll that takes longer is taken for lost. */
  private static final Duration POLL_TIMEOUT = QuiesceStep.POLL_WAIT.plusMillis(500);

  private static final Duration RETRY_DELAY = Duration.ofMillis(250);

  /** Outlasts a failover, unless the whole client is closed first. */
  private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(30);

  /**
   * The rest of the client.
   *
   * @param id the client's delegation holder id
   * @param flush makes the data of all completed calls durable, and sends their metadata to the
   *     MRCs
   * @param isDone whether the volume is closed, and nothing is left to send
   */
  public record Client(
      long id,
      String label,
      Supplier<CompletionStage<Result<Done>>> flush,
      BooleanSupplier isDone) {}

  private final PartitionId coordinator;
  private final ClusterRpcClient cluster;
  private final Timer timer;
  private final Client client;
  private final ChangeBarrier barrier;
  private volatile InformedStores informed = InformedStores.ALL;
  private volatile Set<SnapshotSafetyRule> rules = EnumSet.allOf(SnapshotSafetyRule.class);
  private volatile boolean isExempt;
  private boolean isPolling;
  private boolean hasEnded;
  private boolean hasChanged;
  private boolean isHolding;
  private boolean isUnreachable;
  private long leaseEndNanos;
  private long polls;
  private long step;
  private CompletionStage<Result<Done>> left = AsyncResultCombinators.done();
  private Optional<Result<Done>> outcome = Optional.empty();

  /** Creates a participant whose replies and timers all run in the gateway actor. */
  public SnapshotParticipant(
      VolumeId volume, ClusterRpcClient cluster, Timer timer, Client client) {
    this.coordinator = new PartitionId(volume, 0);
    this.cluster = cluster;
    this.timer = timer;
    this.client = client;
    this.barrier = new ChangeBarrier(cluster.mailbox());
  }

  /**
   * For a client that only works within a call of another client: holding it would keep that call
   * from ending.
   */
  public void exempt() {
    isExempt = true;
  }

  /** Lets a test disable rules. */
  public void followOnly(Set<SnapshotSafetyRule> followed) {
    rules = followed;
  }

  // ---- calls

  /** Runs a call that changes the volume, as soon as no snapshot is being taken. */
  public <T> CompletionStage<T> change(Supplier<CompletionStage<T>> call) {
    register();
    return isOpen() && !barrier.hasQueued() ? run(call) : barrier.enqueue(() -> run(call));
  }

  private <T> CompletionStage<T> run(Supplier<CompletionStage<T>> call) {
    hasChanged = true;
    return barrier.run(call);
  }

  /** Runs a call that must not overtake the queued changes, such as a flush or a close. */
  public <T> CompletionStage<T> afterQueued(Supplier<CompletionStage<T>> call) {
    return barrier.hasQueued() ? barrier.enqueue(call) : call.get();
  }

  private boolean isOpen() {
    return !isPolling || (!isHolding && (isUnreachable || timer.nanos() - leaseEndNanos < 0));
  }

  /** Whether a write may go to any OSD now. */
  public boolean areAllStoresInformed() {
    return informed.areAll();
  }

  /** Refuses changes to a store that has missed the newest snapshot. The sender retries them. */
  public ObjectIo guard(ObjectIo next) {
    return new ObjectIo() {
      @Override
      public CompletionStage<Result<ObjectIoResult>> transfer(
          OsdId osd, ObjectRequest request, MemorySegment memory, Duration timeout) {
        return informed.contains(osd.store())
                || request.kind() == ObjectRequest.Kind.READ
                || !rules.contains(SnapshotSafetyRule.WAIT_FOR_UNINFORMED_STORES)
            ? next.transfer(osd, request, memory, timeout)
            : AsyncResultCombinators.failed(
                Errno.EBUSY, "OSD " + osd + " has not confirmed the newest snapshot");
      }

      @Override
      public boolean isAlive(OsdId osd) {
        return next.isAlive(osd);
      }
    };
  }

  // ---- polling

  /** Starts to take part, unless the client does so already or the cluster has no snapshots yet. */
  public void register() {
    if (!isPolling
        && !hasEnded
        && !isExempt
        && ClusterFeature.SNAPSHOTS.isEnabled(cluster.view())) {
      isPolling = true;
      leaseEndNanos = timer.nanos();
      poll();
    }
  }

  /** Stops taking part, so that no snapshot waits for this client. */
  public CompletionStage<Result<Done>> leave() {
    boolean wasPolling = isPolling;
    hasEnded = true;
    isPolling = false;
    polls++;
    barrier.release(this::isOpen);
    if (wasPolling) {
      left =
          BackgroundExceptionHandler.ask(
              () -> new RetryExecutor(timer, LEAVE_TIMEOUT).whileUnanswered(this::sendLeave));
    }
    return left;
  }

  private CompletionStage<Result<Done>> sendLeave() {
    return cluster.askVolume(
        coordinator,
        r -> new VolumeCommand.Snapshots(new SnapshotRequest.Leave(client.id(), r, "")));
  }

  /** Sends a poll that supersedes all earlier ones. */
  private void poll() {
    if (!isPolling) {
      return;
    }
    if (!isHolding && client.isDone().getAsBoolean()) {
      var unused = leave();
      return;
    }
    long number = ++polls;
    long sentNanos = timer.nanos();
    long lastStep = step;
    Optional<Result<Done>> lastOutcome = outcome;
    boolean changed = hasChanged;
    timer.after(POLL_TIMEOUT, () -> unanswered(number, Duration.ZERO));
    var unused =
        BackgroundExceptionHandler.ask(
                () ->
                    cluster.<QuiesceStep>askVolume(
                        coordinator,
                        r ->
                            new VolumeCommand.Snapshots(
                                new SnapshotRequest.Poll(
                                    client.id(),
                                    client.label(),
                                    number,
                                    lastStep,
                                    lastOutcome,
                                    changed,
                                    r,
                                    ""))))
            .thenAccept(
                reply -> {
                  if (number == polls
                      && reply instanceof Result.Ok<QuiesceStep>(QuiesceStep next)) {
                    answered(next, sentNanos);
                  } else {
                    unanswered(
                        number,
                        reply instanceof Result.Failed<QuiesceStep> f && f.errno() != Errno.EAGAIN
                            ? POLL_TIMEOUT
                            : RETRY_DELAY);
                  }
                });
  }

  private void unanswered(long number, Duration pause) {
    if (number == polls) {
      long retry = ++polls;
      isUnreachable = true;
      barrier.release(this::isOpen);
      timer.after(
          pause,
          () -> {
            if (retry == polls) {
              poll();
            }
          });
    }
  }

  private void answered(QuiesceStep next, long sentNanos) {
    isUnreachable = false;
    leaseEndNanos = sentNanos + LEASE.toNanos();
    if (next.id() != step) {
      begin(next);
    }
    barrier.release(this::isOpen);
    poll();
  }

  private void begin(QuiesceStep next) {
    boolean wasHolding = isHolding;
    step = next.id();
    outcome = Optional.empty();
    informed = next.informed();
    isHolding =
        next.action() == QuiesceStep.Action.HOLD && rules.contains(SnapshotSafetyRule.HOLD_CLIENTS);
    switch (next.action()) {
      case RUN ->
          outcome =
              Optional.of(
                  wasHolding || !rules.contains(SnapshotSafetyRule.HOLD_CLIENTS)
                      ? Result.ok(Done.DONE)
                      : Result.failed(Errno.ETIMEDOUT));
      case FLUSH -> flush(next.id());
      case HOLD -> {
        timer.after(
            Duration.ofMillis(next.holdMillis()),
            () -> {
              if (step == next.id()) {
                isHolding = false;
                barrier.release(this::isOpen);
              }
            });
        if (rules.contains(SnapshotSafetyRule.FLUSH_IN_HOLD)) {
          flush(next.id());
        } else {
          outcome = Optional.of(Result.ok(Done.DONE));
        }
      }
    }
  }

  private void flush(long ofStep) {
    CompletableFuture<Result<Done>> flushed =
        barrier
            .earlierCalls()
            .thenCompose(ended -> BackgroundExceptionHandler.ask(client.flush()))
            .toCompletableFuture();
    if (flushed.isDone()) {
      outcome = Optional.of(flushed.join());
    } else {
      var unused =
          flushed.thenAccept(
              result -> {
                if (step == ofStep) {
                  outcome = Optional.of(result);
                  poll();
                }
              });
    }
  }
}
