package io.troupe.transport;

import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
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
 * <p>The server checks the requests of an untrusted client, such as an S3 key, as it does on a
 * stream.
 *
 * <p>The server gets a copy of written data, since it may still hold the data after the request has
 * timed out. Read data is copied only if the request is still in flight.
 *
 * <p>An unreplicated OSD fails together with a client in its process, so the client need not keep
 * those writes for replay. Writes to a replica set are kept, because its master may change.
 */
final class InProcessOsdLink implements OsdLink, FrameSink {
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final StreamEndpoint osd;
  private final ObjectStreamServer server;
  private final ObjectStreamSettings serverSettings;
  private final OsdFlowControlWindow window;
  private final TlsContext clientTls;
  private final Optional<CertificateSubject> untrustedClient;

  /** A random id, from the same space as connection ids. */
  private final long id = ThreadLocalRandom.current().nextLong();

  /** Requests that the server has not answered yet. */
  private final Set<InFlightOsdRequest> admitted = ConcurrentHashMap.newKeySet();

  /** Why the link has ended; null until then. */
  private volatile @Nullable String endReason;

  private long tickedNanos = System.nanoTime();

  InProcessOsdLink(StreamEndpoint osd, ObjectStreamServer server, ObjectStreamSettings settings) {
    this.osd = osd;
    this.server = server;
    this.serverSettings = server.settings();
    this.clientTls = settings.tlsContext();
    this.untrustedClient = clientTls.untrustedSubject();
    this.window = new OsdFlowControlWindow(0, settings, tickedNanos);
    window.open(this, serverSettings.windowBytes(), serverSettings.windowRequests(), tickedNanos);
  }

  // ---- any thread

  @Override
  public boolean submit(PendingClientObjectRequest pending) {
    switch (window.submit(pending, System.nanoTime())) {
      case UNDER_WAY, QUEUED, RETIRED -> {}
      case REFUSED ->
          pending.fail(Errno.EBUSY, "too many requests wait for the OSD at " + osd.udp());
      case ENDED -> pending.fail(Errno.ETIMEDOUT, endReason());
    }
    return true;
  }

  @Override
  public boolean hasEnded() {
    return endReason != null;
  }

  @Override
  public boolean isOpen() {
    return !hasEnded() && server.isRunning();
  }

  @Override
  public String endReason() {
    return String.valueOf(endReason);
  }

  @Override
  public boolean isReplaceable(long now) {
    return hasEnded();
  }

  /** Control frames are not used on this link. */
  @Override
  public SendResult trySend(ObjectStreamFrameHeader frame, MemorySegment payload) {
    return SendResult.GONE;
  }

  /** The clock is the same at both ends, and so is the deadline. */
  @Override
  public SendResult trySend(
      int version,
      long connection,
      long correlation,
      long startDeadline,
      PendingClientObjectRequest p) {
    if (!server.isRunning()) {
      return SendResult.GONE;
    }
    if (untrustedClient.filter(serverSettings.tlsContext()::isRevoked).isPresent()) {
      return refuse(correlation, Errno.EACCES, "the key of this client is revoked");
    }
    ObjectStreamServerProtocol streamServerProtocol = server.protocol();
    Optional<PooledNativeBuffer> buffer =
        streamServerProtocol.memory().take(id, (int) p.payload().byteSize(), System.nanoTime());
    if (buffer.isEmpty()) {
      // As on a stream, the caller retries shortly.
      return refuse(correlation, Errno.EBUSY, "the OSD has no free buffer for the request");
    }
    PooledNativeBuffer payload = buffer.get();
    try {
      payload.segment().copyFrom(p.payload());
    } catch (RuntimeException e) {
      payload.close();
      throw e;
    }
    InFlightOsdRequest request =
        new InFlightOsdRequest(
            p.request(),
            payload,
            startDeadline,
            System::nanoTime,
            ObjectStreamSafetyRules.ALL,
            new LocalReplySink(correlation));
    admitted.add(request);
    streamServerProtocol.dispatch(request);
    return SendResult.DONE;
  }

  private SendResult refuse(long correlation, Errno errno, String detail) {
    window
        .finish(correlation, System.nanoTime())
        .ifPresent(refused -> window.complete(refused, Result.failed(errno, detail)));
    return SendResult.DONE;
  }

  private static ObjectIoResult withoutReplay(ObjectIoResult result) {
    return switch (result) {
      case ObjectIoResult.Read r ->
          new ObjectIoResult.Read(
              r.bytes(), r.incarnation(), r.truncateEpoch(), false, r.firstUnwritten());
      case ObjectIoResult.Written w ->
          new ObjectIoResult.Written(w.bytes(), w.incarnation(), 0, w.isSynced());
      case ObjectIoResult.Appended a ->
          new ObjectIoResult.Appended(a.bytes(), a.incarnation(), 0, a.position());
      case ObjectIoResult.Transferred t -> t;
    };
  }

  /** Completes one pending request. */
  private final class LocalReplySink implements InFlightOsdRequest.ReplySink {
    private final long correlation;

    LocalReplySink(long correlation) {
      this.correlation = correlation;
    }

    /**
     * Removes the request from the window before the copy, since a timed-out caller may reuse its
     * memory.
     */
    private Optional<PendingClientObjectRequest> take(InFlightOsdRequest request) {
      admitted.remove(request);
      return window.finish(correlation, System.nanoTime());
    }

    @Override
    public Optional<CertificateSubject> untrustedClient() {
      return untrustedClient;
    }

    @Override
    public void ok(InFlightOsdRequest request, MemorySegment read, ObjectIoResult reply) {
      take(request)
          .ifPresent(
              p -> {
                // A replay comes from a mount's journal, which has outlived a process.
                boolean isLostWithClient =
                    p.request().target().set() == 0
                        && !(p.request() instanceof ObjectRequest.Replay);
                Result<ObjectIoResult> result =
                    Result.ok(isLostWithClient ? withoutReplay(reply) : reply);
                try {
                  p.destination(read.byteSize()).copyFrom(read);
                } catch (RuntimeException e) {
                  // The caller has closed the memory, or confined it to one thread.
                  result =
                      Result.failed(
                          Errno.EIO, "the destination buffer is unusable: " + e.getMessage());
                }
                window.complete(p, result);
              });
    }

    @Override
    public void failed(InFlightOsdRequest request, Errno errno, String detail) {
      take(request).ifPresent(p -> window.complete(p, Result.failed(errno, detail)));
    }
  }

  // ---- the polling thread

  @Override
  public long poll(long now) {
    if (hasEnded()) {
      return 0;
    }
    if (!server.isRunning()) {
      endReason = "the OSD at " + osd.udp() + " has stopped";
      return 1;
    }
    if (now - tickedNanos > TICK_NANOS) {
      tickedNanos = now;
      admitted.forEach(InFlightOsdRequest::dropIfLate);
      for (PendingClientObjectRequest p : window.expire(now)) {
        p.fail(Errno.ETIMEDOUT, "the OSD at " + osd.udp() + " did not answer in time");
      }
      if (window.isLost(now)) {
        endReason = "the OSD at " + osd.udp() + " has stopped accepting requests";
      } else if (untrustedClient.isPresent()
          && !untrustedClient.equals(clientTls.untrustedSubject())) {
        endReason = "the key of this client was replaced";
      }
    }
    return 0;
  }

  /** Replies bypass the poller, and deadline checks are not urgent. */
  @Override
  public PollerIdleStrategy.Urgency urgency() {
    return PollerIdleStrategy.Urgency.NOTHING;
  }

  @Override
  public void close(String reason, Executor blocking) {
    if (endReason == null) {
      endReason = reason;
    }
    String text = endReason();
    window.end().forEach(p -> p.fail(Errno.ETIMEDOUT, text));
    admitted.forEach(r -> r.drop(text));
  }

  @Override
  public void close() {}
}
