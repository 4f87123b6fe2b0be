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
 * The way to an OSD of the same process: no stream, but the server's handler, called by the thread
 * that asks. A message and its answer by way of two pollers are two threads to wake and two copies
 * and checksums of the bytes, each. What holds for a stream holds here: the window that the server
 * grants, the queue behind it, the deadline of each request.
 *
 * <p>The server gets a copy of what is to be written, since it may still have that when the request
 * has failed for its deadline; what is read is copied where its request is still under way.
 *
 * <p>What this OSD alone has ends with this process, and its client with it: nobody is to keep that
 * to write it again. Content of a set may have another master by then.
 */
final class InProcess implements OsdLink, FrameSink {
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final StreamEndpoint osd;
  private final ObjectStreamServer server;
  private final StreamSettings granted;
  private final RequestWindow window;

  /** Beside those of connections, which are drawn likewise. */
  private final long id = ThreadLocalRandom.current().nextLong();

  /** What the server has in its hands. */
  private final Set<Admitted> taken = ConcurrentHashMap.newKeySet();

  /** Why it has ended; null until then. */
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

  /** Only requests come here. */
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
      // As by a stream: it is asked again in a moment.
      window
          .finish(correlation, System.nanoTime())
          .ifPresent(
              busy ->
                  window.answer(
                      busy, Result.failed(Errno.EBUSY, "the OSD has no memory for it now")));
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

  /** Who waits for one answer. */
  private final class Asker implements Admitted.Asker {
    private final long correlation;

    Asker(long correlation) {
      this.correlation = correlation;
    }

    /** Out of the window first: who failed it for its deadline may use the memory again. */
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
                  // Its caller has closed the memory, or has it for one thread alone.
                  result =
                      Result.failed(
                          Errno.EIO, "the memory for it cannot be used: " + e.getMessage());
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
        end = "the OSD at " + osd.udp() + " takes nothing in any more";
      }
    }
    return 0;
  }

  /** Its answers come to those who wait; deadlines have time. */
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
