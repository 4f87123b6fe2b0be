package io.troupe.transport;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;

/**
 * A request that an OSD has admitted and not yet answered. It can start until its deadline unless
 * it is dropped; the first of start and drop wins. Thread-safe.
 */
final class InFlightOsdRequest implements ObjectResponder {
  /** Receives the single reply, on any thread. */
  interface ReplySink {
    /** Sends a success. The bytes are copied before the call returns. */
    void ok(InFlightOsdRequest request, MemorySegment bytes, ObjectIoResult result);

    void failed(InFlightOsdRequest request, Errno errno, String detail);

    /** See {@link ObjectResponder#knowsSpans}. */
    default boolean knowsSpans() {
      return true;
    }

    /** See {@link ObjectResponder#untrustedClient}. */
    default Optional<CertificateSubject> untrustedClient() {
      return Optional.empty();
    }
  }

  private enum State {
    /** Waiting for the rest of the payload, or for the disk. */
    WAITS,
    BEGUN,
    OVER
  }

  private final ObjectRequest request;
  private final PooledNativeBuffer payload;
  private final long startDeadline;
  private final LongSupplier clock;
  private final ObjectStreamSafetyRules rules;
  private final ReplySink replySink;
  private final AtomicReference<State> state = new AtomicReference<>(State.WAITS);

  InFlightOsdRequest(
      ObjectRequest request,
      PooledNativeBuffer payload,
      long startDeadline,
      LongSupplier clock,
      ObjectStreamSafetyRules rules,
      ReplySink replySink) {
    this.request = request;
    this.payload = payload;
    this.startDeadline = startDeadline;
    this.clock = clock;
    this.rules = rules;
    this.replySink = replySink;
  }

  ObjectRequest request() {
    return request;
  }

  /**
   * Returns the payload, which must not be filled any further once the request has stopped waiting.
   */
  MemorySegment payload() {
    return payload.segment();
  }

  @Override
  public Optional<CertificateSubject> untrustedClient() {
    return replySink.untrustedClient();
  }

  @Override
  public boolean knowsSpans() {
    return replySink.knowsSpans();
  }

  boolean isWaiting() {
    return state.get() == State.WAITS;
  }

  @Override
  public boolean begin() {
    return !dropIfLate() && state.compareAndSet(State.WAITS, State.BEGUN);
  }

  @Override
  public boolean isLate() {
    return rules.isEnabled(ObjectStreamSafetyRules.Rule.DEADLINE)
        && clock.getAsLong() - startDeadline > 0;
  }

  /**
   * Fails the request if it has not started by its deadline. Returns whether the deadline has
   * passed.
   */
  boolean dropIfLate() {
    boolean late = isLate();
    if (late) {
      drop("the OSD did not start the request before its deadline");
    }
    return late;
  }

  /** Fails the request unless it has already started. */
  void drop(String reason) {
    if (state.compareAndSet(State.WAITS, State.OVER)) {
      payload.close();
      replySink.failed(this, Errno.ETIMEDOUT, reason);
    }
  }

  @Override
  public void ok(MemorySegment bytes, long incarnation) {
    ok(bytes, new ObjectIoResult.Transferred(request.transferred(bytes.byteSize()), incarnation));
  }

  @Override
  public void ok(MemorySegment bytes, ObjectIoResult result) {
    long expected =
        switch (request.kind()) {
          case READ -> request.lengthBytes();
          case WRITE, PUNCH, SHOW -> 0;
          case BATCH, CACHE -> Math.min(bytes.byteSize(), request.lengthBytes());
        };
    if (bytes.byteSize() != expected) {
      failed(
          Errno.EIO, "the OSD answered with " + bytes.byteSize() + " bytes instead of " + expected);
    } else if (tryFinish()) {
      replySink.ok(this, bytes, result);
    }
  }

  @Override
  public void failed(Errno errno, String detail) {
    if (tryFinish()) {
      replySink.failed(this, errno, detail);
    }
  }

  /** Returns true only for the first reply. A second one would release another request's credit. */
  private boolean tryFinish() {
    boolean first = state.getAndSet(State.OVER) != State.OVER;
    if (first) {
      payload.close();
    }
    return first;
  }
}
