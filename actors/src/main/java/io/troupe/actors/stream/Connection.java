package io.troupe.actors.stream;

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
 * A client's connection to one OSD. It sets up the Aeron streams for a {@link Conversation}, which
 * queues requests meanwhile. Except for {@link #submit}, only the client's polling thread may use
 * it.
 */
final class Connection implements OsdLink {
  private static final int FRAGMENTS_AT_ONCE = 64;
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long ALIVE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long requests fail immediately after a failed connection attempt. */
  private static final long REFUSAL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private enum Phase {
    /** The route to the OSD is being resolved. */
    ROUTING,
    /** The drivers set up the streams. */
    REGISTERING,
    SPEAKING
  }

  private final StreamEndpoint osd;
  private final CompletableFuture<Route> routing;
  private final PollerIdle poller;
  private final UnreachableOsds unreachable;
  private final Conversation conversation;
  private final Assembly assembly;
  private final StreamSettings settings;
  private final int replyStream =
      ThreadLocalRandom.current().nextInt(Frame.FIRST_REPLY_STREAM, Integer.MAX_VALUE);

  private Phase phase = Phase.ROUTING;
  private @Nullable Route route;

  /** Whether the server's replies wake the poller. */
  private volatile boolean serverWakes;

  /** Whether the server does so from another process. */
  private boolean serverIsFar;

  private volatile long refusesUntil = System.nanoTime();
  private long subscriptionId;
  private long publicationId;
  private @Nullable Subscription replies;
  private @Nullable ExclusivePublication publication;
  private @Nullable FrameSink requests;

  /** The same object as {@link #requests} if the stream is encrypted. */
  private @Nullable Tunnel tunnel;

  private Wakeups.@Nullable Bell bell;
  private long tickedNanos = System.nanoTime();
  private long seenAliveNanos = tickedNanos;

  /**
   * Starts connecting.
   *
   * @param client the client's id; the OSD serves only its connection with the highest number
   */
  Connection(
      long client,
      long number,
      StreamEndpoint osd,
      StreamSettings settings,
      CompletableFuture<Route> routing,
      PollerIdle poller,
      UnreachableOsds unreachable) {
    this.unreachable = unreachable;
    this.osd = osd;
    this.routing = routing;
    this.poller = poller;
    this.settings = settings;
    this.conversation =
        new Conversation(
            new Conversation.Identity(
                client, number, ThreadLocalRandom.current().nextLong(), replyStream, osd.udp()),
            settings,
            System::nanoTime);
    this.assembly = new Assembly(conversation);
  }

  // ---- any thread

  @Override
  public boolean submit(Pending pending) {
    switch (conversation.submit(pending, System.nanoTime())) {
      case UNDER_WAY -> {
        if (!serverWakes) {
          poller.rouse();
        }
      }
      case QUEUED -> poller.rouse();
      case REFUSED, ENDED -> {}
      case RETIRED -> {
        return false;
      }
    }
    return true;
  }

  @Override
  public boolean hasEnded() {
    return conversation.hasEnded();
  }

  @Override
  public boolean isOpen() {
    return conversation.isOpen() && !hasEnded();
  }

  @Override
  public String end() {
    return conversation.end();
  }

  @Override
  public boolean isReplaceable(long now) {
    return conversation.isRetired() || (hasEnded() && now - refusesUntil >= 0);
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
            case REGISTERING -> greet(now);
            case SPEAKING -> exchange(now);
          };
    } catch (AeronException | IOException e) {
      lose(e.getMessage() == null ? e.toString() : e.getMessage());
      return 1;
    }
    if (now - tickedNanos > TICK_NANOS) {
      tickedNanos = now;
      conversation.tick(now);
      lookAfterDriver(now);
    }
    return work;
  }

  private long register() {
    if (!routing.isDone()) {
      return 0;
    }
    if (routing.isCompletedExceptionally()) {
      Throwable why = routing.exceptionNow();
      lose(why.getMessage() == null ? why.toString() : why.getMessage());
      return 1;
    }
    Route r = routing.join();
    route = r;
    Wakeups.Bell server = Wakeups.bell(r.listener());
    bell = server;
    Aeron aeron = r.client().aeron();
    Wakeups.listen(repliesKey(r), poller::wake);
    // An OSD that can be woken also wakes its clients, so publish the signal before the OSD learns
    // of this client. For a remote OSD, this process's driver does the waking.
    serverIsFar = r.sameHost() && server.isFar();
    serverWakes =
        server.isHeard()
            && (!serverIsFar
                || r.alarm().filter(a -> Wakeups.publish(repliesKey(r), a)).isPresent());
    subscriptionId = aeron.asyncAddSubscription(r.subscription(replyStream), replyStream);
    // Exclusive, so that another client's unfinished message cannot block it or fill its window.
    publicationId =
        aeron.asyncAddExclusivePublication(
            r.publication(subscriptionId), ObjectStreamServer.REQUEST_STREAM);
    Wakeups.wake(Wakeups.Key.ofDriver(aeron.context().aeronDirectoryName()));
    phase = Phase.REGISTERING;
    return 1;
  }

  private Wakeups.Key repliesKey(Route r) {
    return new Wakeups.Key(r.client().aeron().context().aeronDirectoryName(), replyStream);
  }

  private long greet(long now) throws IOException {
    Route r = route;
    Wakeups.Bell server = bell;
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
        requests = new Sender(p, server, () -> {});
      } else if (p != null) {
        DatagramSender sender = r.ownDriver().orElseThrow().sender(p, () -> {});
        requests = sender;
        if (settings.security().mode().speaksTls()) {
          tunnel =
              Tunnel.connect(
                  settings, new Tunnel.Opening(r.replyChannel(), replyStream), sender, assembly);
          requests = tunnel;
        }
      }
    }
    if (replies == null || requests == null) {
      return 0;
    }
    conversation.begin(requests, Frame.greeting(r.replyChannel(), osd.driverDirectory()), now);
    phase = Phase.SPEAKING;
    return 1;
  }

  private long exchange(long now) {
    Subscription in = replies;
    if (in == null) {
      return 0;
    }
    Tunnel through = tunnel;
    if (in.poll(through == null ? assembly : through, FRAGMENTS_AT_ONCE) > 0) {
      conversation.heard(now);
      if (route != null && !route.sameHost()) {
        // The OSD is waiting for a flow control update.
        Wakeups.wake(route.listener());
      }
    }
    if (through != null && through.isOver()) {
      lose("the TLS session has ended");
    } else if (through != null) {
      var unused = through.flush();
    }
    conversation.speak(now);
    if (conversation.isOpen() && in.hasNoImages()) {
      lose("closed by the OSD");
    }
    return assembly.takeTraffic();
  }

  /**
   * Checks that the OSD's driver is alive. A killed driver leaves files that still accept writes.
   */
  private void lookAfterDriver(long now) {
    if (route != null && route.sameHost() && now - seenAliveNanos > ALIVE_NANOS) {
      seenAliveNanos = now;
      if (!DriverDirectories.isAlive(Path.of(osd.driverDirectory()))) {
        lose("its process has ended");
      }
    }
  }

  @Override
  public PollerIdle.Outlook outlook() {
    if (conversation.window().isPressing()) {
      return PollerIdle.Outlook.PRESSING;
    }
    if (!conversation.isOpen()) {
      return PollerIdle.Outlook.OPEN;
    }
    if (conversation.window().isEmpty() || (serverWakes && !serverIsFar)) {
      return PollerIdle.Outlook.NOTHING;
    }
    return serverWakes ? PollerIdle.Outlook.WOKEN : PollerIdle.Outlook.OPEN;
  }

  private void lose(String why) {
    conversation.lose(why);
  }

  /** The likely cause of a time-out and its remedy, judged by how far the connection got. */
  private String diagnosis() {
    if (route == null || publication == null || replies == null) {
      return "this process did not set up its streams in time; check the load on this host";
    }
    if (route.sameHost()) {
      return "the OSD is stopped or overloaded, or refuses this client; see its log";
    }
    if (conversation.isOpen()) {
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
    if (conversation.hasTimedOut()) {
      unreachable.report(osd.udp(), end() + ": " + diagnosis());
    } else if (hasEnded() && !conversation.isOpen()) {
      unreachable.report(osd.udp(), end());
    }
  }

  @Override
  public void close(String why, Executor blocking) {
    reportFailure();
    if (!conversation.isOpen()) {
      refusesUntil = System.nanoTime() + REFUSAL_NANOS;
    }
    Route r = route;
    try {
      conversation.close(why);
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
      Wakeups.forget(repliesKey(r));
    }
    var unused = routing.thenAcceptAsync(Route::close, blocking);
  }
}
