package io.troupe.gateway.io;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.TransferResult;
import io.troupe.gateway.actor.GatewayMailbox;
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
public final class ThrottledObjectIo {
  /** An eighth of the OSD's limit, {@code troupe.osd.max-waiting}, which all clients share. */
  static final int MAX_IN_FLIGHT = 125;

  /**
   * The queue limit; further requests are refused. The callers own the buffers of queued requests.
   */
  static final int MAX_WAITING = 4096;

  /** While an OSD is unreachable, the MRC is asked for the file's location at most this often. */
  private static final long LOCATE_INTERVAL_NANOS = 1_000_000_000L;

  private final ObjectIo delegate;
  private final Retry retry;
  private final FileDataLocator fileDataLocator;

  /** Set once any migration is detected. Only then do requests check for one. */
  private volatile boolean anyMigrated;

  private final Map<Key, RequestQueue> queues = new ConcurrentHashMap<>();

  public ThrottledObjectIo(ObjectIo delegate, Retry retry) {
    this(delegate, retry, FileDataLocator.UNKNOWN);
  }

  public ThrottledObjectIo(ObjectIo delegate, Retry retry, FileDataLocator fileDataLocator) {
    this.delegate = delegate;
    this.retry = retry;
    this.fileDataLocator = fileDataLocator;
  }

  /** Returns a new instance whose attempts pass through a filter. */
  ThrottledObjectIo withFilter(UnaryOperator<ObjectIo> filter) {
    return new ThrottledObjectIo(filter.apply(delegate), retry, fileDataLocator);
  }

  /** See {@link StripedIo#in}. */
  ThrottledObjectIo in(GatewayMailbox mailbox) {
    return new ThrottledObjectIo(
        new GatewayObjectIo(delegate, mailbox, retry.timer()), retry.in(mailbox), fileDataLocator);
  }

  private record Key(FileId file, OsdId osd) {}

  /** Modified only inside the map's compute calls, and removed when no request is in flight. */
  private static final class RequestQueue {
    int inFlight;
    boolean draining;

    /**
     * The version of the file's location from which on the OSD has none of its data; 0 if unknown.
     */
    int migratedInView;

    /** When the location was last requested. */
    long locatedAtNanos;

    final Queue<QueuedRequest> waiting = new ArrayDeque<>(0);
  }

  /**
   * A request that may have to wait for a slot.
   *
   * @param claimed set by the thread that sends the request or times it out
   */
  private record QueuedRequest(
      ObjectRequest request,
      MemorySegment memory,
      AtomicBoolean claimed,
      CompletableFuture<Result<TransferResult>> done) {}

  private enum Admission {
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
  public CompletionStage<Result<TransferResult>> transfer(
      OsdId osd, ObjectRequest request, MemorySegment memory) {
    Key key = new Key(request.file(), osd);
    QueuedRequest mine =
        new QueuedRequest(request, memory, new AtomicBoolean(), new CompletableFuture<>());
    switch (admit(key, mine)) {
      case SENT -> send(key, mine);
      case WAITS -> expireAfter(retry.begin(() -> delegate.isAlive(osd)), osd, mine);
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
  CompletionStage<Result<TransferResult>> transferOnce(
      OsdId osd, ObjectRequest request, MemorySegment memory, Duration timeout) {
    return delegate.transfer(osd, request, memory, timeout);
  }

  private Admission admit(Key key, QueuedRequest w) {
    Admission[] entry = {Admission.REFUSED};
    queues.compute(
        key,
        (k, known) -> {
          RequestQueue g = known == null ? new RequestQueue() : known;
          if (g.inFlight < MAX_IN_FLIGHT && g.waiting.isEmpty()) {
            g.inFlight++;
            entry[0] = Admission.SENT;
          } else if (g.waiting.size() < MAX_WAITING) {
            g.waiting.add(w);
            entry[0] = Admission.WAITS;
          }
          return g;
        });
    return entry[0];
  }

  /** See {@link ObjectIo#isAlive}. */
  boolean isAlive(OsdId osd) {
    return delegate.isAlive(osd);
  }

  private void expireAfter(Retry.Tries tries, OsdId osd, QueuedRequest w) {
    retry
        .timer()
        .after(
            tries.remaining(),
            () -> {
              tries.checkAlive();
              if (tries.remaining().isZero()) {
                expire(osd, w);
              } else if (!w.claimed().get()) {
                expireAfter(tries, osd, w);
              }
            });
  }

  private static void expire(OsdId osd, QueuedRequest w) {
    if (w.claimed().compareAndSet(false, true)) {
      w.done()
          .complete(
              Result.failed(
                  Errno.EIO,
                  "timed out in the queue behind the file's earlier requests to OSD " + osd));
    }
  }

  /** Sends a request, which keeps its slot while it waits for a busy or unreachable OSD. */
  private void send(Key key, QueuedRequest w) {
    retry
        .whileUnavailable(
            () -> checkAliveOrLocate(key),
            left ->
                anyMigrated && hasMigrated(key, w.request().viewVersion())
                    ? CompletableFuture.completedFuture(
                        Result.failed(
                            Errno.EAGAIN, "the file's data was migrated from OSD " + key.osd()))
                    // Half for the queue and half for the OSD, which thus never starts the request
                    // after the deadline.
                    : delegate.transfer(key.osd(), w.request(), w.memory(), left.dividedBy(2)))
        .whenComplete(
            (result, failure) -> {
              releaseSlot(key);
              if (failure == null) {
                w.done().complete(result);
              } else {
                w.done().completeExceptionally(failure);
              }
            });
  }

  /** Called after a failed attempt. Looks up the file's location if the OSD is unreachable. */
  private boolean checkAliveOrLocate(Key key) {
    boolean isAlive = delegate.isAlive(key.osd());
    if (!isAlive && isLocateDue(key)) {
      var unused =
          fileDataLocator
              .locate(key.file())
              .thenAccept(
                  found -> {
                    if (found instanceof Result.Ok<XLocSet>(XLocSet x) && !x.has(key.osd())) {
                      markMigrated(key, x.version());
                    }
                  });
    }
    return isAlive;
  }

  private boolean isLocateDue(Key key) {
    boolean[] isDue = {false};
    long now = retry.timer().nanos();
    queues.computeIfPresent(
        key,
        (k, g) -> {
          isDue[0] = g.locatedAtNanos == 0 || now - g.locatedAtNanos >= LOCATE_INTERVAL_NANOS;
          g.locatedAtNanos = isDue[0] ? now : g.locatedAtNanos;
          return g;
        });
    return isDue[0];
  }

  private void markMigrated(Key key, int view) {
    queues.computeIfPresent(
        key,
        (k, g) -> {
          g.migratedInView = view;
          return g;
        });
    anyMigrated = true;
  }

  private boolean hasMigrated(Key key, int view) {
    boolean[] has = {false};
    queues.computeIfPresent(
        key,
        (k, g) -> {
          has[0] = g.migratedInView > view;
          return g;
        });
    return has[0];
  }

  private void releaseSlot(Key key) {
    queues.computeIfPresent(
        key,
        (k, g) -> {
          g.inFlight--;
          return g.inFlight == 0 && g.waiting.isEmpty() && !g.draining ? null : g;
        });
    for (QueuedRequest next = next(key); next != null; next = next(key)) {
      if (next.claimed().compareAndSet(false, true)) {
        send(key, next);
      } else {
        queues.computeIfPresent(
            key,
            (k, g) -> {
              g.inFlight--;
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
  private @Nullable QueuedRequest next(Key key) {
    QueuedRequest[] next = new QueuedRequest[1];
    queues.computeIfPresent(
        key,
        (k, g) -> {
          if (!g.draining && g.inFlight < MAX_IN_FLIGHT && !g.waiting.isEmpty()) {
            next[0] = g.waiting.remove();
            g.inFlight++;
            g.draining = true;
          }
          return g.inFlight == 0 && g.waiting.isEmpty() && !g.draining ? null : g;
        });
    return next[0];
  }

  private void drained(Key key) {
    queues.computeIfPresent(
        key,
        (k, g) -> {
          g.draining = false;
          return g.inFlight == 0 && g.waiting.isEmpty() ? null : g;
        });
  }

  /** Returns the number of file and OSD pairs that have requests in flight. */
  int active() {
    return queues.size();
  }
}
