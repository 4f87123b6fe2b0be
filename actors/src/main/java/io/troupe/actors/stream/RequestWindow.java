package io.troupe.actors.stream;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A client's flow control for one OSD: the requests in flight within the granted window, a bounded
 * queue behind it, and a deadline for each request. The caller supplies the time, and frames go to
 * a {@link FrameSink}. Any thread may submit. Everything else runs on the polling thread, so that a
 * destination is never written after its request has completed.
 *
 * <p>The caller's timeout applies once in the queue and again after sending, so that a long-queued
 * request does not expire on arrival. The OSD's start deadline is earlier by {@link #answerNanos},
 * or by a quarter of the timeout if that is less. The OSD thus never starts a request that the
 * caller considers failed, and has time to reply. An abandoned request keeps its window space until
 * the OSD replies, since more requests would only lengthen the OSD's queue.
 *
 * <p>{@link #answer} never completes a request under the lock, because dependent stages may take
 * locks that submitting threads hold.
 */
final class RequestWindow {
  /** The outcome of a submission. */
  enum Submitted {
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
  private static final int FORGOTTEN = 12;

  /** A timed-out request that still occupies the window. */
  private record GivenUp(int bytes, long answeredByNanos) {}

  private final long connection;
  private final int maxQueued;
  private final long answerNanos;
  private final long sendNanos;

  // Guarded by this.
  private final ClockBound osdClock = new ClockBound();
  private final Map<Long, Pending> underWay = new HashMap<>();
  private final Map<Long, GivenUp> givenUp = new HashMap<>();
  private final Deque<Pending> queued = new ArrayDeque<>();
  private @Nullable FrameSink out;
  private long nextCorrelation;
  private int bytesUnderWay;
  private int windowBytes;
  private int windowRequests;
  private boolean isFull;
  private long fullSince;
  private boolean broken;
  private boolean pumping;
  private boolean ended;
  private boolean retired;
  private long usedNanos;

  /** Completions that arose under the lock. The thread that releases the lock runs them. */
  private final List<Runnable> answers = new ArrayList<>();

  private volatile boolean hasAnswers;

  RequestWindow(long connection, StreamSettings settings, long now) {
    this.connection = connection;
    this.maxQueued = settings.maxQueued();
    this.answerNanos = settings.requestTimeout().toNanos();
    this.sendNanos = settings.sendTimeout().toNanos();
    this.usedNanos = now;
  }

  /** Applies a new or changed window, and sends the requests that now fit. */
  void open(FrameSink to, int bytes, int requests, long now) {
    synchronized (this) {
      out = to;
      windowBytes = bytes;
      windowRequests = requests;
      sendQueued(now);
    }
    giveAnswers();
  }

  /** Completes a request on this thread, at once or after it releases the lock. */
  void answer(Pending p, Result<Transfer> result) {
    if (Thread.holdsLock(this)) {
      answers.add(() -> p.done().complete(result));
      hasAnswers = true;
    } else {
      p.done().complete(result);
    }
  }

  private void giveAnswers() {
    if (!hasAnswers || Thread.holdsLock(this)) {
      return;
    }
    List<Runnable> all;
    synchronized (this) {
      all = List.copyOf(answers);
      answers.clear();
      hasAnswers = false;
    }
    all.forEach(Runnable::run);
  }

  /** Records a timestamp of the OSD's clock. */
  synchronized void heardClock(long shown, long now) {
    osdClock.heard(shown, now);
  }

  /** Records the timestamp in the reply to a ping that was sent at the given local time. */
  synchronized void heardClock(long shown, long asked, long now) {
    osdClock.answered(shown, asked, now);
  }

  Submitted submit(Pending p, long now) {
    Submitted submitted = putIn(p, now);
    giveAnswers();
    return submitted;
  }

  private synchronized Submitted putIn(Pending p, long now) {
    if (retired) {
      return Submitted.RETIRED;
    }
    if (ended) {
      return Submitted.ENDED;
    }
    usedNanos = now;
    if (queued.size() >= maxQueued) {
      return Submitted.REFUSED;
    }
    p.deadlineNanos = now + p.patienceNanos();
    queued.add(p);
    sendQueued(now);
    return queued.isEmpty() ? Submitted.UNDER_WAY : Submitted.QUEUED;
  }

  /** Sends as many queued requests as the window and the stream accept. */
  void pump(long now) {
    sendQueued(now);
    giveAnswers();
  }

  private synchronized void sendQueued(long now) {
    if (pumping) {
      return; // reentered by a synchronous reply; the outer call continues
    }
    pumping = true;
    try {
      while (out != null && !broken && !ended && !queued.isEmpty() && fits(queued.element())) {
        if (!send(out, queued.remove(), now)) {
          return;
        }
      }
    } finally {
      pumping = false;
    }
  }

  /** Sends one request; returns whether the stream may accept another. */
  private boolean send(FrameSink to, Pending p, long now) {
    long correlation = nextCorrelation++;
    // Register before sending, since an in-process OSD may reply synchronously.
    underWay.put(correlation, p);
    bytesUnderWay += p.bytes();
    long waitsUntil = p.deadlineNanos;
    p.deadlineNanos = now + p.patienceNanos();
    long beginBy = p.deadlineNanos - Math.min(answerNanos, p.patienceNanos() / 4);
    FrameSink.Sent sent;
    try {
      sent = to.trySend(connection, correlation, osdClock.there(beginBy), p);
    } catch (RuntimeException e) {
      // The caller has closed the memory or confined it to a thread. Only this request fails.
      if (underWay.remove(correlation) != null) {
        bytesUnderWay -= p.bytes();
      }
      answer(
          p,
          Result.failed(Errno.EIO, "the memory of the request cannot be read: " + e.getMessage()));
      return true;
    }
    switch (sent) {
      case DONE -> isFull = false;
      case FULL -> {
        takeBack(correlation, p, waitsUntil);
        if (!isFull) {
          isFull = true;
          fullSince = now;
        }
      }
      case GONE -> {
        takeBack(correlation, p, waitsUntil);
        broken = true;
      }
    }
    return sent == FrameSink.Sent.DONE;
  }

  private void takeBack(long correlation, Pending p, long waitsUntil) {
    underWay.remove(correlation);
    bytesUnderWay -= p.bytes();
    p.deadlineNanos = waitsUntil;
    queued.addFirst(p);
  }

  /** Sends a control frame. The lock serializes access to the sink. */
  synchronized FrameSink.Sent trySend(Frame frame) {
    return out == null || ended ? FrameSink.Sent.GONE : out.trySend(frame, MemorySegment.NULL);
  }

  private boolean fits(Pending p) {
    return requestsUnderWay() < windowRequests && bytesUnderWay + p.bytes() <= windowBytes;
  }

  /** Returns the in-flight request with the given correlation id. */
  synchronized Optional<Pending> find(long correlation) {
    return Optional.ofNullable(underWay.get(correlation));
  }

  /** Removes a request from the window and sends those that now fit. Empty if it was abandoned. */
  Optional<Pending> finish(long correlation, long now) {
    Pending p;
    synchronized (this) {
      p = underWay.remove(correlation);
      GivenUp late = givenUp.remove(correlation);
      bytesUnderWay -= (p == null ? 0 : p.bytes()) + (late == null ? 0 : late.bytes());
      sendQueued(now);
    }
    giveAnswers();
    return Optional.ofNullable(p);
  }

  /** Removes and returns the expired requests. */
  List<Pending> expire(long now) {
    List<Pending> late = takeLate(now);
    giveAnswers();
    return late;
  }

  private synchronized List<Pending> takeLate(long now) {
    List<Pending> late = new ArrayList<>(0);
    for (Iterator<Map.Entry<Long, Pending>> i = underWay.entrySet().iterator(); i.hasNext(); ) {
      Map.Entry<Long, Pending> e = i.next();
      Pending p = e.getValue();
      if (now - p.deadlineNanos > 0) {
        i.remove();
        late.add(p);
        givenUp.put(e.getKey(), new GivenUp(p.bytes(), now + FORGOTTEN * answerNanos));
      }
    }
    queued.removeIf(p -> now - p.deadlineNanos > 0 && late.add(p));
    isFull = isFull && !queued.isEmpty();
    sendQueued(now);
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
  synchronized List<Pending> end() {
    ended = true;
    List<Pending> all = new ArrayList<>(underWay.values());
    all.addAll(queued);
    underWay.clear();
    givenUp.clear();
    queued.clear();
    bytesUnderWay = 0;
    return all;
  }

  /**
   * Whether the stream is closed or has been blocked for too long, or the OSD has not replied to a
   * long-abandoned request.
   */
  synchronized boolean isLost(long now) {
    return broken
        || (isFull && now - fullSince > sendNanos)
        || givenUp.values().stream().anyMatch(g -> now - g.answeredByNanos() > 0);
  }

  /** Whether a request fits into the window but the stream is full. */
  synchronized boolean isPressing() {
    return isFull;
  }

  synchronized boolean isEmpty() {
    return requestsUnderWay() == 0 && queued.isEmpty();
  }

  synchronized int bytesUnderWay() {
    return bytesUnderWay;
  }

  synchronized int requestsUnderWay() {
    return underWay.size() + givenUp.size();
  }
}
