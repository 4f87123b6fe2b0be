package io.troupe.actors.stream;

import io.aeron.Aeron;
import io.aeron.ConcurrentPublication;
import io.aeron.Image;
import io.aeron.Subscription;
import io.aeron.exceptions.AeronException;
import io.troupe.actors.directory.StreamEndpoint;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.agrona.CloseHelper;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An OSD's end of the object streams: an embedded media driver, and a thread that takes requests in
 * for the {@link Reception}.
 */
public final class ObjectStreamServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ObjectStreamServer.class);

  static final int REQUEST_STREAM = 7_001;
  private static final int FRAGMENTS_AT_ONCE = 32;
  private static final long SWEEP_NANOS = 1_000_000_000;
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Carries a request out. */
  public interface Handler {
    /**
     * Called on the thread that takes requests in: must not block.
     *
     * @param payload verified bytes of a write, empty for a read; valid until the answer
     */
    void onRequest(ObjectRequest request, MemorySegment payload, Responder responder);
  }

  /** What is had of the driver; it ends where this process stood still for too long. */
  private record Streams(SharedAeron client, Subscription ipc, Subscription udp)
      implements AutoCloseable {
    static Streams open(String directory, String address) {
      SharedAeron client = SharedAeron.of(directory);
      try {
        Aeron a = client.aeron();
        return new Streams(
            client,
            a.addSubscription(ReplyChannel.IPC, REQUEST_STREAM),
            a.addSubscription(ReplyChannel.udp(address), REQUEST_STREAM));
      } catch (RuntimeException e) {
        client.close();
        throw e;
      }
    }

    boolean haveEnded() {
      return client.aeron().isClosed();
    }

    @Override
    public void close() {
      CloseHelper.quietCloseAll(ipc, udp, client);
    }
  }

  /** Those of this process that serve, by driver: whoever is here as well needs no stream. */
  private static final Map<String, ObjectStreamServer> HERE = new ConcurrentHashMap<>();

  private final StreamSettings settings;
  private final Drivers.Driver driver;
  private final StreamEndpoint endpoint;
  private final PollerIdle idle;
  private final Wakeups.Key wakeup;
  private final Reception reception;
  private final Assembly fromNetwork;
  private final Tunnels tunnels;
  private final AtomicBoolean running = new AtomicBoolean(true);
  private final Thread poller;

  /** Peers of earlier versions, that cannot wake this one. */
  private final AtomicInteger others = new AtomicInteger();

  /** Peers of other processes that can. */
  private final AtomicInteger neighbours = new AtomicInteger();

  /** Of the polling thread, once that runs. */
  private Streams streams;

  private ObjectStreamServer(
      StreamSettings settings,
      Handler handler,
      Drivers.Driver driver,
      PollerIdle idle,
      String address) {
    this.settings = settings;
    this.idle = idle;
    this.driver = driver;
    this.streams = Streams.open(driver.directory(), address);
    this.endpoint = new StreamEndpoint(Addresses.hostId(), driver.directory(), address);
    this.tunnels = new Tunnels(settings, new AeronWays(), this::fromNetwork);
    this.reception =
        new Reception(
            driver.directory(),
            settings,
            Rules.ALL,
            handler,
            tunnels.back(),
            System::nanoTime,
            idle::wake);
    this.fromNetwork = new Assembly(reception.from(false));
    this.poller = Thread.ofPlatform().name("stream-server").daemon().unstarted(this::poll);
    this.wakeup = new Wakeups.Key(driver.directory(), REQUEST_STREAM);
    if (Futex.isThere()) {
      try {
        idle.sleepBy(Alarm.Shared.create(wakeup.file()));
      } catch (IOException e) {
        LOG.warn("event=no-alarm reason=\"{}\"", e.toString()); // clients' messages wait for a park
      }
    }
    Wakeups.listen(wakeup, idle::wake);
  }

  /**
   * Starts the media driver and listens.
   *
   * @param host address that clients of other hosts reach it by
   */
  public static ObjectStreamServer start(StreamSettings settings, String host, Handler handler) {
    PollerIdle idle = new PollerIdle();
    Drivers.Driver driver = Drivers.launch(settings, idle::wake);
    try {
      ObjectStreamServer server =
          new ObjectStreamServer(settings, handler, driver, idle, Addresses.freePort(host));
      server.poller.start();
      HERE.put(driver.directory(), server);
      return server;
    } catch (RuntimeException e) {
      driver.close();
      throw e;
    }
  }

  public StreamEndpoint endpoint() {
    return endpoint;
  }

  /** The server that listens there, if that is one of this process and still serves. */
  static Optional<ObjectStreamServer> ofThisProcess(StreamEndpoint endpoint) {
    return Optional.ofNullable(HERE.get(endpoint.driverDirectory()))
        .filter(s -> s.endpoint.equals(endpoint) && s.isRunning());
  }

  StreamSettings settings() {
    return settings;
  }

  boolean isRunning() {
    return running.get();
  }

  /** Of whom requests of this process are taken in without a stream. */
  Reception reception() {
    return reception;
  }

  /** What Aeron does by itself when this process stood still for ten seconds. */
  void endAeronClient() {
    streams.client.aeron().close();
  }

  // ---- the polling thread

  private Assembly fromNetwork() {
    return fromNetwork;
  }

  private void poll() {
    Assembly fromHost = new Assembly(reception.from(true));
    long sweptNanos = System.nanoTime();
    while (running.get()) {
      try {
        if (streams.haveEnded()) {
          reopen();
          fromHost.retain(session -> false);
          fromNetwork.retain(session -> false);
          continue;
        }
        Streams s = streams;
        s.ipc.poll(fromHost, FRAGMENTS_AT_ONCE);
        if (s.udp.poll(tunnels, FRAGMENTS_AT_ONCE) > 0) {
          // Their senders wait to hear that there is room again.
          Wakeups.wake(Wakeups.Key.ofDriver(driver.directory()));
        }
        boolean pressing = tunnels.attend();
        pressing |= reception.attend();
        long opened = reception.open();
        if (System.nanoTime() - sweptNanos > SWEEP_NANOS) {
          sweptNanos = System.nanoTime();
          reception.sweep();
          fromHost.retain(session -> s.ipc.imageBySessionId(session) != null);
          tunnels.retain(session -> s.udp.imageBySessionId(session) != null);
          fromNetwork.retain(session -> s.udp.imageBySessionId(session) != null);
        }
        idle.idle(fromHost.takeTraffic() + fromNetwork.takeTraffic() + opened, outlook(pressing));
      } catch (RuntimeException e) {
        // Whatever one client or the driver brought about: an OSD that nobody polls is deaf, and
        // yet online. An Error ends the process, as it does everywhere.
        LOG.error("event=poll-failed", e);
        LockSupport.parkNanos(RETRY_NANOS);
      }
    }
  }

  /** Aeron ends a client that it has not heard of for ten seconds; the driver lives. */
  private void reopen() {
    LOG.warn("event=streams-ended cause=the process stood still; they are opened anew");
    reception.close();
    tunnels.retain(session -> false);
    streams.close();
    streams = Streams.open(driver.directory(), endpoint.udp());
  }

  private PollerIdle.Outlook outlook(boolean pressing) {
    if (pressing || reception.isOpening()) {
      return PollerIdle.Outlook.PRESSING;
    }
    if (others.get() > 0) {
      return PollerIdle.Outlook.OPEN;
    }
    // The first hello of who cannot wake this waits for a long park.
    return neighbours.get() > 0 ? PollerIdle.Outlook.WOKEN : PollerIdle.Outlook.NOTHING;
  }

  /** Streams to clients, over this server's driver. */
  private final class AeronWays implements Tunnels.Ways {
    @Override
    public String source(Peer.Origin origin) {
      Image image = origin.sameHost() ? null : streams.udp.imageBySessionId(origin.session());
      return image == null ? ReplyChannel.IPC : image.sourceIdentity();
    }

    @Override
    public long begin(String channel, int stream) {
      try {
        driver.checkRoom(1);
        long way = streams.client.aeron().asyncAddPublication(driver.towards(channel), stream);
        Wakeups.wake(Wakeups.Key.ofDriver(driver.directory()));
        return way;
      } catch (AeronException e) {
        throw new IllegalStateException(e.getMessage(), e);
      }
    }

    @Override
    public Optional<Sender> made(long way, String channel, int stream) {
      ConcurrentPublication p;
      try {
        p = streams.client.aeron().getPublication(way);
      } catch (AeronException e) {
        throw new IllegalStateException(e.getMessage(), e);
      }
      if (p == null) {
        return Optional.empty();
      }
      boolean sameHost = channel.equals(ReplyChannel.IPC);
      Wakeups.Key listener =
          sameHost
              ? new Wakeups.Key(driver.directory(), stream)
              : Wakeups.Key.ofDriver(driver.directory());
      Wakeups.Bell client = Wakeups.bell(listener);
      int other = sameHost && !client.isHeard() ? 1 : 0;
      int neighbour = sameHost && client.isFar() ? 1 : 0;
      int remote = sameHost ? 0 : 1;
      others.addAndGet(other);
      neighbours.addAndGet(neighbour);
      driver.remotePeers.addAndGet(remote);
      return Optional.of(
          new Sender(
              p,
              client,
              () -> {
                others.addAndGet(-other);
                neighbours.addAndGet(-neighbour);
                driver.remotePeers.addAndGet(-remote);
                if (client.isFar()) {
                  Wakeups.forget(listener); // a client that was killed has not
                }
              }));
    }

    @Override
    public void abandon(long way) {
      if (!streams.haveEnded()) {
        streams.client.aeron().asyncRemovePublication(way);
      }
    }
  }

  @Override
  public void close() {
    if (!running.compareAndSet(true, false)) {
      return;
    }
    HERE.remove(driver.directory(), this);
    Wakeups.forget(wakeup);
    idle.wake();
    try {
      poller.join(5_000);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    reception.close();
    tunnels.retain(session -> false);
    CloseHelper.closeAll(streams, driver);
  }
}
