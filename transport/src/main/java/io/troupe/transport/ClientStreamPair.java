package io.troupe.transport;

import io.aeron.Aeron;
import io.aeron.ExclusivePublication;
import io.aeron.Subscription;
import io.aeron.exceptions.AeronException;
import io.troupe.actors.directory.StreamEndpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A client's two Aeron streams to and from an OSD. It sets them up for an {@link
 * ObjectStreamClientProtocol}, which queues requests meanwhile. Used by the polling thread.
 */
final class ClientStreamPair {
  private static final int FRAGMENTS_PER_POLL = 64;
  private static final long LIVENESS_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

  private enum Phase {
    /** The route to the OSD is being resolved. */
    ROUTING,
    /** The drivers set up the streams. */
    REGISTERING,
    SPEAKING
  }

  private final StreamEndpoint osd;
  private final CompletableFuture<OsdStreamRoute> routing = new CompletableFuture<>();
  private final ClientReceiveLane lane;
  private final FrameAssembler frameAssembler;
  private final ObjectStreamSettings settings;
  private final int replyStream =
      ThreadLocalRandom.current()
          .nextInt(ObjectStreamFrameHeader.FIRST_REPLY_STREAM, Integer.MAX_VALUE);

  private ObjectStreamClientProtocol protocol;
  private volatile int termBytes;
  private Phase phase = Phase.ROUTING;
  private @Nullable OsdStreamRoute route;

  /** Whether the server's replies wake the poller. */
  private volatile boolean serverWakes;

  /** Whether the server does so from another process. */
  private boolean serverInOtherProcess;

  private long subscriptionId;
  private long publicationId;
  private @Nullable Subscription replies;
  private @Nullable ExclusivePublication publication;
  private @Nullable FrameSink requests;

  /** Beneath {@link #requests} if the stream is encrypted. */
  private @Nullable TlsTunnel tunnel;

  private PollerWakeupRegistry.@Nullable Waker waker;
  private long seenAliveNanos = System.nanoTime();

  ClientStreamPair(long client, long number, StreamEndpoint osd, ClientReceiveLane lane) {
    this.osd = osd;
    this.lane = lane;
    this.settings = lane.settings();
    this.protocol =
        new ObjectStreamClientProtocol(
            new ObjectStreamClientProtocol.ConnectionIdentity(
                client, number, ThreadLocalRandom.current().nextLong(), replyStream, osd.udp()),
            settings,
            System::nanoTime);
    this.frameAssembler = new FrameAssembler(protocol);
  }

  /** Starts the setup; see {@link ClientReceiveLane#route}. Thread-safe. */
  void connect(ToIntFunction<Path> reserve) {
    var unused =
        routing
            .completeAsync(() -> lane.route(osd, reserve), lane.blocking())
            .thenRun(lane.idle()::wake);
  }

  /** Thread-safe. */
  boolean serverWakes() {
    return serverWakes;
  }

  /** Returns 0 until the route is known. Thread-safe. */
  int termBytes() {
    return termBytes;
  }

  boolean isRemote() {
    return route != null && !route.sameHost();
  }

  ObjectStreamClientProtocol protocol() {
    return protocol;
  }

  /** Makes these open streams those of the given connection, at the end of a swap. */
  void carry(ObjectStreamClientProtocol connection) {
    protocol = connection;
    frameAssembler.redirect(connection);
    connection.endSwap(Objects.requireNonNull(requests));
  }

  long poll(long now) {
    try {
      return switch (phase) {
        case ROUTING -> register();
        case REGISTERING -> startHandshake(now);
        case SPEAKING -> exchange(now);
      };
    } catch (AeronException | IOException | IllegalStateException e) {
      fail(e.getMessage() == null ? e.toString() : e.getMessage());
      return 1;
    }
  }

  private long register() {
    if (!routing.isDone()) {
      return 0;
    }
    if (routing.isCompletedExceptionally()) {
      Throwable reason = routing.exceptionNow();
      fail(reason.getMessage() == null ? reason.toString() : reason.getMessage());
      return 1;
    }
    OsdStreamRoute r = routing.join();
    route = r;
    termBytes = r.termBytes();
    PollerWakeupRegistry.Waker server = PollerWakeupRegistry.waker(r.listener());
    waker = server;
    Aeron aeron = r.client().aeron();
    PollerWakeupRegistry.listen(repliesKey(r), lane.idle()::wake);
    // An OSD that can be woken also wakes its clients, so publish the signal before the OSD learns
    // of this client. For a remote OSD, this process's driver does the waking.
    serverInOtherProcess = r.sameHost() && server.isInOtherProcess();
    serverWakes =
        server.hasListener()
            && (!serverInOtherProcess
                || r.wakeupFile()
                    .filter(a -> PollerWakeupRegistry.publish(repliesKey(r), a))
                    .isPresent());
    subscriptionId = aeron.asyncAddSubscription(r.subscription(replyStream), replyStream);
    // Exclusive, so that another client's unfinished message cannot block it or fill its window.
    publicationId =
        aeron.asyncAddExclusivePublication(
            r.publication(subscriptionId, settings.datagram()), ObjectStreamServer.REQUEST_STREAM);
    PollerWakeupRegistry.wake(
        PollerWakeupRegistry.Key.ofDriver(aeron.context().aeronDirectoryName()));
    phase = Phase.REGISTERING;
    return 1;
  }

  private PollerWakeupRegistry.Key repliesKey(OsdStreamRoute r) {
    return new PollerWakeupRegistry.Key(
        r.client().aeron().context().aeronDirectoryName(), replyStream);
  }

  private long startHandshake(long now) throws IOException {
    OsdStreamRoute r = route;
    PollerWakeupRegistry.Waker server = waker;
    if (r == null || server == null) {
      return 0;
    }
    Aeron aeron = r.client().aeron();
    if (replies == null) {
      replies = aeron.getSubscription(subscriptionId);
    }
    if (requests == null) {
      ExclusivePublication p = aeron.getExclusivePublication(publicationId);
      publication = p;
      BufferPool remainders = lane.memory().remainders();
      if (p != null && r.sameHost()) {
        requests =
            PiecewiseFrameSender.over(
                new IpcFrameSender(p, server, () -> {}, () -> {}), remainders);
      } else if (p != null) {
        FragmentingDatagramSender sender = r.ownDriver().orElseThrow().sender(p, () -> {});
        requests = PiecewiseFrameSender.over(sender, remainders);
        if (settings.tlsContext().mode().connectsWithTls()) {
          tunnel =
              TlsTunnel.connect(
                  settings,
                  new TlsTunnel.Preamble(r.replyChannel(), replyStream),
                  sender,
                  frameAssembler);
          requests = PiecewiseFrameSender.over(tunnel, remainders);
        }
      }
    }
    if (replies == null || requests == null) {
      return 0;
    }
    protocol.begin(
        requests, ObjectStreamFrameHeader.greeting(r.replyChannel(), osd.driverDirectory()), now);
    phase = Phase.SPEAKING;
    return 1;
  }

  private long exchange(long now) {
    Subscription in = replies;
    if (in == null) {
      return 0;
    }
    TlsTunnel currentTunnel = tunnel;
    if ((protocol.isOpen() || isAllocated(in))
        && in.poll(currentTunnel == null ? frameAssembler : currentTunnel, FRAGMENTS_PER_POLL)
            > 0) {
      protocol.onReceived(now);

      if (route != null && !route.sameHost()) {
        // The OSD is waiting for a flow control update.
        PollerWakeupRegistry.wake(route.listener());
      }
    }
    if (currentTunnel != null && currentTunnel.isClosed()) {
      fail("the TLS session has ended");
    } else if (currentTunnel != null) {
      var unused = currentTunnel.flush();
    }
    protocol.sendPending(now);
    if (protocol.isOpen() && in.hasNoImages()) {
      fail("closed by the OSD");
    }
    long traffic = frameAssembler.takeTraffic();
    if (traffic > 0) {
      protocol.onProgress();
    }
    return traffic;
  }

  /** Whether the handshake may end. Within a host, the OSD allocates before it answers. */
  private boolean isAllocated(Subscription in) {
    if (route == null || route.sameHost()) {
      return true;
    }
    LogBufferAllocator logBuffers = route.ownDriver().orElseThrow().logBuffers;
    return !in.hasNoImages()
        && in.images().stream()
            .allMatch(image -> logBuffers.isAllocated(publicationId, image.correlationId()));
  }

  /**
   * Checks that the OSD's driver is alive. A killed driver leaves files that still accept writes.
   */
  void checkDriverAlive(long now) {
    if (route != null && route.sameHost() && now - seenAliveNanos > LIVENESS_CHECK_NANOS) {
      seenAliveNanos = now;
      if (!MediaDriverDirectories.isAlive(Path.of(osd.driverDirectory()))) {
        fail("its process has ended");
      }
    }
  }

  PollerIdleStrategy.Urgency urgency() {
    if (protocol.window().isBackPressured()) {
      return PollerIdleStrategy.Urgency.PRESSING;
    }
    if (!protocol.isOpen()) {
      return PollerIdleStrategy.Urgency.OPEN;
    }
    if (protocol.window().isEmpty() || (serverWakes && !serverInOtherProcess)) {
      return PollerIdleStrategy.Urgency.NOTHING;
    }
    return serverWakes ? PollerIdleStrategy.Urgency.WOKEN : PollerIdleStrategy.Urgency.OPEN;
  }

  private void fail(String reason) {
    protocol.fail(reason);
  }

  /** The likely cause of a time-out and its remedy, judged by how far the connection got. */
  String diagnosis() {
    if (route == null || publication == null || replies == null) {
      return "this process did not set up its streams in time; check the load on this host";
    }
    if (route.sameHost()) {
      return "the OSD is stopped or overloaded, or refuses this client; see its log";
    }
    if (protocol.isOpen()) {
      return "the OSD is down or overloaded, or the network drops datagrams of troupe.stream.mtu bytes";
    }
    if (!publication.isConnected()) {
      return "nothing answers on that UDP port; check that the OSD runs and that firewalls allow it";
    }
    if (!replies.hasNoImages()) {
      return "the network works in both directions, but the OSD does not accept this client; see its log";
    }
    return "the OSD receives requests, but no replies arrive; see whether its log refuses this client, and "
        + (route.responses().isPresent()
            ? "allow outgoing UDP to its port " + osd.responsePort()
            : "upgrade the cluster or allow incoming UDP from it without NAT");
  }

  /** Closes the streams and the connection that they carry. */
  void close(String reason) {
    OsdStreamRoute r = route;
    try {
      protocol.close(reason);
      if (requests != null) {
        requests.close();
      } else if (r != null && publicationId != 0) {
        r.client().aeron().asyncRemovePublication(publicationId);
      }
      if (replies != null) {
        replies.close();
      } else if (r != null && subscriptionId != 0) {
        r.client().aeron().asyncRemoveSubscription(subscriptionId);
      }
    } catch (AeronException e) {
      // The driver is gone, and its resources with it.
    }
    if (r != null) {
      PollerWakeupRegistry.unregister(repliesKey(r));
    }
    var unused = routing.thenAcceptAsync(OsdStreamRoute::close, lane.blocking());
  }
}
