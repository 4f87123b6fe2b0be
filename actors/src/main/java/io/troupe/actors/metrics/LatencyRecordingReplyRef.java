package io.troupe.actors.metrics;

import io.troupe.actors.errors.Result;
import java.util.function.ObjLongConsumer;
import org.apache.pekko.actor.ActorPath;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A {@code replyTo} that records the outcome and latency of its request, whichever code replies. It
 * cannot be watched, and is serialized as the reference that it wraps.
 */
public final class LatencyRecordingReplyRef<T> implements ActorRef<Result<T>> {
  private static final long serialVersionUID = 1;

  private final ActorRef<Result<T>> target;
  private final OperationRecorder stats;
  private final ObjLongConsumer<T> onSuccess;
  private final long startNanos = System.nanoTime();

  /** Starts the clock. {@code onSuccess} gets the value and the latency in nanoseconds. */
  public LatencyRecordingReplyRef(
      ActorRef<Result<T>> target, OperationRecorder stats, ObjLongConsumer<T> onSuccess) {
    this.target = target instanceof LatencyRecordingReplyRef<T> earlier ? earlier.target : target;
    this.stats = stats;
    this.onSuccess = onSuccess;
  }

  public LatencyRecordingReplyRef(ActorRef<Result<T>> target, OperationRecorder stats) {
    this(target, stats, (value, nanos) -> {});
  }

  public static ActorRef<?> unwrap(ActorRef<?> ref) {
    return ref instanceof LatencyRecordingReplyRef<?> metered ? metered.target : ref;
  }

  /**
   * Records a success for a request whose reply another node will send, and returns its address.
   */
  public static <T> ActorRef<Result<T>> forwarded(ActorRef<Result<T>> ref) {
    if (ref instanceof LatencyRecordingReplyRef<T> metered) {
      metered.stats.record(OperationOutcomeCategory.OK, System.nanoTime() - metered.startNanos);
      return metered.target;
    }
    return ref;
  }

  @Override
  public void tell(Result<T> result) {
    long nanos = System.nanoTime() - startNanos;
    switch (result) {
      case Result.Ok<T> ok -> {
        stats.record(OperationOutcomeCategory.OK, nanos);
        onSuccess.accept(ok.value(), nanos);
      }
      case Result.Failed<T> failed ->
          stats.record(OperationOutcomeCategory.of(failed.errno()), nanos);
    }
    target.tell(result);
  }

  @Override
  public <U extends Result<T>> ActorRef<U> narrow() {
    return unsafeUpcast();
  }

  @Override
  @SuppressWarnings("unchecked") // unchecked by contract
  public <U> ActorRef<U> unsafeUpcast() {
    return (ActorRef<U>) this;
  }

  @Override
  public ActorPath path() {
    return target.path();
  }

  @Override
  public int compareTo(ActorRef<?> other) {
    return target.compareTo(unwrap(other));
  }
}
