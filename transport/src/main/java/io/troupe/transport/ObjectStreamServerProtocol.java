package io.troupe.transport;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.stream.ObjectIoResult;
import java.lang.foreign.MemorySegment;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The OSD's state machine for object streams: its clients and their admitted requests. The caller
 * supplies frames and the time, and replies go out through streams from {@link ReplyStreamFactory}.
 * One polling thread drives it; replies come from any thread.
 *
 * <p>A client retries unanswered requests on a new connection, so requests from an earlier
 * connection must not run afterwards. A HELLO with a client's highest number so far therefore ends
 * its earlier connections, whether they are open, being opened or only remembered.
 */
final class ObjectStreamServerProtocol {
  private static final Logger LOG = LoggerFactory.getLogger(ObjectStreamServerProtocol.class);

  /** Creates reply streams to clients. */
  interface ReplyStreamFactory {
    /** Returns a client's source address: {@code address:port}, or {@code aeron:ipc}. */
    String source(OsdPerClientState.Origin origin);

    /**
     * Starts creating a stream, and returns its registration id.
     *
     * @throws IllegalStateException with the reason, if the stream cannot be created
     */
    long begin(OsdPerClientState.Origin origin, String channel, int stream);

    /**
     * Returns the stream; empty if it is not ready yet.
     *
     * @throws IllegalStateException with the reason, if the stream cannot be created
     */
    Optional<FrameSink> poll(long registrationId, String channel, int stream);

    void abandon(long registrationId);

    /** Returns how far a client's request stream has been read; 0 if that is unknown. */
    default long position(OsdPerClientState.Origin origin) {
      return 0;
    }

    /** See {@link TermLengths#granted}. */
    default int grantedTerm(int current, int mayGrow) {
      return TermLengths.MAX;
    }

    /** Returns the client's subject, if it is an untrusted client. */
    default Optional<CertificateSubject> untrustedClient(OsdPerClientState.Origin origin) {
      return Optional.empty();
    }
  }

  /** A client that has sent a HELLO and whose reply stream is being created. */
  private record PendingConnection(
      long connection,
      FrameBody.Hello hello,
      String channel,
      OsdPerClientState.Origin origin,
      long registrationId,
      long deadlineNanos) {}

  private final String osd;
  private final ObjectStreamSettings settings;
  private final ObjectStreamSafetyRules rules;
  private final ObjectStreamServer.RequestHandler handler;
  private final ReplyStreamFactory replyStreams;
  private final LongSupplier clock;
  private final Runnable wake;
  private final BufferPool pool;
  private final FairBufferAllocator memory;

  /** Connections that have queued replies or are lost. */
  private final Set<OsdPerClientState> needingService = ConcurrentHashMap.newKeySet();

  // Owned by the polling thread.
  private final Map<Long, OsdPerClientState> peers = new HashMap<>();
  private final Map<Long, PendingConnection> pendingConnections = new HashMap<>();
  private final NewestConnectionTracker newest = new NewestConnectionTracker();

  /** The unanswered {@link FrameBody.Swap} frames, by connection. */
  private final Map<Long, ObjectStreamFrameHeader> swaps = new HashMap<>();

  private int enlarged;

  /** The number of connections that are in use and not enlarged. */
  private int mayGrow;

  private int window;
  private int refused;
  private int misdirected;

  /** The last other reason for refusing a HELLO since the previous sweep; empty if none. */
  private String refusal = "";

  /** The error of the last malformed frame since the previous sweep; empty if none. */
  private String malformed = "";

  /**
   * Creates a server without clients.
   *
   * @param osd the name that a HELLO must address
   * @param wake wakes the polling thread
   */
  ObjectStreamServerProtocol(
      String osd,
      ObjectStreamSettings settings,
      ObjectStreamSafetyRules rules,
      ObjectStreamServer.RequestHandler handler,
      ReplyStreamFactory replyStreams,
      LongSupplier clock,
      Runnable wake) {
    this.osd = osd;
    this.settings = settings;
    this.rules = rules;
    this.handler = handler;
    this.replyStreams = replyStreams;
    this.clock = clock;
    this.wake = wake;
    this.pool = new BufferPool(settings.memoryBytes());
    this.memory = new FairBufferAllocator(pool);
    this.window = settings.windowBytes();
  }

  FairBufferAllocator memory() {
    return memory;
  }

  // ---- duty cycle of the polling thread

  /** Sends queued replies; returns whether any remain. */
  boolean flushReplies() {
    if (needingService.isEmpty() && swaps.isEmpty()) {
      return false;
    }
    swaps.values().removeIf(this::answerSwap);
    for (Iterator<OsdPerClientState> i = needingService.iterator(); i.hasNext(); ) {
      OsdPerClientState connectedStreamClient = i.next();
      // Remove before draining, so that a concurrent reply adds it again.
      i.remove();
      if (!connectedStreamClient.drain(clock.getAsLong())) {
        needingService.add(connectedStreamClient);
      }
      if (connectedStreamClient.isLost() && peers.values().remove(connectedStreamClient)) {
        LOG.debug("event=peer-lost origin={}", connectedStreamClient.origin());
        drop(connectedStreamClient);
      }
    }
    return !needingService.isEmpty() || !swaps.isEmpty();
  }

  /** Returns false if the answer has to wait for room in the stream. */
  private boolean answerSwap(ObjectStreamFrameHeader frame) {
    OsdPerClientState client = peers.get(frame.connection());
    if (client == null) {
      return true;
    }
    client.sendRemainder(clock.getAsLong());
    OsdPerClientState other = peers.get(((FrameBody.Swap) frame.body()).otherConnection());
    if (other == null || !maySwap(client, other)) {
      return client.send(swapReply(frame, false)) != FrameSink.SendResult.FULL;
    }
    if (client.swapStreams(other, swapReply(frame, true)) == FrameSink.SendResult.FULL) {
      return false;
    }
    other.onReceived(clock.getAsLong());
    needingService.add(other);
    countEnlarged();
    return true;
  }

  private static ObjectStreamFrameHeader swapReply(ObjectStreamFrameHeader swap, boolean accepted) {
    return ObjectStreamFrameHeader.control(
        swap.version(), swap.connection(), new FrameBody.SwapReply(accepted));
  }

  private boolean maySwap(OsdPerClientState client, OsdPerClientState other) {
    return other.identity().client() == FrameBody.Swap.standbyClient(client.identity().client())
        && other.requestsInFlight() == 0
        && !other.isLost()
        && other.isTls() == client.isTls()
        && replyStreams
            .untrustedClient(other.origin())
            .equals(replyStreams.untrustedClient(client.origin()))
        && other.termBytes() <= Math.max(client.termBytes(), fairShare(client));
  }

  private void countEnlarged() {
    enlarged = (int) peers.values().stream().filter(OsdPerClientState::isEnlarged).count();
    mayGrow =
        (int) peers.values().stream().filter(p -> !p.isEnlarged() && p.bytesInFlight() > 0).count();
  }

  private int fairShare(OsdPerClientState client) {
    return TermLengths.fairShare(enlarged + (client.isEnlarged() ? 0 : 1));
  }

  /** Completes the connections whose reply streams are ready, and returns their number. */
  long finishConnections() {
    long opened = 0;
    for (Iterator<PendingConnection> i = pendingConnections.values().iterator(); i.hasNext(); ) {
      PendingConnection o = i.next();
      try {
        Optional<FrameSink> out =
            replyStreams.poll(o.registrationId, o.channel, o.hello.replyStream());
        if (out.isPresent()) {
          i.remove();
          opened++;
          OsdPerClientState connectedStreamClient =
              new OsdPerClientState(
                  OsdPerClientState.ConnectionId.of(o.hello),
                  o.origin,
                  out.get(),
                  pool,
                  settings,
                  rules,
                  clock.getAsLong());
          peers.put(o.connection, connectedStreamClient);
          // If the WELCOME is lost, the client repeats its HELLO.
          FrameSink.SendResult unused =
              connectedStreamClient.send(welcome(o.connection, o.hello, connectedStreamClient));
        } else if (clock.getAsLong() - o.deadlineNanos > 0) {
          i.remove();
          replyStreams.abandon(o.registrationId);
        }
      } catch (IllegalStateException e) {
        i.remove();
        refusal = o.channel + ": " + e.getMessage();
      }
    }
    return opened;
  }

  boolean hasPendingConnections() {
    return !pendingConnections.isEmpty();
  }

  /** Drops lost and silent clients, and expired requests. */
  void sweep() {
    long now = clock.getAsLong();
    for (Iterator<OsdPerClientState> i = peers.values().iterator(); i.hasNext(); ) {
      OsdPerClientState connectedStreamClient = i.next();
      connectedStreamClient.onPosition(replyStreams.position(connectedStreamClient.origin()), now);
      if (connectedStreamClient.isLost() || connectedStreamClient.isSilent(now)) {
        i.remove();
        drop(connectedStreamClient);
      } else {
        connectedStreamClient.dropLate();
        newest.recordSeen(connectedStreamClient.identity(), now);
      }
    }
    newest.expire(now);
    resizeWindows();
    countEnlarged();
    pool.trim();
    if (refused > 0) {
      LOG.warn("event=hello-refused count={} cause=peers limit={}", refused, settings.maxPeers());
      refused = 0;
    }
    if (!refusal.isEmpty()) {
      LOG.warn("event=hello-refused cause={}", refusal);
      refusal = "";
    }
    if (misdirected > 0) {
      LOG.warn("event=hello-refused count={} cause=meant-for-another-osd", misdirected);
      misdirected = 0;
    }
    if (!malformed.isEmpty()) {
      LOG.warn("event=malformed-frame cause={}", malformed);
      malformed = "";
    }
  }

  /**
   * Divides the payload memory among the clients' windows, with a minimum of one full request each.
   * A client learns its window from the next PONG.
   */
  private void resizeWindows() {
    window =
        Math.clamp(
            settings.memoryBytes() / Math.max(1, peers.size()),
            ObjectStreamFrameHeader.MAX_PAYLOAD,
            settings.windowBytes());
  }

  private void drop(OsdPerClientState connectedStreamClient) {
    connectedStreamClient.close();
    needingService.remove(connectedStreamClient);
  }

  /** Drops all clients. They can reconnect with a new HELLO. */
  void close() {
    peers.values().forEach(this::drop);
    peers.clear();
    pendingConnections.values().forEach(o -> replyStreams.abandon(o.registrationId));
    pendingConnections.clear();
  }

  // ---- handshake

  private void hello(
      long connection, FrameBody.Hello hello, String greeting, OsdPerClientState.Origin origin) {
    OsdPerClientState known = peers.get(connection);
    if (known != null) {
      if (known.origin().equals(origin)) {
        known.onReceived(clock.getAsLong());
        FrameSink.SendResult unused = known.send(welcome(connection, hello, known));
      }
      return;
    }
    List<String> lines = greeting.lines().toList();
    // A later release may add lines.
    if (lines.size() < 2 || !lines.get(1).equals(osd)) {
      // The sweep logs this once a second, because clients repeat their HELLO.
      misdirected++;
      return;
    }
    if (pendingConnections.containsKey(connection)
        || !replacesEarlier(OsdPerClientState.ConnectionId.of(hello))) {
      return;
    }
    if (peers.size() + pendingConnections.size() >= settings.maxPeers()) {
      refused++;
      return;
    }
    String channel = lines.getFirst();
    try {
      ClientReplyChannel.check(channel, replyStreams.source(origin));
      long registrationId = replyStreams.begin(origin, channel, hello.replyStream());
      long deadline = clock.getAsLong() + settings.connectTimeout().toNanos();
      pendingConnections.put(
          connection,
          new PendingConnection(connection, hello, channel, origin, registrationId, deadline));
    } catch (IllegalArgumentException | IllegalStateException e) {
      refusal = String.valueOf(e.getMessage());
    }
  }

  /** Ends the client's earlier connections. Returns false if this HELLO is itself outdated. */
  private boolean replacesEarlier(OsdPerClientState.ConnectionId hello) {
    if (rules.isEnabled(ObjectStreamSafetyRules.Rule.NEWEST_CONNECTION)) {
      if (newest.hasNewerThan(hello)) {
        return false;
      }
      newest.recordSeen(hello, clock.getAsLong());
      pendingConnections
          .values()
          .removeIf(
              o -> {
                boolean earlier = OsdPerClientState.ConnectionId.of(o.hello).isReplacedBy(hello);
                if (earlier) {
                  replyStreams.abandon(o.registrationId);
                }
                return earlier;
              });
    }
    for (Iterator<OsdPerClientState> i = peers.values().iterator(); i.hasNext(); ) {
      OsdPerClientState connectedStreamClient = i.next();
      if (hello.isReplacedBy(connectedStreamClient.identity())) {
        return false;
      }
      if (connectedStreamClient.identity().isReplacedBy(hello)) {
        i.remove();
        drop(connectedStreamClient);
      }
    }
    return true;
  }

  private ObjectStreamFrameHeader welcome(
      long connection, FrameBody.Hello hello, OsdPerClientState client) {
    int version =
        Math.clamp(
            hello.newestVersion(),
            FrameVersion3.NUMBER,
            client.isTls()
                ? ObjectStreamFrameHeader.VERSION_IN_TLS
                : ObjectStreamFrameHeader.VERSION);
    return ObjectStreamFrameHeader.control(
        version, connection, new FrameBody.Welcome(grant(client)));
  }

  private FrameBody.Grant grant(OsdPerClientState client) {
    int term = Math.min(fairShare(client), replyStreams.grantedTerm(client.termBytes(), mayGrow));
    return new FrameBody.Grant(window, settings.windowRequests(), clock.getAsLong(), term);
  }

  // ---- requests and replies

  /** Returns the handler for frames from shared memory or from the network. */
  FrameAssembler.FrameHandler frameHandler(boolean sameHost) {
    return new RequestFrameHandler(sameHost);
  }

  private final class RequestFrameHandler implements FrameAssembler.FrameHandler {
    private final boolean sameHost;

    RequestFrameHandler(boolean sameHost) {
      this.sameHost = sameHost;
    }

    @Override
    public Optional<FrameAssembler.PayloadReceiver> begin(
        ObjectStreamFrameHeader frame, int session) {
      OsdPerClientState.Origin origin = new OsdPerClientState.Origin(sameHost, session);
      if (frame.body() instanceof FrameBody.Hello) {
        return Optional.of(new HelloReceiver(frame, origin));
      }
      OsdPerClientState connectedStreamClient = peers.get(frame.connection());
      if (connectedStreamClient == null || !connectedStreamClient.origin().equals(origin)) {
        return Optional.empty();
      }
      if (frame.version() == ObjectStreamFrameHeader.VERSION_IN_TLS
          && !connectedStreamClient.isTls()) {
        malformed(session, "a frame without a checksum outside TLS");
        return Optional.empty();
      }
      connectedStreamClient.onReceived(clock.getAsLong());
      switch (frame.body()) {
        case FrameBody.Request request -> {
          return admit(frame, request, connectedStreamClient);
        }
        case FrameBody.Ping(long clientClock) -> {
          FrameBody pong = new FrameBody.Pong(grant(connectedStreamClient), clientClock);
          // If the stream is full, replies are in flight, and they prove liveness too.
          if (connectedStreamClient.send(
                  ObjectStreamFrameHeader.control(frame.version(), frame.connection(), pong))
              == FrameSink.SendResult.GONE) {
            end(frame.connection(), connectedStreamClient);
          } else if (connectedStreamClient.hasRemainder()) {
            needingService.add(connectedStreamClient);
          }
        }
        case FrameBody.Bye _ -> end(frame.connection(), connectedStreamClient);
        case FrameBody.Swap _ -> swaps.put(frame.connection(), frame);
        case FrameBody.Hello _,
            FrameBody.SwapReply _,
            FrameBody.Welcome _,
            FrameBody.Success _,
            FrameBody.UntypedSuccess _,
            FrameBody.Failure _,
            FrameBody.Pong _ ->
            LOG.warn("event=unexpected-frame kind={}", frame.body().getClass().getSimpleName());
      }
      return Optional.empty();
    }

    /** Drops the connection, so that the client retries instead of waiting for a reply. */
    @Override
    public void malformed(int session, String reason) {
      malformed = reason;
      refused(session, reason);
    }

    @Override
    public void refused(int session, String reason) {
      OsdPerClientState.Origin origin = new OsdPerClientState.Origin(sameHost, session);
      peers
          .values()
          .removeIf(
              connectedStreamClient -> {
                boolean hasOrigin = connectedStreamClient.origin().equals(origin);
                if (hasOrigin) {
                  drop(connectedStreamClient);
                }
                return hasOrigin;
              });
    }
  }

  private void end(long connection, OsdPerClientState connectedStreamClient) {
    peers.remove(connection, connectedStreamClient);
    drop(connectedStreamClient);
  }

  private Optional<FrameAssembler.PayloadReceiver> admit(
      ObjectStreamFrameHeader frame,
      FrameBody.Request body,
      OsdPerClientState connectedStreamClient) {
    if (!connectedStreamClient.admit(frame)) {
      // The request is outside the window, so its reply cannot be queued.
      if (connectedStreamClient.send(busy(frame)) != FrameSink.SendResult.DONE) {
        LOG.warn("event=peer-dropped cause=window-exceeded");
        end(frame.connection(), connectedStreamClient);
      }
      return Optional.empty();
    }
    Optional<PooledNativeBuffer> payload =
        memory.take(frame.connection(), frame.payloadLength(), clock.getAsLong());
    if (payload.isEmpty()) {
      reply(connectedStreamClient, busy(frame), MemorySegment.NULL);
      return Optional.empty();
    }
    InFlightOsdRequest request =
        new InFlightOsdRequest(
            body.request(),
            payload.get(),
            body.startDeadline(),
            clock,
            rules,
            new StreamReplySink(
                connectedStreamClient,
                frame,
                replyStreams.untrustedClient(connectedStreamClient.origin())));
    connectedStreamClient.track(request);
    return Optional.of(new RequestReceiver(request));
  }

  private static ObjectStreamFrameHeader busy(ObjectStreamFrameHeader request) {
    return request.failure(Errno.EBUSY, MemorySegment.NULL);
  }

  private void reply(
      OsdPerClientState connectedStreamClient, ObjectStreamFrameHeader reply, MemorySegment bytes) {
    if (connectedStreamClient.reply(reply, bytes, clock.getAsLong())) {
      needingService.add(connectedStreamClient);
      wake.run();
    }
  }

  /** Passes a request to the handler, on the calling thread. */
  void dispatch(InFlightOsdRequest request) {
    if (request.dropIfLate()) {
      return;
    }
    try {
      handler.onRequest(request.request(), request.payload(), request);
    } catch (RuntimeException e) {
      LOG.error("event=request-not-taken file={}", request.request().file(), e);
      request.failed(Errno.EIO, "the OSD could not dispatch the request");
    }
  }

  private final class HelloReceiver implements FrameAssembler.PayloadReceiver {
    private final ObjectStreamFrameHeader frame;
    private final OsdPerClientState.Origin origin;
    private final MemorySegment greeting;

    HelloReceiver(ObjectStreamFrameHeader frame, OsdPerClientState.Origin origin) {
      this.frame = frame;
      this.origin = origin;
      this.greeting = MemorySegment.ofArray(new byte[frame.payloadLength()]);
    }

    @Override
    public MemorySegment memory() {
      return greeting;
    }

    @Override
    public boolean isWanted() {
      return true;
    }

    @Override
    public void complete() {
      hello(
          frame.connection(),
          (FrameBody.Hello) frame.body(),
          ObjectStreamFrameHeader.text(greeting),
          origin);
    }

    @Override
    public void damaged(String reason) {
      LOG.warn("event=hello-refused cause={}", reason);
    }
  }

  /** Receives a request's payload. Dropping the connection cancels it. */
  private final class RequestReceiver implements FrameAssembler.PayloadReceiver {
    private final InFlightOsdRequest request;

    RequestReceiver(InFlightOsdRequest request) {
      this.request = request;
    }

    @Override
    public MemorySegment memory() {
      return request.payload();
    }

    @Override
    public boolean isWanted() {
      return request.isWaiting();
    }

    @Override
    public void complete() {
      dispatch(request);
    }

    /** Makes the client retry: the header was valid, and nothing has been executed. */
    @Override
    public void damaged(String reason) {
      malformed = request.request().kind() + " of file " + request.request().file() + ": " + reason;
      request.failed(Errno.EBUSY, "the request was corrupted in transit: " + reason);
    }
  }

  private final class StreamReplySink implements InFlightOsdRequest.ReplySink {
    private final OsdPerClientState connectedStreamClient;
    private final ObjectStreamFrameHeader frame;

    private final Optional<CertificateSubject> untrustedClient;

    StreamReplySink(
        OsdPerClientState connectedStreamClient,
        ObjectStreamFrameHeader frame,
        Optional<CertificateSubject> untrustedClient) {
      this.connectedStreamClient = connectedStreamClient;
      this.frame = frame;
      this.untrustedClient = untrustedClient;
    }

    @Override
    public Optional<CertificateSubject> untrustedClient() {
      return untrustedClient;
    }

    @Override
    public boolean knowsSpans() {
      return frame.version() >= FrameVersion4.NUMBER;
    }

    @Override
    public void ok(InFlightOsdRequest request, MemorySegment bytes, ObjectIoResult result) {
      connectedStreamClient.answered(request);
      reply(connectedStreamClient, frame.success(result, bytes), bytes);
    }

    @Override
    public void failed(InFlightOsdRequest request, Errno errno, String detail) {
      connectedStreamClient.answered(request);
      MemorySegment text = ObjectStreamFrameHeader.text(detail);
      reply(connectedStreamClient, frame.failure(errno, text), text);
    }
  }
}
