package io.troupe.transport;

import io.aeron.Aeron;
import io.aeron.ExclusivePublication;
import io.aeron.Subscription;
import io.aeron.exceptions.AeronException;
import io.troupe.actors.directory.StreamEndpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A client's connection to one OSD. It sets up the Aeron streams for an {@link
 * ObjectStreamClientProtocol}, which queues requests meanwhile. Except for {@link #submit}, only
 * the client's polling thread may use it.
 */
final class AeronOsdLink implements OsdLink {
  private static final int FRAGMENTS_PER_POLL = 64;
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long LIVENESS_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long requests fail immediately after a failed connection attempt. */
  private static final long RECONNECT_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** The same after the OSD's process has exited. Its restart takes longer than this. */
  private static final long CLOSED_PORT_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(1);

  private enum Phase {
    /** The route to the OSD is being resolved. */
    ROUTING,
    /** The drivers set up the streams. */
    REGISTERING,
    SPEAKING
  }

  private final StreamEndpoint osd;
  private final CompletableFuture<OsdStreamRoute> routing;
  private final PollerIdleStrategy poller;
  private final UnreachableOsdLogger unreachable;
  private final ObjectStreamClientProtocol protocol;
  private final ClosedPortProbe portProbe;
  private final FrameAssembler frameAssembler;
  private final ObjectStreamSettings settings;
  private final int replyStream =
      ThreadLocalRandom.current()
          .nextInt(ObjectStreamFrameHeader.FIRST_REPLY_STREAM, Integer.MAX_VALUE);

  private Phase phase = Phase.ROUTING;
  private @Nullable OsdStreamRoute route;

  /** Whether the server's replies wake the poller. */
  private volatile boolean serverWakes;

  /** Whether the server does so from another process. */
  private boolean serverInOtherProcess;

  private volatile long backoffUntil = System.nanoTime();
  private boolean isPortClosed;
  private long subscriptionId;
  private long publicationId;
  private @Nullable Subscription replies;
  private @Nullable ExclusivePublication publication;
  private @Nullable FrameSink requests;

  /** The same object as {@link #requests} if the stream is encrypted. */
  private @Nullable TlsTunnel tunnel;

  private PollerWakeupRegistry.@Nullable Waker waker;
  private long tickedNanos = System.nanoTime();
  private long seenAliveNanos = tickedNanos;

  /**
   * Starts connecting.
   *
   * @param client the client's id; the OSD serves only its connection with the highest number
   */
  AeronOsdLink(
      long client,
      long number,
      StreamEndpoint osd,
      ObjectStreamSettings settings,
      CompletableFuture<OsdStreamRoute> routing,
      PollerIdleStrategy poller,
      UnreachableOsdLogger unreachable,
      Executor blocking) {
    this.portProbe = new ClosedPortProbe(osd.udp(), blocking);
    this.unreachable = unreachable;
    this.osd = osd;
    this.routing = routing;
    this.poller = poller;
    this.settings = settings;
    this.protocol =
        new ObjectStreamClientProtocol(
            new ObjectStreamClientProtocol.ConnectionIdentity(
                client, number, ThreadLocalRandom.current().nextLong(), replyStream, osd.udp()),
            settings,
            System::nanoTime);
    this.frameAssembler = new FrameAssembler(protocol);
  }

  // ---- any thread

  @Override
  public boolean submit(PendingClientObjectRequest pending) {
    switch (protocol.submit(pending, System.nanoTime())) {
      case UNDER_WAY -> {
        if (!serverWakes) {
          poller.wakeFromLongSleep();
        }
      }
      case QUEUED -> poller.wakeFromLongSleep();
      case REFUSED, ENDED -> {}
      case RETIRED -> {
        return false;
      }
    }
    return true;
  }

  @Override
  public boolean hasEnded() {
    return protocol.hasEnded();
  }

  @Override
  public boolean isOpen() {
    return protocol.isOpen() && !hasEnded();
  }

  @Override
  public long roundTripNanos() {
    return protocol.roundTripNanos();
  }

  @Override
  public String endReason() {
    return protocol.endReason();
  }

  @Override
  public boolean isReplaceable(long now) {
    return protocol.isRetired() || (hasEnded() && now - backoffUntil >= 0);
  }

  // ---- the polling thread

  @Override
  public long poll(long now) {
    if (hasEnded()) {
      return 0;
    }
    long work;
    try {
      work =
          switch (phase) {
            case ROUTING -> register();
            case REGISTERING -> startHandshake(now);
            case SPEAKING -> exchange(now);
          };
    } catch (AeronException | IOException e) {
      fail(e.getMessage() == null ? e.toString() : e.getMessage());
      return 1;
    }
    if (now - tickedNanos > TICK_NANOS) {
      tickedNanos = now;
      protocol.tick(now);
      checkDriverAlive(now);
      checkPortOpen(now);
    }
    return work;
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
    PollerWakeupRegistry.Waker server = PollerWakeupRegistry.waker(r.listener());
    waker = server;
    Aeron aeron = r.client().aeron();
    PollerWakeupRegistry.listen(repliesKey(r), poller::wake);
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
            r.publication(subscriptionId), ObjectStreamServer.REQUEST_STREAM);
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
      if (p != null && r.sameHost()) {
        requests = new IpcFrameSender(p, server, () -> {});
      } else if (p != null) {
        FragmentingDatagramSender sender = r.ownDriver().orElseThrow().sender(p, () -> {});
        requests = sender;
        if (settings.tlsContext().mode().connectsWithTls()) {
          tunnel =
              TlsTunnel.connect(
                  settings,
                  new TlsTunnel.Preamble(r.replyChannel(), replyStream),
                  sender,
                  frameAssembler);
          requests = tunnel;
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
    if (in.poll(currentTunnel == null ? frameAssembler : currentTunnel, FRAGMENTS_PER_POLL) > 0) {
      protocol.onReceived(now);
      portProbe.reset();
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
    return frameAssembler.takeTraffic();
  }

  /**
   * Checks that the OSD's driver is alive. A killed driver leaves files that still accept writes.
   */
  private void checkDriverAlive(long now) {
    if (route != null && route.sameHost() && now - seenAliveNanos > LIVENESS_CHECK_NANOS) {
      seenAliveNanos = now;
      if (!MediaDriverDirectories.isAlive(Path.of(osd.driverDirectory()))) {
        fail("its process has ended");
      }
    }
  }

  /** Ends the connection to a killed OSD early, so that its requests can go to the next master. */
  private void checkPortOpen(long now) {
    if (route == null || route.sameHost() || !protocol.isOverdue(now)) {
      portProbe.reset();
    } else if (portProbe.poll()) {
      isPortClosed = true;
      backoffUntil = now + CLOSED_PORT_BACKOFF_NANOS;
      fail("its UDP port is closed; check that the OSD runs and that no firewall rejects it");
    }
  }

  @Override
  public PollerIdleStrategy.Urgency urgency() {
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
  private String diagnosis() {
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

  private void reportFailure() {
    if (protocol.hasTimedOut()) {
      unreachable.report(osd.udp(), endReason() + ": " + diagnosis());
    } else if (isPortClosed || (hasEnded() && !protocol.isOpen())) {
      unreachable.report(osd.udp(), endReason());
    }
  }

  @Override
  public void close(String reason, Executor blocking) {
    reportFailure();
    if (!protocol.isOpen() && !isPortClosed) {
      backoffUntil = System.nanoTime() + RECONNECT_BACKOFF_NANOS;
    }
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
    var unused = routing.thenAcceptAsync(OsdStreamRoute::close, blocking);
  }
}
