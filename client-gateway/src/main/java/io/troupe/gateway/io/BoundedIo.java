package io.troupe.gateway.io;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.Transfer;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Limits one file's concurrent requests to one OSD to a number that its Replica entity accepts.
 * Retries a request that times out, or that the OSD refuses because other clients use the file too.
 * Returns EAGAIN if the data turns out to have migrated to another OSD.
 */
public final class BoundedIo {
  /** An eighth of the OSD's limit, {@code troupe.osd.max-waiting}, which all clients share. */
  static final int MAX_UNDER_WAY = 125;

  /**
   * The queue limit; further requests are refused. The callers own the buffers of queued requests.
   */
  static final int MAX_WAITING = 4096;

  /** While an OSD is unreachable, the MRC is asked for the file's location at most this often. */
  private static final long LOOK_NANOS = 1_000_000_000L;

  private final ObjectIo below;
  private final Retry retry;
  private final Whereabouts whereabouts;

  /** Set once any migration is detected. Only then do requests check for one. */
  private volatile boolean anyMoved;

  private final Map<Key, Gate> gates = new ConcurrentHashMap<>();

  public BoundedIo(ObjectIo below, Retry retry) {
    this(below, retry, Whereabouts.UNKNOWN);
  }

  public BoundedIo(ObjectIo below, Retry retry, Whereabouts whereabouts) {
    this.below = below;
    this.retry = retry;
    this.whereabouts = whereabouts;
  }

  /** Returns a new instance whose attempts pass through a filter. */
  BoundedIo through(UnaryOperator<ObjectIo> filter) {
    return new BoundedIo(filter.apply(below), retry, whereabouts);
  }

  private record Key(FileId file, OsdId osd) {}

  /** Modified only inside the map's compute calls, and removed when no request is in flight. */
  private static final class Gate {
    int underWay;
    boolean draining;

    /**
     * The version of the file's location from which on the OSD has none of its data; 0 if unknown.
     */
    int movedIn;

    /** When the location was last requested. */
    long lookedAt;

    final Queue<Waiting> waiting = new ArrayDeque<>(0);
  }

  /**
   * A request that may have to wait for a slot.
   *
   * @param claimed set by the thread that sends the request or times it out
   */
  private record Waiting(
      ObjectRequest request,
      MemorySegment memory,
      AtomicBoolean claimed,
      CompletableFuture<Result<Transfer>> done) {}

  private enum Entry {
    SENT,
    WAITS,
    REFUSED
  }

  /**
   * Reads or writes the buffer, depending on the request's kind. A failed request is never executed
   * later.
   *
   * @param memory has the request's length, and belongs to the call until the stage completes
   */
  public CompletionStage<Result<Transfer>> transfer(
      OsdId osd, ObjectRequest request, MemorySegment memory) {
    Key key = new Key(request.file(), osd);
    Waiting mine = new Waiting(request, memory, new AtomicBoolean(), new CompletableFuture<>());
    switch (enter(key, mine)) {
      case SENT -> send(key, mine);
      case WAITS -> expireAfter(retry.begin(() -> below.isThere(osd)), osd, mine);
      case REFUSED ->
          mine.done()
              .complete(
                  Result.failed(
                      Errno.EIO, "too many requests for one file are queued for OSD " + osd));
    }
    return mine.done();
  }

  /**
   * One attempt, for a caller that has its own bound and retries; see {@link ObjectIo#transfer}.
   */
  CompletionStage<Result<Transfer>> once(
      OsdId osd, ObjectRequest request, MemorySegment memory, Duration patience) {
    return below.transfer(osd, request, memory, patience);
  }

  private Entry enter(Key key, Waiting w) {
    Entry[] entry = {Entry.REFUSED};
    gates.compute(
        key,
        (k, known) -> {
          Gate g = known == null ? new Gate() : known;
          if (g.underWay < MAX_UNDER_WAY && g.waiting.isEmpty()) {
            g.underWay++;
            entry[0] = Entry.SENT;
          } else if (g.waiting.size() < MAX_WAITING) {
            g.waiting.add(w);
            entry[0] = Entry.WAITS;
          }
          return g;
        });
    return entry[0];
  }

  /** See {@link ObjectIo#isThere}. */
  boolean isThere(OsdId osd) {
    return below.isThere(osd);
  }

  private void expireAfter(Retry.Tries tries, OsdId osd, Waiting w) {
    retry
        .timer()
        .after(
            tries.left(),
            () -> {
              tries.look();
              if (tries.left().isZero()) {
                expire(osd, w);
              } else if (!w.claimed().get()) {
                expireAfter(tries, osd, w);
              }
            });
  }

  private static void expire(OsdId osd, Waiting w) {
    if (w.claimed().compareAndSet(false, true)) {
      w.done()
          .complete(
              Result.failed(
                  Errno.EIO,
                  "timed out in the queue behind the file's earlier requests to OSD " + osd));
    }
  }

  /** Sends a request, which keeps its slot while it waits for a busy or unreachable OSD. */
  private void send(Key key, Waiting w) {
    retry
        .whileAwayOrBusy(
            () -> isThereOrLooks(key),
            left ->
                anyMoved && hasMoved(key, w.request().viewVersion())
                    ? CompletableFuture.completedFuture(
                        Result.failed(
                            Errno.EAGAIN, "the file's data was migrated from OSD " + key.osd()))
                    // Half for the queue and half for the OSD, which thus never starts the request
                    // after the deadline.
                    : below.transfer(key.osd(), w.request(), w.memory(), left.dividedBy(2)))
        .whenComplete(
            (result, failure) -> {
              leave(key);
              if (failure == null) {
                w.done().complete(result);
              } else {
                w.done().completeExceptionally(failure);
              }
            });
  }

  /** Called after a failed attempt. Looks up the file's location if the OSD is unreachable. */
  private boolean isThereOrLooks(Key key) {
    boolean isThere = below.isThere(key.osd());
    if (!isThere && isToBeLookedFor(key)) {
      var unused =
          whereabouts
              .of(key.file())
              .thenAccept(
                  found -> {
                    if (found instanceof Result.Ok<XLocSet>(XLocSet x) && !x.has(key.osd())) {
                      moved(key, x.version());
                    }
                  });
    }
    return isThere;
  }

  private boolean isToBeLookedFor(Key key) {
    boolean[] isDue = {false};
    long now = retry.timer().nanos();
    gates.computeIfPresent(
        key,
        (k, g) -> {
          isDue[0] = g.lookedAt == 0 || now - g.lookedAt >= LOOK_NANOS;
          g.lookedAt = isDue[0] ? now : g.lookedAt;
          return g;
        });
    return isDue[0];
  }

  private void moved(Key key, int view) {
    gates.computeIfPresent(
        key,
        (k, g) -> {
          g.movedIn = view;
          return g;
        });
    anyMoved = true;
  }

  private boolean hasMoved(Key key, int view) {
    boolean[] has = {false};
    gates.computeIfPresent(
        key,
        (k, g) -> {
          has[0] = g.movedIn > view;
          return g;
        });
    return has[0];
  }

  private void leave(Key key) {
    gates.computeIfPresent(
        key,
        (k, g) -> {
          g.underWay--;
          return g.underWay == 0 && g.waiting.isEmpty() && !g.draining ? null : g;
        });
    for (Waiting next = next(key); next != null; next = next(key)) {
      if (next.claimed().compareAndSet(false, true)) {
        send(key, next);
      } else {
        gates.computeIfPresent(
            key,
            (k, g) -> {
              g.underWay--;
              return g;
            });
      }
      drained(key);
    }
  }

  /**
   * One thread at a time drains the queue in a loop. Immediate replies would otherwise recurse as
   * deep as the queue is long.
   */
  private @Nullable Waiting next(Key key) {
    Waiting[] next = new Waiting[1];
    gates.computeIfPresent(
        key,
        (k, g) -> {
          if (!g.draining && g.underWay < MAX_UNDER_WAY && !g.waiting.isEmpty()) {
            next[0] = g.waiting.remove();
            g.underWay++;
            g.draining = true;
          }
          return g.underWay == 0 && g.waiting.isEmpty() && !g.draining ? null : g;
        });
    return next[0];
  }

  private void drained(Key key) {
    gates.computeIfPresent(
        key,
        (k, g) -> {
          g.draining = false;
          return g.underWay == 0 && g.waiting.isEmpty() ? null : g;
        });
  }

  /** Returns the number of file and OSD pairs that have requests in flight. */
  int active() {
    return gates.size();
  }
}
