package io.troupe.actors.stream;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.security.Bearer;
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
 * supplies frames and the time, and replies go out through streams from {@link Ways}. One polling
 * thread drives it; replies come from any thread.
 *
 * <p>A client retries unanswered requests on a new connection, so requests from an earlier
 * connection must not run afterwards. A HELLO with a client's highest number so far therefore ends
 * its earlier connections, whether they are open, being opened or only remembered.
 */
final class Reception {
  private static final Logger LOG = LoggerFactory.getLogger(Reception.class);

  /** Creates reply streams to clients. */
  interface Ways {
    /** Returns a client's source address: {@code address:port}, or {@code aeron:ipc}. */
    String source(Peer.Origin origin);

    /**
     * Starts creating a stream, and returns its registration id.
     *
     * @throws IllegalStateException with the reason, if the stream cannot be created
     */
    long begin(Peer.Origin origin, String channel, int stream);

    /**
     * Returns the stream; empty if it is not ready yet.
     *
     * @throws IllegalStateException with the reason, if the stream cannot be created
     */
    Optional<FrameSink> made(long way, String channel, int stream);

    void abandon(long way);

    /** Returns the client's subject, if it is an untrusted client. */
    default Optional<Bearer> guest(Peer.Origin origin) {
      return Optional.empty();
    }
  }

  /** A client that has sent a HELLO and whose reply stream is being created. */
  private record Opening(
      Frame hello, String channel, Peer.Origin origin, long way, long deadlineNanos) {}

  private final String osd;
  private final StreamSettings settings;
  private final Rules rules;
  private final ObjectStreamServer.Handler handler;
  private final Ways ways;
  private final LongSupplier clock;
  private final Runnable wake;
  private final BufferPool pool;
  private final MemoryInTurn memory;

  /** Connections that have queued replies or are lost. */
  private final Set<Peer> attention = ConcurrentHashMap.newKeySet();

  // Owned by the polling thread.
  private final Map<Long, Peer> peers = new HashMap<>();
  private final Map<Long, Opening> openings = new HashMap<>();
  private final NewestConnections newest = new NewestConnections();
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
  Reception(
      String osd,
      StreamSettings settings,
      Rules rules,
      ObjectStreamServer.Handler handler,
      Ways ways,
      LongSupplier clock,
      Runnable wake) {
    this.osd = osd;
    this.settings = settings;
    this.rules = rules;
    this.handler = handler;
    this.ways = ways;
    this.clock = clock;
    this.wake = wake;
    this.pool = new BufferPool(settings.memoryBytes());
    this.memory = new MemoryInTurn(pool);
    this.window = settings.windowBytes();
  }

  MemoryInTurn memory() {
    return memory;
  }

  // ---- duty cycle of the polling thread

  /** Sends queued replies; returns whether any remain. */
  boolean attend() {
    if (attention.isEmpty()) {
      return false;
    }
    for (Iterator<Peer> i = attention.iterator(); i.hasNext(); ) {
      Peer peer = i.next();
      // Remove before draining, so that a concurrent reply adds it again.
      i.remove();
      if (!peer.drain(clock.getAsLong())) {
        attention.add(peer);
      }
      if (peer.isLost() && peers.values().remove(peer)) {
        LOG.debug("event=peer-lost origin={}", peer.origin());
        drop(peer);
      }
    }
    return !attention.isEmpty();
  }

  /** Completes the connections whose reply streams are ready, and returns their number. */
  long open() {
    long opened = 0;
    for (Iterator<Opening> i = openings.values().iterator(); i.hasNext(); ) {
      Opening o = i.next();
      try {
        Optional<FrameSink> out = ways.made(o.way, o.channel, o.hello.length());
        if (out.isPresent()) {
          i.remove();
          opened++;
          Peer peer =
              new Peer(
                  Peer.Identity.of(o.hello),
                  o.origin,
                  out.get(),
                  pool,
                  settings,
                  rules,
                  clock.getAsLong());
          peers.put(o.hello.connection(), peer);
          // If the WELCOME is lost, the client repeats its HELLO.
          FrameSink.Sent unused = grant(peer, Frame.Kind.WELCOME, o.hello);
        } else if (clock.getAsLong() - o.deadlineNanos > 0) {
          i.remove();
          ways.abandon(o.way);
        }
      } catch (IllegalStateException e) {
        i.remove();
        refusal = o.channel + ": " + e.getMessage();
      }
    }
    return opened;
  }

  boolean isOpening() {
    return !openings.isEmpty();
  }

  /** Drops lost and silent clients, and expired requests. */
  void sweep() {
    long now = clock.getAsLong();
    for (Iterator<Peer> i = peers.values().iterator(); i.hasNext(); ) {
      Peer peer = i.next();
      if (peer.isLost() || peer.isSilent(now)) {
        i.remove();
        drop(peer);
      } else {
        peer.dropLate();
        newest.saw(peer.identity(), now);
      }
    }
    newest.forgetOld(now);
    share();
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
  private void share() {
    window =
        Math.clamp(
            settings.memoryBytes() / Math.max(1, peers.size()),
            Frame.MAX_PAYLOAD,
            settings.windowBytes());
  }

  private void drop(Peer peer) {
    peer.close();
    attention.remove(peer);
  }

  /** Drops all clients. They can reconnect with a new HELLO. */
  void close() {
    peers.values().forEach(this::drop);
    peers.clear();
    openings.values().forEach(o -> ways.abandon(o.way));
    openings.clear();
  }

  // ---- handshake

  private void hello(Frame hello, String greeting, Peer.Origin origin) {
    Peer known = peers.get(hello.connection());
    if (known != null) {
      if (known.origin().equals(origin)) {
        known.heard(clock.getAsLong());
        FrameSink.Sent unused = grant(known, Frame.Kind.WELCOME, hello);
      }
      return;
    }
    List<String> said = greeting.lines().toList();
    // A later release may add lines.
    if (said.size() < 2 || !said.get(1).equals(osd)) {
      // The sweep logs this once a second, because clients repeat their HELLO.
      misdirected++;
      return;
    }
    if (openings.containsKey(hello.connection()) || !replacesEarlier(Peer.Identity.of(hello))) {
      return;
    }
    if (peers.size() + openings.size() >= settings.maxPeers()) {
      refused++;
      return;
    }
    String channel = said.getFirst();
    try {
      ReplyChannel.check(channel, ways.source(origin));
      long way = ways.begin(origin, channel, hello.length());
      long deadline = clock.getAsLong() + settings.connectTimeout().toNanos();
      openings.put(hello.connection(), new Opening(hello, channel, origin, way, deadline));
    } catch (IllegalArgumentException | IllegalStateException e) {
      refusal = String.valueOf(e.getMessage());
    }
  }

  /** Ends the client's earlier connections. Returns false if this HELLO is itself outdated. */
  private boolean replacesEarlier(Peer.Identity hello) {
    if (rules.keep(Rules.Rule.NEWEST_CONNECTION)) {
      if (newest.hasNewerThan(hello)) {
        return false;
      }
      newest.saw(hello, clock.getAsLong());
      openings
          .values()
          .removeIf(
              o -> {
                boolean earlier = Peer.Identity.of(o.hello).isReplacedBy(hello);
                if (earlier) {
                  ways.abandon(o.way);
                }
                return earlier;
              });
    }
    for (Iterator<Peer> i = peers.values().iterator(); i.hasNext(); ) {
      Peer peer = i.next();
      if (hello.isReplacedBy(peer.identity())) {
        return false;
      }
      if (peer.identity().isReplacedBy(hello)) {
        i.remove();
        drop(peer);
      }
    }
    return true;
  }

  private FrameSink.Sent grant(Peer peer, Frame.Kind kind, Frame asked) {
    return peer.send(
        Frame.grant(kind, asked, window, settings.windowRequests(), clock.getAsLong()));
  }

  // ---- requests and replies

  /** Returns the handler for frames from shared memory or from the network. */
  Assembly.Target from(boolean sameHost) {
    return new Requests(sameHost);
  }

  private final class Requests implements Assembly.Target {
    private final boolean sameHost;

    Requests(boolean sameHost) {
      this.sameHost = sameHost;
    }

    @Override
    public Optional<Assembly.Slot> begin(Frame frame, int session) {
      Peer.Origin origin = new Peer.Origin(sameHost, session);
      if (frame.kind() == Frame.Kind.HELLO) {
        return Optional.of(new Hello(frame, origin));
      }
      Peer peer = peers.get(frame.connection());
      if (peer == null || !peer.origin().equals(origin)) {
        return Optional.empty();
      }
      peer.heard(clock.getAsLong());
      switch (frame.kind()) {
        case READ, WRITE, REWRITE, SHOW, BATCH -> {
          return admit(frame, peer);
        }
        case PING -> {
          // If the stream is full, replies are in flight, and they prove liveness too.
          if (grant(peer, Frame.Kind.PONG, frame) == FrameSink.Sent.GONE) {
            end(frame.connection(), peer);
          }
        }
        case BYE -> end(frame.connection(), peer);
        case HELLO, WELCOME, REPLY, BATCH_REPLY, PONG ->
            LOG.warn("event=unexpected-frame kind={}", frame.kind());
      }
      return Optional.empty();
    }

    /** Drops the connection, so that the client retries instead of waiting for a reply. */
    @Override
    public void broken(int session, String why) {
      malformed = why;
      refused(session, why);
    }

    @Override
    public void refused(int session, String why) {
      Peer.Origin origin = new Peer.Origin(sameHost, session);
      peers
          .values()
          .removeIf(
              peer -> {
                boolean is = peer.origin().equals(origin);
                if (is) {
                  drop(peer);
                }
                return is;
              });
    }
  }

  private void end(long connection, Peer peer) {
    peers.remove(connection, peer);
    drop(peer);
  }

  private Optional<Assembly.Slot> admit(Frame frame, Peer peer) {
    if (!peer.admit(frame)) {
      // The request is outside the window, so its reply cannot be queued.
      if (peer.send(busy(frame)) != FrameSink.Sent.DONE) {
        LOG.warn("event=peer-dropped cause=window-exceeded");
        end(frame.connection(), peer);
      }
      return Optional.empty();
    }
    Optional<StreamBuffer> payload =
        memory.take(frame.connection(), frame.payloadLength(), clock.getAsLong());
    if (payload.isEmpty()) {
      reply(peer, busy(frame), MemorySegment.NULL);
      return Optional.empty();
    }
    Admitted request =
        new Admitted(
            frame.toRequest(),
            payload.get(),
            frame.stamp(),
            clock,
            rules,
            new Answer(peer, frame, ways.guest(peer.origin())));
    peer.took(request);
    return Optional.of(new Incoming(request, frame.kind()));
  }

  private static Frame busy(Frame request) {
    return Frame.reply(request, Errno.EBUSY.code(), MemorySegment.NULL);
  }

  private void reply(Peer peer, Frame reply, MemorySegment bytes) {
    if (peer.reply(reply, bytes, clock.getAsLong())) {
      attention.add(peer);
      wake.run();
    }
  }

  /** Passes a request to the handler, on the calling thread. */
  void carryOut(Admitted request) {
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

  private final class Hello implements Assembly.Slot {
    private final Frame frame;
    private final Peer.Origin origin;
    private final MemorySegment greeting;

    Hello(Frame frame, Peer.Origin origin) {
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
      hello(frame, Frame.text(greeting), origin);
    }

    @Override
    public void damaged(String why) {
      LOG.warn("event=hello-refused cause={}", why);
    }
  }

  /** Receives a request's payload. Dropping the connection cancels it. */
  private final class Incoming implements Assembly.Slot {
    private final Admitted request;
    private final Frame.Kind kind;

    Incoming(Admitted request, Frame.Kind kind) {
      this.request = request;
      this.kind = kind;
    }

    @Override
    public MemorySegment memory() {
      return request.payload();
    }

    @Override
    public boolean isWanted() {
      return request.waits();
    }

    @Override
    public void complete() {
      carryOut(request);
    }

    /** Makes the client retry: the header was valid, and nothing has been executed. */
    @Override
    public void damaged(String why) {
      malformed = kind + " of file " + request.request().file() + ": " + why;
      request.failed(Errno.EBUSY, "the request was corrupted in transit: " + why);
    }
  }

  private final class Answer implements Admitted.Asker {
    private final Peer peer;
    private final Frame frame;

    private final Optional<Bearer> guest;

    Answer(Peer peer, Frame frame, Optional<Bearer> guest) {
      this.peer = peer;
      this.frame = frame;
      this.guest = guest;
    }

    @Override
    public Optional<Bearer> guest() {
      return guest;
    }

    @Override
    public void ok(Admitted request, MemorySegment bytes, long incarnation, long end, long rank) {
      peer.answered(request);
      reply(peer, Frame.reply(frame, incarnation, end, rank, bytes), bytes);
    }

    @Override
    public void failed(Admitted request, Errno errno, String detail) {
      peer.answered(request);
      MemorySegment text = Frame.text(detail);
      reply(peer, Frame.failure(frame, errno, text), text);
    }
  }
}
