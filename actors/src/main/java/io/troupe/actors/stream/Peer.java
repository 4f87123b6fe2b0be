package io.troupe.actors.stream;

import io.troupe.actors.errors.Errno;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * An OSD's state for one client connection: its requests in flight, and the replies queued under
 * back pressure. A request stays in flight until its reply is sent, so the window also bounds that
 * queue. Replies come from any thread; everything else runs on the polling thread.
 */
final class Peer {
  private record Waiting(Frame frame, StreamBuffer payload) {}

  /** The transport and Aeron session of a client. */
  record Origin(boolean sameHost, int session) {}

  /**
   * Identifies one of a client's connections.
   *
   * @param number increases with each connection
   */
  record Identity(long client, long number) {
    static Identity of(Frame hello) {
      return new Identity(hello.correlation(), hello.stamp());
    }

    boolean isReplacedBy(Identity other) {
      return client == other.client && other.number - number > 0;
    }
  }

  private final Identity identity;
  private final Origin origin;
  private final FrameSink out;
  private final BufferPool pool;
  private final StreamSettings settings;
  private final Rules rules;

  private final Set<Admitted> taken = ConcurrentHashMap.newKeySet();

  private final AtomicInteger requests = new AtomicInteger();
  private final AtomicInteger bytes = new AtomicInteger();
  private volatile boolean lost;

  /** Guarded by itself. */
  private final Deque<Waiting> waiting = new ArrayDeque<>();

  private final AtomicInteger waitingCount = new AtomicInteger();
  private long fullSince;

  private long heardNanos;

  Peer(
      Identity identity,
      Origin origin,
      FrameSink out,
      BufferPool pool,
      StreamSettings settings,
      Rules rules,
      long now) {
    this.identity = identity;
    this.origin = origin;
    this.out = out;
    this.pool = pool;
    this.settings = settings;
    this.rules = rules;
    this.heardNanos = now;
  }

  Identity identity() {
    return identity;
  }

  Origin origin() {
    return origin;
  }

  /**
   * Counts a request as in flight until its reply is sent. Returns false if it exceeds the maximum
   * window.
   */
  boolean admit(Frame request) {
    int r = requests.incrementAndGet();
    int b = bytes.addAndGet(request.length());
    if (r > settings.windowRequests() || b > settings.windowBytes()) {
      release(request);
      return false;
    }
    return true;
  }

  private void count(Frame request) {
    requests.incrementAndGet();
    bytes.addAndGet(request.length());
  }

  private void release(Frame request) {
    requests.decrementAndGet();
    bytes.addAndGet(-request.length());
  }

  /** Registers a request, so that closing the connection drops it. */
  void took(Admitted request) {
    taken.add(request);
  }

  void answered(Admitted request) {
    taken.remove(request);
  }

  /** Fails the waiting requests whose deadline has passed. */
  void dropLate() {
    taken.forEach(Admitted::dropIfLate);
  }

  int requestsUnderWay() {
    return requests.get();
  }

  int bytesUnderWay() {
    return bytes.get();
  }

  /** Sends a frame that may be dropped under back pressure. */
  FrameSink.Sent send(Frame frame) {
    return out.trySend(frame, MemorySegment.NULL);
  }

  /**
   * Sends the reply to an admitted request, or queues a copy under back pressure.
   *
   * @return whether the polling thread must service this connection
   */
  boolean reply(Frame frame, MemorySegment payload, long now) {
    // Release first: the client may send its next request as soon as it has the reply.
    release(frame);
    if (lost) {
      return false;
    }
    // Queued replies go first, or a busy stream would starve them.
    FrameSink.Sent sent =
        waitingCount.get() > 0 ? FrameSink.Sent.FULL : out.trySend(frame, payload);
    return switch (sent) {
      case DONE -> false;
      case GONE -> {
        lost = true;
        yield true;
      }
      case FULL -> {
        keep(frame, payload, now);
        yield true;
      }
    };
  }

  private void keep(Frame frame, MemorySegment payload, long now) {
    Optional<StreamBuffer> room = pool.take((int) payload.byteSize());
    StreamBuffer copy = room.orElse(StreamBuffer.EMPTY);
    Frame kept = frame;
    if (room.isPresent()) {
      MemorySegment.copy(payload, 0, copy.segment(), 0, payload.byteSize());
    } else {
      kept = Frame.reply(frame, Errno.EBUSY.code(), MemorySegment.NULL);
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
      waiting.add(new Waiting(kept, copy));
      waitingCount.incrementAndGet();
    }
  }

  /** Sends queued replies; returns false if back pressure remains. */
  boolean drain(long now) {
    synchronized (waiting) {
      while (!waiting.isEmpty() && !lost) {
        Waiting first = waiting.element();
        release(first.frame);
        FrameSink.Sent sent = out.trySend(first.frame, first.payload.segment());
        if (sent != FrameSink.Sent.DONE) {
          count(first.frame);
        }
        switch (sent) {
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
      return true;
    }
  }

  void heard(long now) {
    heardNanos = now;
  }

  boolean isSilent(long now) {
    return now - heardNanos > 2 * settings.silence().toNanos();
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
    if (rules.keep(Rules.Rule.DROP_UNFINISHED)) {
      taken.forEach(a -> a.drop("the connection has ended"));
    }
    synchronized (waiting) {
      while (!waiting.isEmpty()) {
        Waiting w = waiting.remove();
        waitingCount.decrementAndGet();
        w.payload.close();
        release(w.frame);
      }
    }
    out.close();
  }
}
