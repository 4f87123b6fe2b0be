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
 * An OSD's end of the object streams: an embedded media driver, and a thread that receives requests
 * for the {@link Reception}. The driver's thread receives the requests of other hosts itself, so
 * "the polling thread" is whichever thread holds the lock.
 */
public final class ObjectStreamServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ObjectStreamServer.class);

  static final int REQUEST_STREAM = 7_001;
  private static final int FRAGMENTS_AT_ONCE = 64;
  private static final long SWEEP_NANOS = 1_000_000_000;
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long STOP_MILLIS = 5_000;

  /** Executes requests. */
  public interface Handler {
    /**
     * Handles a request on the receiving thread; must not block.
     *
     * @param payload the verified data of a write, empty for a read; valid until the reply
     */
    void onRequest(ObjectRequest request, MemorySegment payload, Responder responder);
  }

  /** The Aeron client and its streams. Aeron closes them if this process pauses for too long. */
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

  /** The running servers of this process by driver directory. Local clients call them directly. */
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

  /** The number of peers of older releases, which cannot wake this server. */
  private final AtomicInteger others = new AtomicInteger();

  /** The number of peers in other processes that can wake this server. */
  private final AtomicInteger neighbours = new AtomicInteger();

  /** Owned by the polling thread once it runs. */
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
        // requests wait until the poller's sleep ends
        LOG.warn("event=no-alarm reason=\"{}\"", e.toString());
      }
    }
    Wakeups.listen(wakeup, idle::wake);
  }

  /**
   * Starts the media driver and listens.
   *
   * @param host the address at which remote clients reach the server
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

  /** Returns the server at the endpoint, if it is running in this process. */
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

  /** Returns the protocol state machine, to which in-process links submit requests directly. */
  Reception reception() {
    return reception;
  }

  /** Closes the Aeron client, as Aeron does after this process has paused for ten seconds. */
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
        // Keep polling after any failure of a client or the driver. Otherwise the OSD would stay
        // online without serving. An Error ends the process, as it does everywhere.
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
      // The senders are waiting for a flow control update.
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

  /** Reconnects to the driver, which closes a client after ten seconds of silence. */
  private void reopen() {
    LOG.warn("event=streams-ended cause=the process was paused; reopening the streams");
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
    // The first HELLO of a client that cannot wake this thread waits for a long park.
    return neighbours.get() > 0 ? PollerIdle.Outlook.WOKEN : PollerIdle.Outlook.NOTHING;
  }

  /** Creates the reply streams to clients on this server's driver. */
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
                  Wakeups.forget(listener); // a killed client has not removed its entry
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
