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
 * Keeps one file's requests to one OSD below what its Replica takes in, and asks again where it
 * refuses one all the same because other clients use the file, too, or where nobody answers. Then
 * the content may have moved to another OSD: EAGAIN says so.
 */
public final class BoundedIo {
  /** An eighth of the OSD's limit, {@code troupe.osd.max-waiting}, which all clients share. */
  static final int MAX_UNDER_WAY = 125;

  /** Behind those; more are refused. The callers hold their memory. */
  static final int MAX_WAITING = 4096;

  /** An OSD that is away is asked for again and again: the MRC hears of it once in this time. */
  private static final long LOOK_NANOS = 1_000_000_000L;

  private final ObjectIo below;
  private final Retry retry;
  private final Whereabouts whereabouts;

  /** Some content was found to have moved, so that requests have to look whether theirs has. */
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

  /** Another one, whose attempts pass a filter. */
  BoundedIo through(UnaryOperator<ObjectIo> filter) {
    return new BoundedIo(filter.apply(below), retry, whereabouts);
  }

  private record Key(FileId file, OsdId osd) {}

  /** Changed only while the map computes its key; gone when nothing is under way. */
  private static final class Gate {
    int underWay;
    boolean draining;

    /** From this view of the file on the OSD has nothing of it; 0 where none is known. */
    int movedIn;

    /** When it was asked whether there is one. */
    long lookedAt;

    final Queue<Waiting> waiting = new ArrayDeque<>(0);
  }

  /**
   * @param claimed by whoever sends it, or lets it fail because it waited too long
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
   * Reads into the memory or writes it, by the request's kind. What has failed is not carried out
   * any more.
   *
   * @param memory of the request's length; belongs to the call until the stage completes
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
                  Result.failed(Errno.EIO, "too many requests of one file wait for OSD " + osd));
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
                  Errno.EIO, "earlier requests of the file are not answered by OSD " + osd));
    }
  }

  /** Keeps its place among those under way while it waits for an OSD that is busy or away. */
  private void send(Key key, Waiting w) {
    retry
        .whileAwayOrBusy(
            () -> isThereOrLooks(key),
            left ->
                anyMoved && hasMoved(key, w.request().viewVersion())
                    ? CompletableFuture.completedFuture(
                        Result.failed(Errno.EAGAIN, "the content has moved from OSD " + key.osd()))
                    // Half for its turn and half for the OSD: so that does not begin it after the
                    // end.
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

  /** Asked when an attempt has failed. */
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
   * One thread at a time takes from the queue, in a loop: answers that come at once would else nest
   * as deep as the queue is long.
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

  /** Files and OSDs that something is under way to. */
  int active() {
    return gates.size();
  }
}
