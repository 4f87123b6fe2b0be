package io.troupe.actors.stream;

import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A link to an OSD in the same process. The requesting thread calls the server's handler directly.
 * Through the two pollers, a request and its reply would each cost two wake-ups, copies and
 * checksums. The window, the queue and the deadlines apply as on a stream.
 *
 * <p>The server gets a copy of written data, since it may still hold the data after the request has
 * timed out. Read data is copied only if the request is still in flight.
 *
 * <p>An unreplicated OSD fails together with a client in its process, so the client need not keep
 * those writes for replay. Writes to a replica set are kept, because its master may change.
 */
final class InProcess implements OsdLink, FrameSink {
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final StreamEndpoint osd;
  private final ObjectStreamServer server;
  private final StreamSettings granted;
  private final RequestWindow window;

  /** A random id, from the same space as connection ids. */
  private final long id = ThreadLocalRandom.current().nextLong();

  /** Requests that the server has not answered yet. */
  private final Set<Admitted> taken = ConcurrentHashMap.newKeySet();

  /** Why the link has ended; null until then. */
  private volatile @Nullable String end;

  private long tickedNanos = System.nanoTime();

  InProcess(StreamEndpoint osd, ObjectStreamServer server, StreamSettings settings) {
    this.osd = osd;
    this.server = server;
    this.granted = server.settings();
    this.window = new RequestWindow(0, settings, tickedNanos);
    window.open(this, granted.windowBytes(), granted.windowRequests(), tickedNanos);
  }

  // ---- any thread

  @Override
  public boolean submit(Pending pending) {
    switch (window.submit(pending, System.nanoTime())) {
      case UNDER_WAY, QUEUED, RETIRED -> {}
      case REFUSED ->
          pending.fail(Errno.EBUSY, "too many requests wait for the OSD at " + osd.udp());
      case ENDED -> pending.fail(Errno.ETIMEDOUT, end());
    }
    return true;
  }

  @Override
  public boolean hasEnded() {
    return end != null;
  }

  @Override
  public boolean isOpen() {
    return !hasEnded() && server.isRunning();
  }

  @Override
  public String end() {
    return String.valueOf(end);
  }

  @Override
  public boolean isReplaceable(long now) {
    return hasEnded();
  }

  /** Control frames are not used on this link. */
  @Override
  public Sent trySend(Frame frame, MemorySegment payload) {
    return Sent.GONE;
  }

  /** The clock is the same at both ends, and so is the deadline. */
  @Override
  public Sent trySend(long connection, long correlation, long beginBy, Pending p) {
    if (!server.isRunning()) {
      return Sent.GONE;
    }
    Reception reception = server.reception();
    Optional<StreamBuffer> room =
        reception.memory().take(id, (int) p.payload().byteSize(), System.nanoTime());
    if (room.isEmpty()) {
      // As on a stream, the caller retries shortly.
      window
          .finish(correlation, System.nanoTime())
          .ifPresent(
              busy ->
                  window.answer(
                      busy,
                      Result.failed(Errno.EBUSY, "the OSD has no free buffer for the request")));
      return Sent.DONE;
    }
    StreamBuffer payload = room.get();
    try {
      payload.segment().copyFrom(p.payload());
    } catch (RuntimeException e) {
      payload.close();
      throw e;
    }
    Admitted request =
        new Admitted(
            p.request(), payload, beginBy, System::nanoTime, Rules.ALL, new Asker(correlation));
    taken.add(request);
    reception.carryOut(request);
    return Sent.DONE;
  }

  /** Completes one pending request. */
  private final class Asker implements Admitted.Asker {
    private final long correlation;

    Asker(long correlation) {
      this.correlation = correlation;
    }

    /**
     * Removes the request from the window before the copy, since a timed-out caller may reuse its
     * memory.
     */
    private Optional<Pending> take(Admitted request) {
      taken.remove(request);
      return window.finish(correlation, System.nanoTime());
    }

    @Override
    public void ok(Admitted request, MemorySegment read, long incarnation, long end, long rank) {
      take(request)
          .ifPresent(
              p -> {
                boolean isLostWithClient = request.request().set() == 0;
                Result<Transfer> result =
                    Result.ok(
                        new Transfer(
                            p.transferred(read.byteSize()),
                            incarnation,
                            end,
                            isLostWithClient ? 0 : rank));
                try {
                  p.destination(read.byteSize()).copyFrom(read);
                } catch (RuntimeException e) {
                  // The caller has closed the memory, or confined it to one thread.
                  result =
                      Result.failed(
                          Errno.EIO, "the destination buffer is unusable: " + e.getMessage());
                }
                window.answer(p, result);
              });
    }

    @Override
    public void failed(Admitted request, Errno errno, String detail) {
      take(request).ifPresent(p -> window.answer(p, Result.failed(errno, detail)));
    }
  }

  // ---- the polling thread

  @Override
  public long poll(long now) {
    if (hasEnded()) {
      return 0;
    }
    if (!server.isRunning()) {
      end = "the OSD at " + osd.udp() + " has stopped";
      return 1;
    }
    if (now - tickedNanos > TICK_NANOS) {
      tickedNanos = now;
      taken.forEach(Admitted::dropIfLate);
      for (Pending p : window.expire(now)) {
        p.fail(Errno.ETIMEDOUT, "the OSD at " + osd.udp() + " did not answer in time");
      }
      if (window.isLost(now)) {
        end = "the OSD at " + osd.udp() + " has stopped accepting requests";
      }
    }
    return 0;
  }

  /** Replies bypass the poller, and deadline checks are not urgent. */
  @Override
  public PollerIdle.Outlook outlook() {
    return PollerIdle.Outlook.NOTHING;
  }

  @Override
  public void close(String why, Executor blocking) {
    if (end == null) {
      end = why;
    }
    String text = end();
    window.end().forEach(p -> p.fail(Errno.ETIMEDOUT, text));
    taken.forEach(r -> r.drop(text));
  }

  @Override
  public void close() {}
}
