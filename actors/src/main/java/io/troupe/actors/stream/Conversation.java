package io.troupe.actors.stream;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The client's state machine for one connection to an OSD: the handshake, then requests and
 * replies. The caller supplies the time, and frames go to a {@link FrameSink}. Except for {@link
 * #submit} and {@link #end}, only the client's polling thread may use it.
 */
final class Conversation implements Assembly.Target {
  /**
   * HELLO is repeated, since the first ones may precede the setup of the OSD's end of the stream.
   */
  static final long HELLO_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private enum Phase {
    /** There is no stream yet. */
    SILENT,
    /** HELLO is repeated until the OSD replies. */
    GREETING,
    OPEN
  }

  /**
   * Identifies a connection.
   *
   * @param client the client's id; the OSD serves only its newest connection
   * @param number increases with each connection of the client
   * @param replyStream the stream id on which the client receives
   * @param address the OSD's address, for messages
   */
  record Identity(long client, long number, long connection, int replyStream, String address) {}

  private final Identity who;
  private final StreamSettings settings;
  private final LongSupplier clock;
  private final RequestWindow window;
  private final long begunNanos;

  /** Why the connection has ended; null until then. */
  private volatile @Nullable String end;

  private volatile Phase phase = Phase.SILENT;

  /** While the connection is open, only the window sends through this sink. */
  private @Nullable FrameSink out;

  private MemorySegment greeting = MemorySegment.NULL;
  private boolean timedOut;
  private long heardNanos;
  private long greetedNanos;
  private long pingedNanos;

  Conversation(Identity who, StreamSettings settings, LongSupplier clock) {
    long now = clock.getAsLong();
    this.who = who;
    this.settings = settings;
    this.clock = clock;
    this.window = new RequestWindow(who.connection(), settings, now);
    this.begunNanos = now;
    this.heardNanos = now;
    this.pingedNanos = now;
  }

  // ---- any thread

  RequestWindow.Submitted submit(Pending pending, long now) {
    RequestWindow.Submitted s = window.submit(pending, now);
    switch (s) {
      case UNDER_WAY, QUEUED, RETIRED -> {}
      case REFUSED ->
          pending.fail(Errno.EBUSY, "too many requests wait for the OSD at " + who.address());
      case ENDED -> pending.fail(Errno.ETIMEDOUT, end());
    }
    return s;
  }

  boolean hasEnded() {
    return end != null;
  }

  String end() {
    return String.valueOf(end);
  }

  boolean isRetired() {
    return window.isRetired();
  }

  // ---- the polling thread

  boolean isOpen() {
    return phase == Phase.OPEN;
  }

  RequestWindow window() {
    return window;
  }

  /**
   * Starts the handshake, once streams exist in both directions.
   *
   * @param says the result of {@link Frame#greeting}
   */
  void begin(FrameSink to, MemorySegment says, long now) {
    out = to;
    greeting = says;
    greetedNanos = now - HELLO_NANOS;
    phase = Phase.GREETING;
  }

  /** Sends a HELLO, or the queued requests. */
  void speak(long now) {
    if (phase == Phase.OPEN) {
      window.pump(now);
    } else if (phase == Phase.GREETING && out != null && now - greetedNanos >= HELLO_NANOS) {
      greetedNanos = now;
      // If the stream is not connected yet or is full, the next HELLO retries.
      FrameSink.Sent unused =
          out.trySend(
              Frame.hello(
                  who.connection(), who.client(), who.number(), who.replyStream(), greeting),
              greeting);
    }
  }

  /** Records that data has arrived from the OSD. */
  void heard(long now) {
    heardNanos = now;
  }

  /** Fails expired requests, sends pings, and ends a dead or idle connection. */
  void tick(long now) {
    for (Pending p : window.expire(now)) {
      p.fail(
          Errno.ETIMEDOUT,
          "the OSD at "
              + who.address()
              + (phase == Phase.OPEN ? " did not answer in time" : " cannot be reached"));
    }
    if (phase != Phase.OPEN) {
      if (now - begunNanos > settings.connectTimeout().toNanos()) {
        timeOut("no answer within " + settings.connectTimeout().toMillis() + " ms");
      }
    } else if (now - heardNanos > settings.silence().toNanos()) {
      timeOut("nothing was received for " + settings.silence().toMillis() + " ms");
    } else if (window.isLost(now)) {
      timeOut("the OSD has stopped accepting requests");
    } else if (window.retire(now, settings.keepIdle().toNanos())) {
      lose("idle timeout");
    } else if (now - pingedNanos > settings.pingInterval().toNanos()) {
      pingedNanos = now;
      if (window.trySend(Frame.ping(who.connection(), now)) == FrameSink.Sent.GONE) {
        lose("its stream has ended");
      }
    }
  }

  private void timeOut(String why) {
    timedOut |= !hasEnded();
    lose(why);
  }

  /** Whether it has ended because the OSD did not answer. */
  boolean hasTimedOut() {
    return timedOut;
  }

  void lose(String why) {
    if (end == null) {
      boolean open = phase == Phase.OPEN;
      end =
          (open ? "the connection to the OSD at " : "cannot connect to the OSD at ")
              + who.address()
              + (open ? " is lost: " : ": ")
              + why;
    }
  }

  /** Fails all pending requests and notifies the OSD. No caller's memory is written afterwards. */
  void close(String why) {
    lose(why);
    String text = end();
    window.end().forEach(p -> p.fail(Errno.ETIMEDOUT, text));
    if (out != null && phase == Phase.OPEN) {
      Frame bye = Frame.control(Frame.Kind.BYE, who.connection(), 0, 0, MemorySegment.NULL);
      FrameSink.Sent unused = out.trySend(bye, MemorySegment.NULL);
    }
  }

  // ---- incoming frames

  @Override
  public Optional<Assembly.Slot> begin(Frame frame, int session) {
    if (frame.connection() != who.connection() || hasEnded()) {
      return Optional.empty();
    }
    return switch (frame.kind()) {
      case WELCOME -> {
        window.heardClock(frame.stamp(), clock.getAsLong());
        granted(frame);
        yield Optional.empty();
      }
      case PONG -> {
        window.heardClock(frame.stamp(), frame.correlation(), clock.getAsLong());
        granted(frame);
        yield Optional.empty();
      }
      case REPLY, BATCH_REPLY -> reply(frame);
      case HELLO, READ, WRITE, REWRITE, SHOW, BATCH, PING, BYE -> Optional.empty();
    };
  }

  @Override
  public void broken(int session, String why) {
    lose("it sent " + why);
  }

  /** Applies the window of a WELCOME or PONG; each may change it. */
  private void granted(Frame frame) {
    if (out != null && phase != Phase.SILENT) {
      phase = Phase.OPEN;
      window.open(out, frame.length(), frame.offset(), clock.getAsLong());
    }
  }

  private Optional<Assembly.Slot> reply(Frame frame) {
    Optional<Pending> asked = window.find(frame.correlation());
    if (asked.isEmpty()) {
      // The request was abandoned, but its reply frees window space.
      var unused = window.finish(frame.correlation(), clock.getAsLong());
      return Optional.empty();
    }
    Pending p = asked.get();
    if (frame.errno() != 0) {
      return Optional.of(
          new Reply(frame, p, MemorySegment.ofArray(new byte[frame.payloadLength()])));
    }
    Reply reply = new Reply(frame, p, p.destination(frame.payloadLength()));
    if (frame.payloadLength() != reply.memory().byteSize()) {
      reply.unusable("its length differs from the requested length");
      return Optional.empty();
    }
    return Optional.of(reply);
  }

  private final class Reply implements Assembly.Slot {
    private final Frame frame;
    private final Pending pending;
    private final MemorySegment memory;

    Reply(Frame frame, Pending pending, MemorySegment memory) {
      this.frame = frame;
      this.pending = pending;
      this.memory = memory;
    }

    @Override
    public MemorySegment memory() {
      return memory;
    }

    @Override
    public boolean isWanted() {
      return window.find(frame.correlation()).isPresent();
    }

    @Override
    public void complete() {
      if (window.finish(frame.correlation(), clock.getAsLong()).isEmpty()) {
        return;
      }
      if (frame.errno() == 0) {
        pending
            .done()
            .complete(
                Result.ok(
                    new Transfer(
                        pending.transferred(frame.payloadLength()),
                        frame.stamp(),
                        frame.end(),
                        frame.rank())));
      } else {
        pending.fail(frame.failure(), Frame.text(memory));
      }
    }

    /** Treats a damaged reply as a lost one, so that the caller retries. */
    @Override
    public void damaged(String why) {
      failed(Errno.ETIMEDOUT, "is damaged: " + why);
    }

    @Override
    public void unusable(String why) {
      failed(Errno.EIO, "is unusable: " + why);
    }

    private void failed(Errno errno, String how) {
      if (window.finish(frame.correlation(), clock.getAsLong()).isPresent()) {
        pending.fail(errno, "the reply of " + who.address() + " " + how);
      }
    }
  }
}
