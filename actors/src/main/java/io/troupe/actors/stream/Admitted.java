package io.troupe.actors.stream;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.security.Bearer;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;

/**
 * A request that an OSD has taken in, until it is answered. It may be begun until its deadline, and
 * unless it was dropped before: whoever is first decides. Thread-safe.
 */
final class Admitted implements Responder {
  /** Takes the one answer, on any thread. */
  interface Asker {
    /**
     * The bytes are copied before it returns.
     *
     * @param end see {@link Transfer}, as for the rank
     */
    void ok(Admitted request, MemorySegment bytes, long incarnation, long end, long rank);

    void failed(Admitted request, Errno errno, String detail);

    /** See {@link Responder#guest}. */
    default Optional<Bearer> guest() {
      return Optional.empty();
    }
  }

  private enum State {
    /** For the rest of its bytes, or for the disk. */
    WAITS,
    BEGUN,
    OVER
  }

  private final ObjectRequest request;
  private final StreamBuffer payload;
  private final long beginBy;
  private final LongSupplier clock;
  private final Rules rules;
  private final Asker asker;
  private final AtomicReference<State> state = new AtomicReference<>(State.WAITS);

  Admitted(
      ObjectRequest request,
      StreamBuffer payload,
      long beginBy,
      LongSupplier clock,
      Rules rules,
      Asker asker) {
    this.request = request;
    this.payload = payload;
    this.beginBy = beginBy;
    this.clock = clock;
    this.rules = rules;
    this.asker = asker;
  }

  ObjectRequest request() {
    return request;
  }

  /** Not to be touched any more when it does not wait. */
  MemorySegment payload() {
    return payload.segment();
  }

  @Override
  public Optional<Bearer> guest() {
    return asker.guest();
  }

  boolean waits() {
    return state.get() == State.WAITS;
  }

  @Override
  public boolean begin() {
    return !dropIfLate() && state.compareAndSet(State.WAITS, State.BEGUN);
  }

  @Override
  public boolean isLate() {
    return rules.keep(Rules.Rule.DEADLINE) && clock.getAsLong() - beginBy > 0;
  }

  /** Answers it unless it was begun in time; whether it is late. */
  boolean dropIfLate() {
    boolean late = isLate();
    if (late) {
      drop("the OSD did not come to it in time");
    }
    return late;
  }

  /** It will not be begun any more, if it was not before. */
  void drop(String why) {
    if (state.compareAndSet(State.WAITS, State.OVER)) {
      payload.close();
      asker.failed(this, Errno.ETIMEDOUT, why);
    }
  }

  @Override
  public void ok(MemorySegment bytes, long incarnation) {
    ok(bytes, incarnation, 0);
  }

  @Override
  public void ok(MemorySegment bytes, long incarnation, long rank) {
    read(bytes, incarnation, 0, rank);
  }

  @Override
  public void read(MemorySegment bytes, long incarnation, int truncateEpoch, long rank) {
    long expected =
        switch (request.kind()) {
          case READ -> request.lengthBytes();
          case WRITE, PUNCH, SHOW -> 0;
          case BATCH -> Math.min(bytes.byteSize(), request.lengthBytes());
        };
    if (bytes.byteSize() != expected) {
      failed(Errno.EIO, "answered with " + bytes.byteSize() + " bytes of " + expected);
    } else if (isFirst()) {
      asker.ok(this, bytes, incarnation, truncateEpoch, rank);
    }
  }

  @Override
  public void appended(long end, long incarnation) {
    appended(end, incarnation, 0);
  }

  @Override
  public void appended(long end, long incarnation, long rank) {
    if (isFirst()) {
      asker.ok(this, MemorySegment.NULL, incarnation, end, rank);
    }
  }

  @Override
  public void failed(Errno errno, String detail) {
    if (isFirst()) {
      asker.failed(this, errno, detail);
    }
  }

  /** A second answer would give credit back that belongs to another request. */
  private boolean isFirst() {
    boolean first = state.getAndSet(State.OVER) != State.OVER;
    if (first) {
      payload.close();
    }
    return first;
  }
}
