package io.troupe.transport;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The client's state machine for one connection to an OSD: the handshake, then requests and
 * replies. The caller supplies the time, and frames go to a {@link FrameSink}. Except for {@link
 * #submit} and {@link #endReason}, only the client's polling thread may use it.
 */
final class ObjectStreamClientProtocol implements FrameAssembler.FrameHandler {
  /**
   * HELLO is repeated, since the first ones may precede the setup of the OSD's end of the stream.
   */
  static final long HELLO_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** Longer than a usual reply or handshake, and shorter than a failover. */
  private static final long OVERDUE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** Those of Aeron, TLS and HELLO together. */
  private static final int HANDSHAKE_ROUND_TRIPS = 4;

  /** The longest pause of a stream that makes progress; repairing a loss takes two. */
  private static final int PAUSE_ROUND_TRIPS = 4;

  /** The progress of a {@link FrameBody.Swap}. */
  enum SwapState {
    NONE,
    UNSENT,
    SENT,
    ACCEPTED,
    REFUSED
  }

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
  record ConnectionIdentity(
      long client, long number, long connection, int replyStream, String address) {}

  private final ConnectionIdentity identity;
  private final ObjectStreamSettings settings;
  private final LongSupplier clock;
  private final OsdFlowControlWindow window;
  private long begunNanos;

  /** The longest term that the OSD allows, see {@link FrameBody.Grant}. */
  private int allowedTermBytes;

  private SwapState swapState = SwapState.NONE;
  private long swapWith;

  /** Why the connection has ended; null until then. */
  private volatile @Nullable String endReason;

  private volatile Phase phase = Phase.SILENT;

  /** While the connection is open, only the window sends through this sink. */
  private @Nullable FrameSink out;

  private MemorySegment greeting = MemorySegment.NULL;
  private boolean timedOut;

  /** Whether request or reply data has moved since the last tick. */
  private boolean hasProgressed;

  private long lastReceivedNanos;
  private long lastHelloNanos;
  private long lastPingNanos;

  /**
   * The time of the last ping, including the wait behind data. Until then it is estimated from the
   * handshake.
   */
  private volatile long roundTripNanos;

  ObjectStreamClientProtocol(
      ConnectionIdentity identity, ObjectStreamSettings settings, LongSupplier clock) {
    long now = clock.getAsLong();
    this.identity = identity;
    this.settings = settings;
    this.clock = clock;
    this.window = new OsdFlowControlWindow(identity.connection(), settings, now);
    this.begunNanos = now;
    this.lastReceivedNanos = now;
    this.lastPingNanos = now;
  }

  // ---- any thread

  OsdFlowControlWindow.SubmitResult submit(PendingClientObjectRequest pending, long now) {
    OsdFlowControlWindow.SubmitResult s = window.submit(pending, now);
    switch (s) {
      case UNDER_WAY, QUEUED, RETIRED -> {}
      case REFUSED ->
          pending.fail(Errno.EBUSY, "too many requests wait for the OSD at " + identity.address());
      case ENDED -> pending.fail(Errno.ETIMEDOUT, endReason());
    }
    return s;
  }

  long roundTripNanos() {
    return roundTripNanos;
  }

  boolean hasEnded() {
    return endReason != null;
  }

  String endReason() {
    return String.valueOf(endReason);
  }

  boolean isRetired() {
    return window.isRetired();
  }

  // ---- the polling thread

  boolean isOpen() {
    return phase == Phase.OPEN;
  }

  OsdFlowControlWindow window() {
    return window;
  }

  /**
   * Starts the handshake, once streams exist in both directions.
   *
   * @param helloPayload the result of {@link ObjectStreamFrameHeader#greeting}
   */
  void begin(FrameSink to, MemorySegment helloPayload, long now) {
    out = to;
    greeting = helloPayload;
    lastHelloNanos = now - HELLO_INTERVAL_NANOS;
    phase = Phase.GREETING;
  }

  /** Sends a HELLO, or the queued requests. */
  void sendPending(long now) {
    if (phase == Phase.OPEN) {
      if (window.sendRemainder(now)) {
        onProgress();
        lastReceivedNanos = now; // the OSD is consuming, and pings wait behind the frame
      }
      if (swapState == SwapState.UNSENT
          && window.trySend(window.control(new FrameBody.Swap(swapWith)))
              == FrameSink.SendResult.DONE) {
        swapState = SwapState.SENT;
      }
      window.pump(now);
    } else if (phase == Phase.GREETING
        && out != null
        && now - lastHelloNanos >= HELLO_INTERVAL_NANOS) {
      lastHelloNanos = now;
      // If the stream is not connected yet or is full, the next HELLO retries.
      FrameSink.SendResult unused =
          out.trySend(
              ObjectStreamFrameHeader.hello(
                  identity.connection(),
                  identity.client(),
                  identity.number(),
                  identity.replyStream(),
                  greeting),
              greeting);
    }
  }

  /** Excludes the time so far from the connect timeout. */
  void restartConnectTimeout(long now) {
    begunNanos = now;
  }

  int allowedTermBytes() {
    return allowedTermBytes;
  }

  SwapState swapState() {
    return swapState;
  }

  /** Holds back further requests, and asks for the streams of an open, unused connection. */
  void beginSwap(ObjectStreamClientProtocol other) {
    window.pause();
    swapWith = other.identity.connection();
    swapState = SwapState.UNSENT;
  }

  /** Continues on the given stream, once the OSD has answered the swap. */
  void endSwap(FrameSink to) {
    out = to;
    swapState = SwapState.NONE;
    window.resume(to);
  }

  /** Records that data has arrived from the OSD. */
  void onReceived(long now) {
    lastReceivedNanos = now;
  }

  void onProgress() {
    hasProgressed = true;
  }

  /** Fails expired requests, sends pings, and ends a dead or idle connection. */
  void tick(long now) {
    // On a long path, short terms need longer for a window than the callers' timeouts allow.
    if (hasProgressed && out != null && out.termBytes() <= TermLengths.LIGHT) {
      window.extendDeadlines(
          now + Math.min(PAUSE_ROUND_TRIPS * roundTripNanos, settings.silenceTimeout().toNanos()));
    }
    hasProgressed = false;
    for (PendingClientObjectRequest p : window.expire(now)) {
      p.fail(
          Errno.ETIMEDOUT,
          "the OSD at "
              + identity.address()
              + (phase == Phase.OPEN ? " did not answer in time" : " cannot be reached"));
    }
    if (phase != Phase.OPEN) {
      if (now - begunNanos > settings.connectTimeout().toNanos()) {
        timeOut("no answer within " + settings.connectTimeout().toMillis() + " ms");
      }
    } else if (now - lastReceivedNanos > settings.silenceTimeout().toNanos()) {
      timeOut("nothing was received for " + settings.silenceTimeout().toMillis() + " ms");
    } else if (window.isLost(now)) {
      timeOut("the OSD has stopped accepting requests");
    } else if (window.retire(now, settings.keepIdle().toNanos())) {
      fail("idle timeout");
    } else if (now - lastPingNanos > settings.pingInterval().toNanos()) {
      lastPingNanos = now;
      if (window.trySend(window.control(new FrameBody.Ping(now))) == FrameSink.SendResult.GONE) {
        fail("its stream has ended");
      }
    }
  }

  /** Whether requests are waiting, and the OSD has sent nothing for unusually long. */
  boolean isOverdue(long now) {
    return now - lastReceivedNanos > OVERDUE_NANOS && !window.isEmpty();
  }

  private void timeOut(String reason) {
    timedOut |= !hasEnded();
    fail(reason);
  }

  /** Whether it has ended because the OSD did not answer. */
  boolean hasTimedOut() {
    return timedOut;
  }

  void fail(String reason) {
    if (endReason == null) {
      boolean open = phase == Phase.OPEN;
      endReason =
          (open ? "the connection to the OSD at " : "cannot connect to the OSD at ")
              + identity.address()
              + (open ? " is lost: " : ": ")
              + reason;
    }
  }

  /** Fails all pending requests and notifies the OSD. No caller's memory is written afterwards. */
  void close(String reason) {
    fail(reason);
    String text = endReason();
    window.end().forEach(p -> p.fail(Errno.ETIMEDOUT, text));
    if (out != null && phase == Phase.OPEN) {
      ObjectStreamFrameHeader bye = window.control(new FrameBody.Bye());
      FrameSink.SendResult unused = out.trySend(bye, MemorySegment.NULL);
    }
  }

  // ---- incoming frames

  @Override
  public Optional<FrameAssembler.PayloadReceiver> begin(
      ObjectStreamFrameHeader frame, int session) {
    if (frame.connection() != identity.connection() || hasEnded()) {
      return Optional.empty();
    }
    if (frame.version() == ObjectStreamFrameHeader.VERSION_IN_TLS
        && (out == null || !out.isTls())) {
      malformed(session, "a frame without a checksum outside TLS");
      return Optional.empty();
    }
    return switch (frame.body()) {
      case FrameBody.Welcome(FrameBody.Grant grant) -> {
        if (phase != Phase.OPEN) {
          roundTripNanos = (clock.getAsLong() - begunNanos) / HANDSHAKE_ROUND_TRIPS;
        }
        window.onOsdClock(grant.osdClock(), clock.getAsLong());
        updateWindow(frame.version(), grant);
        yield Optional.empty();
      }
      case FrameBody.Pong(FrameBody.Grant grant, long sentAt) -> {
        roundTripNanos = Math.max(0, clock.getAsLong() - sentAt);
        window.onOsdClock(grant.osdClock(), sentAt, clock.getAsLong());
        updateWindow(frame.version(), grant);
        yield Optional.empty();
      }
      case FrameBody.Success _, FrameBody.UntypedSuccess _, FrameBody.Failure _ -> reply(frame);
      case FrameBody.SwapReply(boolean accepted) -> {
        if (swapState == SwapState.SENT) {
          swapState = accepted ? SwapState.ACCEPTED : SwapState.REFUSED;
        }
        yield Optional.empty();
      }
      case FrameBody.Hello _,
          FrameBody.Swap _,
          FrameBody.Request _,
          FrameBody.Ping _,
          FrameBody.Bye _ ->
          Optional.empty();
    };
  }

  @Override
  public void malformed(int session, String reason) {
    fail("it sent " + reason);
  }

  /** Applies the window of a WELCOME or PONG; each may change it. */
  private void updateWindow(int frameVersion, FrameBody.Grant grant) {
    if (out != null && phase != Phase.SILENT) {
      phase = Phase.OPEN;
      allowedTermBytes = grant.termBytes();
      window.useFrameVersion(frameVersion);
      window.open(out, grant.windowBytes(), grant.windowRequests(), clock.getAsLong());
    }
  }

  private Optional<FrameAssembler.PayloadReceiver> reply(ObjectStreamFrameHeader frame) {
    Optional<PendingClientObjectRequest> pendingRequest = window.find(frame.correlation());
    if (pendingRequest.isEmpty()) {
      // The request was abandoned, but its reply frees window space.
      var unused = window.finish(frame.correlation(), clock.getAsLong());
      return Optional.empty();
    }
    PendingClientObjectRequest p = pendingRequest.get();
    if (frame.body() instanceof FrameBody.Failure) {
      return Optional.of(
          new ReplyReceiver(frame, p, MemorySegment.ofArray(new byte[frame.payloadLength()])));
    }
    ReplyReceiver reply = new ReplyReceiver(frame, p, p.destination(frame.payloadLength()));
    if (frame.payloadLength() != reply.memory().byteSize()) {
      reply.unusable("its length differs from the requested length");
      return Optional.empty();
    }
    if (frame.body() instanceof FrameBody.Success(_, ObjectIoResult result)
        && !answers(result, p.request(), frame.payloadLength())) {
      reply.unusable("it does not match the request");
      return Optional.empty();
    }
    return Optional.of(reply);
  }

  private static boolean answers(ObjectIoResult result, ObjectRequest request, int payloadLength) {
    return result.bytes() == request.transferred(payloadLength)
        && (result instanceof ObjectIoResult.Appended)
            == (request instanceof ObjectRequest.AppendingWrite);
  }

  private final class ReplyReceiver implements FrameAssembler.PayloadReceiver {
    private final ObjectStreamFrameHeader frame;
    private final PendingClientObjectRequest pending;
    private final MemorySegment memory;

    ReplyReceiver(
        ObjectStreamFrameHeader frame, PendingClientObjectRequest pending, MemorySegment memory) {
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
      if (frame.body() instanceof FrameBody.Success(_, ObjectIoResult result)) {
        pending.done().complete(Result.ok(result));
      } else if (frame.body() instanceof FrameBody.UntypedSuccess reply) {
        ObjectIoResult result =
            FrameVersion3.result(reply, frame.payloadLength(), pending.request());
        pending.done().complete(Result.ok(result));
      } else {
        pending.fail(
            ((FrameBody.Failure) frame.body()).errno(), ObjectStreamFrameHeader.text(memory));
      }
    }

    /** Treats a damaged reply as a lost one, so that the caller retries. */
    @Override
    public void damaged(String reason) {
      failed(Errno.ETIMEDOUT, "is damaged: " + reason);
    }

    @Override
    public void unusable(String reason) {
      failed(Errno.EIO, "is unusable: " + reason);
    }

    private void failed(Errno errno, String detail) {
      if (window.finish(frame.correlation(), clock.getAsLong()).isPresent()) {
        pending.fail(errno, "the reply of " + identity.address() + " " + detail);
      }
    }
  }
}
