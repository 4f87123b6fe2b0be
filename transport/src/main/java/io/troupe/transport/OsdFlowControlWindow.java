package io.troupe.transport;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.stream.ObjectIoResult;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A client's flow control for one OSD: the requests in flight within the granted window, a bounded
 * queue behind it, and a deadline for each request. The caller supplies the time, and frames go to
 * a {@link FrameSink}. Any thread may submit. Everything else runs on the polling thread, so that a
 * destination is never written after its request has completed.
 *
 * <p>The caller's timeout applies once in the queue and again after sending, so that a long-queued
 * request does not expire on arrival. The OSD's start deadline is earlier by {@link
 * #requestTimeoutNanos}, or by a quarter of the timeout if that is less. The OSD thus never starts
 * a request that the caller considers failed, and has time to reply. An abandoned request keeps its
 * window space until the OSD replies, since more requests would only lengthen the OSD's queue.
 *
 * <p>A sender copies and encrypts outside the monitor, so that replies can be received meanwhile.
 * {@link #complete} never completes a request under a lock, because dependent stages may take locks
 * that submitting threads hold.
 */
final class OsdFlowControlWindow {
  /** The outcome of a submission. */
  enum SubmitResult {
    UNDER_WAY,
    QUEUED,
    /** The queue is full. */
    REFUSED,
    /** The connection has ended. */
    ENDED,
    /** The connection was closed for being idle. */
    RETIRED
  }

  /**
   * An OSD rejects expired requests within a second, and has started the others. If it does not
   * reply within this multiple of the request timeout, it has lost the request.
   */
  private static final int ABANDONED_TIMEOUT_FACTOR = 12;

  /** A timed-out request that still occupies the window. */
  private record AbandonedRequest(int bytes, long replyDeadlineNanos) {}

  private final long connection;
  private final int maxQueued;
  private final long requestTimeoutNanos;
  private final long sendTimeoutNanos;

  /**
   * Serializes the use of the sink, and keeps a request from failing while its payload is read.
   * Taken before the monitor.
   */
  private final ReentrantLock sendLock = new ReentrantLock();

  // Guarded by this.
  private final RemoteClockLowerBound osdClock = new RemoteClockLowerBound();
  private final Map<Long, PendingClientObjectRequest> inFlight = new HashMap<>();
  private final Map<Long, AbandonedRequest> abandoned = new HashMap<>();
  private final Deque<PendingClientObjectRequest> queued = new ArrayDeque<>();
  private @Nullable FrameSink out;
  private int frameVersion = ObjectStreamFrameHeader.VERSION;
  private long nextCorrelation;
  private long lastAnswered;
  private int bytesInFlight;
  private int windowBytes;
  private int windowRequests;
  private boolean isFull;
  private long fullSince;
  private boolean broken;
  private boolean isSending;
  private boolean ended;
  private boolean retired;
  private boolean paused;
  private long usedNanos;
  private long bulkBytes;

  /** Completions that arose under the lock. The thread that releases the lock runs them. */
  private final List<Runnable> deferredCompletions = new ArrayList<>();

  private volatile boolean hasDeferredCompletions;

  OsdFlowControlWindow(long connection, ObjectStreamSettings settings, long now) {
    this.connection = connection;
    this.maxQueued = settings.maxQueued();
    this.requestTimeoutNanos = settings.requestTimeout().toNanos();
    this.sendTimeoutNanos = settings.sendTimeout().toNanos();
    this.usedNanos = now;
  }

  /** Sets the version that the OSD has chosen. */
  synchronized void useFrameVersion(int version) {
    frameVersion = version;
  }

  synchronized ObjectStreamFrameHeader control(FrameBody body) {
    return ObjectStreamFrameHeader.control(frameVersion, connection, body);
  }

  /** Applies a new or changed window, and sends the requests that now fit. */
  void open(FrameSink to, int bytes, int requests, long now) {
    synchronized (this) {
      out = to;
      windowBytes = bytes;
      windowRequests = requests;
    }
    pump(now);
  }

  /** Completes a request on this thread, at once or after it releases the lock. */
  void complete(PendingClientObjectRequest p, Result<ObjectIoResult> result) {
    if (sendLock.isHeldByCurrentThread()) {
      synchronized (this) {
        deferredCompletions.add(() -> p.done().complete(result));
        hasDeferredCompletions = true;
      }
    } else {
      p.done().complete(result);
    }
  }

  private void runDeferredCompletions() {
    if (!hasDeferredCompletions || sendLock.isHeldByCurrentThread()) {
      return;
    }
    List<Runnable> all;
    synchronized (this) {
      all = List.copyOf(deferredCompletions);
      deferredCompletions.clear();
      hasDeferredCompletions = false;
    }
    all.forEach(Runnable::run);
  }

  /** Records a timestamp of the OSD's clock. */
  synchronized void onOsdClock(long osdTime, long now) {
    osdClock.onTimestamp(osdTime, now);
  }

  /** Records the timestamp in the reply to a ping that was sent at the given local time. */
  synchronized void onOsdClock(long osdTime, long sentAt, long now) {
    osdClock.onReply(osdTime, sentAt, now);
  }

  SubmitResult submit(PendingClientObjectRequest p, long now) {
    SubmitResult result =
        withSendLock(
            () -> {
              SubmitResult entered = enqueue(p, now);
              sendQueued(now);
              return entered == SubmitResult.QUEUED && isAllSent()
                  ? SubmitResult.UNDER_WAY
                  : entered;
            });
    if (result != SubmitResult.UNDER_WAY && !isBackPressured()) {
      pump(now); // a reply may have made room, and found the lock taken
    }
    runDeferredCompletions();
    return result;
  }

  private <T> T withSendLock(Supplier<T> action) {
    sendLock.lock();
    try {
      return action.get();
    } finally {
      sendLock.unlock();
    }
  }

  private synchronized boolean isAllSent() {
    return queued.isEmpty() && !isBackPressured();
  }

  private synchronized SubmitResult enqueue(PendingClientObjectRequest p, long now) {
    if (retired) {
      return SubmitResult.RETIRED;
    }
    if (ended) {
      return SubmitResult.ENDED;
    }
    usedNanos = now;
    if (queued.size() >= maxQueued) {
      return SubmitResult.REFUSED;
    }
    p.deadlineNanos = now + p.timeoutNanos();
    if (bytesInFlight + p.bytes() > TermLengths.LIGHT / 4 || isFull) {
      bulkBytes += p.bytes();
    }
    queued.add(p);
    return SubmitResult.QUEUED;
  }

  /**
   * Sends as many queued requests as the window and the stream accept, unless another thread is
   * doing so.
   */
  void pump(long now) {
    boolean accepts = true;
    while (accepts && maySend() && sendLock.tryLock()) {
      try {
        accepts = sendQueued(now);
      } finally {
        sendLock.unlock();
      }
    }
    runDeferredCompletions();
  }

  private synchronized boolean maySend() {
    return out != null
        && !isSending
        && !paused
        && !broken
        && !ended
        && !queued.isEmpty()
        && fits(queued.element());
  }

  /**
   * Returns whether the stream may accept more. A synchronous reply that reenters it sends nothing.
   */
  private boolean sendQueued(long now) {
    while (maySend()) {
      if (!sendNext(now)) {
        return false;
      }
    }
    return true;
  }

  private boolean sendNext(long now) {
    FrameSink to;
    PendingClientObjectRequest p;
    int version;
    long correlation;
    long waitsUntil;
    long startDeadline;
    synchronized (this) {
      if (!maySend()) {
        return true; // the OSD has shrunk the window
      }
      to = Objects.requireNonNull(out);
      version = frameVersion;
      p = queued.remove();
      isSending = true;
      correlation = nextCorrelation++;
      // Register before sending, since an in-process OSD may reply synchronously.
      inFlight.put(correlation, p);
      bytesInFlight += p.bytes();
      waitsUntil = p.deadlineNanos;
      p.deadlineNanos = now + p.timeoutNanos();
      startDeadline =
          osdClock.toRemoteTime(
              p.deadlineNanos - Math.min(requestTimeoutNanos, p.timeoutNanos() / 4));
    }
    try {
      return onSent(
          to.trySend(version, connection, correlation, startDeadline, p),
          correlation,
          p,
          waitsUntil,
          now);
    } catch (RuntimeException e) {
      // The caller has closed the memory or confined it to a thread. Only this request fails.
      remove(correlation);
      complete(
          p, Result.failed(Errno.EIO, "the request's buffer cannot be read: " + e.getMessage()));
      return true;
    } finally {
      synchronized (this) {
        isSending = false;
      }
    }
  }

  private synchronized boolean onSent(
      FrameSink.SendResult sendResult,
      long correlation,
      PendingClientObjectRequest p,
      long waitsUntil,
      long now) {
    switch (sendResult) {
      case DONE -> isFull = false;
      case FULL -> {
        requeue(correlation, p, waitsUntil);
        if (!isFull) {
          isFull = true;
          fullSince = now;
        }
      }
      case GONE -> {
        requeue(correlation, p, waitsUntil);
        broken = true;
      }
    }
    return sendResult == FrameSink.SendResult.DONE;
  }

  private void requeue(long correlation, PendingClientObjectRequest p, long waitsUntil) {
    inFlight.remove(correlation);
    bytesInFlight -= p.bytes();
    p.deadlineNanos = waitsUntil;
    queued.addFirst(p);
  }

  /** Sends a control frame. */
  FrameSink.SendResult trySend(ObjectStreamFrameHeader frame) {
    return withSendLock(
        () ->
            sink()
                .map(to -> to.trySend(frame, MemorySegment.NULL))
                .orElse(FrameSink.SendResult.GONE));
  }

  private synchronized Optional<FrameSink> sink() {
    return ended ? Optional.empty() : Optional.ofNullable(out);
  }

  private boolean fits(PendingClientObjectRequest p) {
    return requestsInFlight() < windowRequests && bytesInFlight + p.bytes() <= windowBytes;
  }

  /** Returns the in-flight request with the given correlation id. */
  synchronized Optional<PendingClientObjectRequest> find(long correlation) {
    return Optional.ofNullable(inFlight.get(correlation));
  }

  /** Removes a request from the window and sends those that now fit. Empty if it was abandoned. */
  Optional<PendingClientObjectRequest> finish(long correlation, long now) {
    boolean isBeingSent;
    synchronized (this) {
      lastAnswered = correlation;
      isBeingSent = isSending && correlation == nextCorrelation - 1;
    }
    // An OSD may refuse a request by its header, while the sender still reads the payload.
    Optional<PendingClientObjectRequest> p =
        isBeingSent ? withSendLock(() -> remove(correlation)) : remove(correlation);
    pump(now);
    return p;
  }

  private synchronized Optional<PendingClientObjectRequest> remove(long correlation) {
    PendingClientObjectRequest p = inFlight.remove(correlation);
    AbandonedRequest late = abandoned.remove(correlation);
    bytesInFlight -= (p == null ? 0 : p.bytes()) + (late == null ? 0 : late.bytes());
    return Optional.ofNullable(p);
  }

  /**
   * Keeps requests from expiring before the given time, because they wait behind other data. A
   * request that a whole window has overtaken waits for something else. Start deadlines that the
   * OSD has received stay as they are.
   */
  synchronized void extendDeadlines(long until) {
    inFlight.forEach(
        (correlation, p) -> {
          if (lastAnswered - correlation < windowRequests) {
            p.extendDeadline(until);
          }
        });
    queued.stream()
        .filter(PendingClientObjectRequest::mayStartLate)
        .forEach(p -> p.extendDeadline(until));
  }

  /** Removes and returns the expired requests. */
  List<PendingClientObjectRequest> expire(long now) {
    List<PendingClientObjectRequest> late = withSendLock(() -> removeExpired(now));
    pump(now);
    return late;
  }

  private synchronized List<PendingClientObjectRequest> removeExpired(long now) {
    List<PendingClientObjectRequest> late = new ArrayList<>(0);
    for (Iterator<Map.Entry<Long, PendingClientObjectRequest>> i = inFlight.entrySet().iterator();
        i.hasNext(); ) {
      Map.Entry<Long, PendingClientObjectRequest> e = i.next();
      PendingClientObjectRequest p = e.getValue();
      if (now - p.deadlineNanos > 0) {
        i.remove();
        late.add(p);
        abandoned.put(
            e.getKey(),
            new AbandonedRequest(p.bytes(), now + ABANDONED_TIMEOUT_FACTOR * requestTimeoutNanos));
      }
    }
    queued.removeIf(p -> now - p.deadlineNanos > 0 && late.add(p));
    isFull = isFull && !queued.isEmpty();
    return late;
  }

  /**
   * Stops accepting requests if the window is empty and has been idle that long. Returns whether it
   * has stopped.
   */
  synchronized boolean retire(long now, long idleNanos) {
    retired |= !ended && isEmpty() && now - usedNanos > idleNanos;
    return retired;
  }

  synchronized boolean isRetired() {
    return retired;
  }

  /** Removes and returns all pending requests, and refuses further ones. */
  List<PendingClientObjectRequest> end() {
    return withSendLock(this::removeAll);
  }

  private synchronized List<PendingClientObjectRequest> removeAll() {
    ended = true;
    List<PendingClientObjectRequest> all = new ArrayList<>(inFlight.values());
    all.addAll(queued);
    inFlight.clear();
    abandoned.clear();
    queued.clear();
    bytesInFlight = 0;
    return all;
  }

  /**
   * Whether the stream is closed or has been blocked for too long, or the OSD has not replied to a
   * long-abandoned request.
   */
  synchronized boolean isLost(long now) {
    return broken
        || (isFull && now - fullSince > sendTimeoutNanos)
        || abandoned.values().stream().anyMatch(g -> now - g.replyDeadlineNanos() > 0);
  }

  /** Whether a request fits into the window but the stream is full. */
  synchronized boolean isBackPressured() {
    return isFull || (out != null && out.hasRemainder());
  }

  /** Continues a partly sent frame; returns whether the stream has accepted more of it. */
  boolean sendRemainder(long now) {
    boolean advanced =
        sink().filter(to -> to.hasRemainder() && withSendLock(to::sendRemainder)).isPresent();
    if (advanced) {
      synchronized (this) {
        fullSince = now;
      }
    }
    return advanced;
  }

  /** Keeps further requests in the queue until {@link #resume}. */
  void pause() {
    sendLock.lock();
    try {
      synchronized (this) {
        paused = true;
        isFull = false;
      }
    } finally {
      sendLock.unlock();
    }
  }

  /** Lets the next {@link #pump} continue on the given stream. */
  synchronized void resume(FrameSink to) {
    out = to;
    paused = false;
  }

  /** Returns and resets the input of the {@link StreamSizePolicy}. */
  synchronized long takeBulkBytes() {
    long bytes = bulkBytes;
    bulkBytes = 0;
    return bytes;
  }

  /** Returns the time since the last submission; 0 if the window is in use or closed. */
  synchronized long idleNanos(long now) {
    return isEmpty() && !retired && !ended ? now - usedNanos : 0;
  }

  synchronized boolean isEmpty() {
    return requestsInFlight() == 0 && queued.isEmpty();
  }

  synchronized int bytesInFlight() {
    return bytesInFlight;
  }

  synchronized int requestsInFlight() {
    return inFlight.size() + abandoned.size();
  }
}
