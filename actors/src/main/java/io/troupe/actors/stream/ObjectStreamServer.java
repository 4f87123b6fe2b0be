package io.troupe.actors.stream;

import io.aeron.Aeron;
import io.aeron.ConcurrentPublication;
import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Subscription;
import io.aeron.exceptions.AeronException;
import io.troupe.actors.carry.CarryingThread;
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
import java.util.concurrent.locks.ReentrantLock;
import org.agrona.CloseHelper;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An OSD's end of the object streams: an embedded media driver, and a thread that takes requests in
 * for the {@link Reception}. The driver's thread takes in the requests of other hosts itself; for
 * the reception, "the polling thread" is the thread that holds the lock.
 */
public final class ObjectStreamServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ObjectStreamServer.class);

  static final int REQUEST_STREAM = 7_001;
  private static final int FRAGMENTS_AT_ONCE = 64;
  private static final long SWEEP_NANOS = 1_000_000_000;
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long STOP_MILLIS = 5_000;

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
  private record Streams(
      SharedAeron client, Subscription ipc, Subscription udp, ExclusivePublication prototype)
      implements AutoCloseable {
    static Streams open(String directory, String address, ResponseChannel responses) {
      SharedAeron client = SharedAeron.of(directory);
      try {
        Aeron a = client.aeron();
        return new Streams(
            client,
            a.addSubscription(ReplyChannel.IPC, REQUEST_STREAM),
            a.addSubscription(ReplyChannel.udp(address), REQUEST_STREAM),
            a.addExclusivePublication(responses.prototype(), REQUEST_STREAM));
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
      CloseHelper.quietCloseAll(ipc, udp, prototype, client);
    }
  }

  /** Those of this process that serve, by driver: whoever is here as well needs no stream. */
  private static final Map<String, ObjectStreamServer> HERE = new ConcurrentHashMap<>();

  private final StreamSettings settings;
  private final Drivers.Driver driver;
  private final StreamEndpoint endpoint;
  private final ResponseChannel responses;
  private final PollerIdle idle;
  private final Wakeups.Key wakeup;
  private final Reception reception;
  private final Assembly fromHost;
  private final Assembly fromNetwork;
  private final Tunnels tunnels;
  private final AtomicBoolean running = new AtomicBoolean(true);
  private final ReentrantLock polling = new ReentrantLock();
  private final Runnable takeRequestsIn = this::takeRequestsIn;
  private final Thread poller;

  /** Peers of earlier versions, that cannot wake this one. */
  private final AtomicInteger others = new AtomicInteger();

  /** Peers of other processes that can. */
  private final AtomicInteger neighbours = new AtomicInteger();

  /** Of the polling thread, once that runs. */
  private Streams streams;

  private long sweptNanos = System.nanoTime();
  private PollerIdle.Outlook outlook = PollerIdle.Outlook.NOTHING;

  private ObjectStreamServer(
      StreamSettings settings,
      Handler handler,
      Drivers.Driver driver,
      PollerIdle idle,
      String address) {
    this.settings = settings;
    this.idle = idle;
    this.driver = driver;
    this.responses = new ResponseChannel(Addresses.otherFreePort(address));
    this.streams = Streams.open(driver.directory(), address, responses);
    this.endpoint =
        new StreamEndpoint(
            Addresses.hostId(), driver.directory(), address, responses.control().getPort());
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
    this.fromHost = new Assembly(reception.from(true));
    this.fromNetwork = new Assembly(reception.from(false));
    this.poller = CarryingThread.forPoller(this::poll, "stream-server");
    this.poller.setDaemon(true);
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
    Drivers.Driver driver = Drivers.launch(settings);
    try {
      ObjectStreamServer server =
          new ObjectStreamServer(settings, handler, driver, idle, Addresses.freePort(host));
      server.poller.start();
      driver.deliverTo(server::pollOnCaller);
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

  /** The number of system calls that have sent replies to other hosts. */
  public long sendCalls() {
    return driver.sendCalls();
  }

  /** The server that listens there, if that is one of this process and still serves. */
  static Optional<ObjectStreamServer> ofThisProcess(StreamEndpoint endpoint) {
    // The response port is not compared, because an older DIR drops it.
    return Optional.ofNullable(HERE.get(endpoint.driverDirectory()))
        .filter(
            s ->
                s.endpoint.hostId().equals(endpoint.hostId())
                    && s.endpoint.udp().equals(endpoint.udp())
                    && s.isRunning());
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
    while (running.get()) {
      try {
        long work;
        PollerIdle.Outlook next;
        polling.lock();
        try {
          if (streams.haveEnded()) {
            reopen();
          }
          work = pollOnce();
          next = outlook;
        } finally {
          polling.unlock();
        }
        idle.idle(work, next);
      } catch (RuntimeException e) {
        // Whatever one client or the driver brought about: an OSD that nobody polls is deaf, and
        // yet online. An Error ends the process, as it does everywhere.
        LOG.error("event=poll-failed", e);
        LockSupport.parkNanos(RETRY_NANOS);
      }
    }
  }

  /** Polls once on the driver's thread, to save a wake-up. Returns whether there was work. */
  private boolean pollOnCaller() {
    if (!polling.tryLock()) {
      idle.wake();
      return false;
    }
    try {
      // Reopening waits for the driver, so it is left to the server's own thread.
      if (!running.get() || streams.haveEnded()) {
        return false;
      }
      long work = pollOnce();
      if (outlook == PollerIdle.Outlook.PRESSING) {
        idle.rouse();
      }
      return work > 0;
    } catch (RuntimeException e) {
      LOG.error("event=poll-failed", e);
      return false;
    } finally {
      polling.unlock();
    }
  }

  private void takeRequestsIn() {
    streams.ipc.poll(fromHost, FRAGMENTS_AT_ONCE);
    if (streams.udp.poll(tunnels, FRAGMENTS_AT_ONCE) > 0) {
      // Their senders wait to hear that there is room again.
      Wakeups.wake(Wakeups.Key.ofDriver(driver.directory()));
    }
  }

  private long pollOnce() {
    Streams s = streams;
    // The shard region and the shard only pass a request on, so this thread runs them itself.
    CarryingThread.carryIfPossible(takeRequestsIn);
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
    outlook = outlook(pressing);
    return fromHost.takeTraffic() + fromNetwork.takeTraffic() + opened;
  }

  /** Aeron ends a client that it has not heard of for ten seconds; the driver lives. */
  private void reopen() {
    LOG.warn("event=streams-ended cause=the process stood still; they are opened anew");
    reception.close();
    tunnels.retain(session -> false);
    streams.close();
    streams = Streams.open(driver.directory(), endpoint.udp(), responses);
    fromHost.retain(session -> false);
    fromNetwork.retain(session -> false);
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
    public long begin(Peer.Origin origin, String channel, int stream) {
      try {
        driver.checkRoom(1);
        Aeron aeron = streams.client.aeron();
        long way =
            switch (channel) {
              case ReplyChannel.IPC -> aeron.asyncAddPublication(channel, stream);
              case ReplyChannel.RESPONSE ->
                  aeron.asyncAddExclusivePublication(
                      responses.replies(imageId(origin), stream), stream);
              default -> aeron.asyncAddExclusivePublication(channel, stream);
            };
        Wakeups.wake(Wakeups.Key.ofDriver(driver.directory()));
        return way;
      } catch (AeronException e) {
        throw new IllegalStateException(e.getMessage(), e);
      }
    }

    private long imageId(Peer.Origin origin) {
      Image image = streams.udp.imageBySessionId(origin.session());
      if (image == null) {
        throw new IllegalStateException("the client has closed its stream");
      }
      return image.correlationId();
    }

    @Override
    public Optional<FrameSink> madeInSharedMemory(long way, int stream) {
      ConcurrentPublication p;
      try {
        p = streams.client.aeron().getPublication(way);
      } catch (AeronException e) {
        throw new IllegalStateException(e.getMessage(), e);
      }
      if (p == null) {
        return Optional.empty();
      }
      Wakeups.Key listener = new Wakeups.Key(driver.directory(), stream);
      Wakeups.Bell client = Wakeups.bell(listener);
      int other = client.isHeard() ? 0 : 1;
      int neighbour = client.isFar() ? 1 : 0;
      others.addAndGet(other);
      neighbours.addAndGet(neighbour);
      return Optional.of(
          new Sender(
              p,
              client,
              () -> {
                others.addAndGet(-other);
                neighbours.addAndGet(-neighbour);
                if (client.isFar()) {
                  Wakeups.forget(listener); // a client that was killed has not
                }
              }));
    }

    @Override
    public Optional<DatagramSender> madeOverUdp(long way) {
      ExclusivePublication p;
      try {
        p = streams.client.aeron().getExclusivePublication(way);
      } catch (AeronException e) {
        throw new IllegalStateException(e.getMessage(), e);
      }
      if (p == null) {
        return Optional.empty();
      }
      driver.remotePeers.incrementAndGet();
      return Optional.of(driver.sender(p, driver.remotePeers::decrementAndGet));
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
      poller.join(STOP_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    // A poll that is still running after the time-out must not keep the process from stopping.
    boolean locked = awaitPollingLock();
    try {
      reception.close();
      tunnels.retain(session -> false);
    } finally {
      if (locked) {
        polling.unlock();
      }
    }
    CloseHelper.closeAll(streams, driver);
  }

  private boolean awaitPollingLock() {
    try {
      return polling.tryLock(STOP_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
