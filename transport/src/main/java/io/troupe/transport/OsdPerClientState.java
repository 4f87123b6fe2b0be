package io.troupe.transport;

import io.troupe.actors.errors.Errno;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.StampedLock;

/**
 * An OSD's state for one client connection: its requests in flight, and the replies queued under
 * back pressure. A request stays in flight until its reply is sent, so the window also bounds that
 * queue. Replies come from any thread; everything else runs on the polling thread.
 */
final class OsdPerClientState {
  private record QueuedReply(ObjectStreamFrameHeader frame, PooledNativeBuffer payload) {}

  /** The transport and Aeron session of a client. */
  record Origin(boolean sameHost, int session) {}

  /**
   * Identifies one of a client's connections.
   *
   * @param number increases with each connection
   */
  record ConnectionId(long client, long number) {
    static ConnectionId of(FrameBody.Hello hello) {
      return new ConnectionId(hello.client(), hello.number());
    }

    boolean isReplacedBy(ConnectionId other) {
      return client == other.client && other.number - number > 0;
    }
  }

  private final ConnectionId connectionId;
  private Origin origin;
  private volatile FrameSink out;

  /**
   * Replying threads hold it shared, so that no reply follows the last frame on a swapped stream.
   */
  private final StampedLock swapping = new StampedLock();

  private boolean isEnlarged;

  /** Whether the last {@link #drain} left a part of a frame unsent. */
  private boolean hadRemainder;

  private final BufferPool pool;
  private final ObjectStreamSettings settings;
  private final ObjectStreamSafetyRules rules;

  private final Set<InFlightOsdRequest> unanswered = ConcurrentHashMap.newKeySet();

  private final AtomicInteger requests = new AtomicInteger();
  private final AtomicInteger bytes = new AtomicInteger();
  private volatile boolean lost;

  /** Guarded by itself. */
  private final Deque<QueuedReply> waiting = new ArrayDeque<>();

  private final AtomicInteger waitingCount = new AtomicInteger();
  private long fullSince;

  private long lastReceivedNanos;
  private long position;
  private long positionNanos;

  OsdPerClientState(
      ConnectionId connectionId,
      Origin origin,
      FrameSink out,
      BufferPool pool,
      ObjectStreamSettings settings,
      ObjectStreamSafetyRules rules,
      long now) {
    this.connectionId = connectionId;
    this.origin = origin;
    this.out = out;
    this.pool = pool;
    this.settings = settings;
    this.rules = rules;
    this.lastReceivedNanos = now;
    this.positionNanos = now;
  }

  ConnectionId identity() {
    return connectionId;
  }

  Origin origin() {
    return origin;
  }

  /**
   * Counts a request as in flight until its reply is sent. Returns false if it exceeds the maximum
   * window.
   */
  boolean admit(ObjectStreamFrameHeader request) {
    int r = requests.incrementAndGet();
    int b = bytes.addAndGet(request.body().creditBytes());
    if (r > settings.windowRequests() || b > settings.windowBytes()) {
      release(request);
      return false;
    }
    return true;
  }

  private void count(ObjectStreamFrameHeader request) {
    requests.incrementAndGet();
    bytes.addAndGet(request.body().creditBytes());
  }

  private void release(ObjectStreamFrameHeader request) {
    requests.decrementAndGet();
    bytes.addAndGet(-request.body().creditBytes());
  }

  /** Registers a request, so that closing the connection drops it. */
  void track(InFlightOsdRequest request) {
    unanswered.add(request);
  }

  void answered(InFlightOsdRequest request) {
    unanswered.remove(request);
  }

  /** Fails the waiting requests whose deadline has passed. */
  void dropLate() {
    unanswered.forEach(InFlightOsdRequest::dropIfLate);
  }

  int requestsInFlight() {
    return requests.get();
  }

  int bytesInFlight() {
    return bytes.get();
  }

  /** Sends a frame that may be dropped under back pressure. */
  FrameSink.SendResult send(ObjectStreamFrameHeader frame) {
    return out.trySend(frame, MemorySegment.NULL);
  }

  /**
   * Sends the reply to an admitted request, or queues a copy under back pressure.
   *
   * @return whether the polling thread must service this connection
   */
  boolean reply(ObjectStreamFrameHeader frame, MemorySegment payload, long now) {
    // Release first: the client may send its next request as soon as it has the reply.
    release(frame);
    if (lost) {
      return false;
    }
    // Queued replies go first, or a busy stream would starve them.
    FrameSink.SendResult sendResult =
        waitingCount.get() > 0 ? FrameSink.SendResult.FULL : sendReply(frame, payload);
    return switch (sendResult) {
      case DONE -> out.hasRemainder();
      case GONE -> {
        lost = true;
        yield true;
      }
      case FULL -> {
        queueReply(frame, payload, now);
        yield true;
      }
    };
  }

  private FrameSink.SendResult sendReply(ObjectStreamFrameHeader frame, MemorySegment payload) {
    long stamp = swapping.readLock();
    try {
      return out.trySend(frame, payload);
    } finally {
      swapping.unlockRead(stamp);
    }
  }

  /**
   * Exchanges streams with an unused connection, if the last frame can be sent on the old stream.
   */
  FrameSink.SendResult swapStreams(OsdPerClientState other, ObjectStreamFrameHeader last) {
    long stamp = swapping.writeLock();
    try {
      FrameSink.SendResult sendResult = send(last);
      if (sendResult == FrameSink.SendResult.DONE) {
        FrameSink formerOut = out;
        Origin formerOrigin = origin;
        out = other.out;
        origin = other.origin;
        other.out = formerOut;
        other.origin = formerOrigin;
        isEnlarged = termBytes() > TermLengths.LIGHT;
      }
      return sendResult;
    } finally {
      swapping.unlockWrite(stamp);
    }
  }

  boolean hasRemainder() {
    return out.hasRemainder();
  }

  int termBytes() {
    return out.termBytes();
  }

  boolean isEnlarged() {
    return isEnlarged;
  }

  /** Continues a partly sent frame. */
  void sendRemainder(long now) {
    synchronized (waiting) {
      if (out.hasRemainder() && (out.sendRemainder() || !hadRemainder)) {
        fullSince = now;
      }
      hadRemainder = out.hasRemainder();
      if (hadRemainder && now - fullSince > settings.sendTimeout().toNanos()) {
        lost = true;
      }
    }
  }

  private void queueReply(ObjectStreamFrameHeader frame, MemorySegment payload, long now) {
    Optional<PooledNativeBuffer> buffer = pool.take((int) payload.byteSize());
    PooledNativeBuffer copy = buffer.orElse(PooledNativeBuffer.EMPTY);
    ObjectStreamFrameHeader kept = frame;
    if (buffer.isPresent()) {
      MemorySegment.copy(payload, 0, copy.segment(), 0, payload.byteSize());
    } else {
      kept = frame.failure(Errno.EBUSY, MemorySegment.NULL);
    }
    synchronized (waiting) {
      if (lost) {
        copy.close();
        return;
      }
      count(frame);
      if (waiting.isEmpty()) {
        fullSince = now;
      }
      waiting.add(new QueuedReply(kept, copy));
      waitingCount.incrementAndGet();
    }
  }

  /** Sends queued replies; returns false if back pressure remains. */
  boolean drain(long now) {
    sendRemainder(now);
    synchronized (waiting) {
      while (!waiting.isEmpty() && !lost) {
        QueuedReply first = waiting.element();
        release(first.frame);
        FrameSink.SendResult sendResult = out.trySend(first.frame, first.payload.segment());
        if (sendResult != FrameSink.SendResult.DONE) {
          count(first.frame);
        }
        switch (sendResult) {
          case DONE -> {
            waiting.remove();
            waitingCount.decrementAndGet();
            first.payload.close();
            fullSince = now;
          }
          case GONE -> lost = true;
          case FULL -> {
            if (now - fullSince > settings.sendTimeout().toNanos()) {
              lost = true;
            }
            return lost;
          }
        }
      }
      return lost || !out.hasRemainder();
    }
  }

  void onReceived(long now) {
    lastReceivedNanos = now;
  }

  /** Counts progress within a frame, which a slow stream may carry for longer than the timeout. */
  void onPosition(long current, long now) {
    if (current > position && positionNanos - lastReceivedNanos > 0) {
      lastReceivedNanos = positionNanos;
    }
    position = current;
    positionNanos = now;
  }

  boolean isSilent(long now) {
    return now - lastReceivedNanos > 2 * settings.silenceTimeout().toNanos();
  }

  /** Whether the stream is closed, or has been blocked for too long. */
  boolean isLost() {
    return lost;
  }

  /**
   * Frees the queued replies and discards later ones. Requests that have not started are dropped,
   * so that they cannot run after the client's retry on another connection.
   */
  void close() {
    lost = true;
    if (rules.isEnabled(ObjectStreamSafetyRules.Rule.DROP_UNFINISHED)) {
      unanswered.forEach(a -> a.drop("the connection has ended"));
    }
    synchronized (waiting) {
      while (!waiting.isEmpty()) {
        QueuedReply w = waiting.remove();
        waitingCount.decrementAndGet();
        w.payload.close();
        release(w.frame);
      }
    }
    out.close();
  }

  boolean isTls() {
    return out.isTls();
  }
}
