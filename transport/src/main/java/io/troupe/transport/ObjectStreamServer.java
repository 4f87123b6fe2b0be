package io.troupe.transport;

import io.aeron.Aeron;
import io.aeron.ConcurrentPublication;
import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Publication;
import io.aeron.exceptions.AeronException;
import io.aeron.logbuffer.FragmentHandler;
import io.aeron.logbuffer.Header;
import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.stream.ObjectRequest;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An OSD's end of the object streams: an embedded media driver, and a thread that receives requests
 * for the {@link ObjectStreamServerProtocol}. The driver's thread receives the requests of other
 * hosts itself, so "the polling thread" is whichever thread holds the lock.
 */
public final class ObjectStreamServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ObjectStreamServer.class);

  static final int REQUEST_STREAM = 7_001;
  private static final int FRAGMENTS_PER_POLL = 64;
  private static final long SWEEP_NANOS = 1_000_000_000;
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long STOP_MILLIS = 5_000;

  /** Executes requests. */
  public interface RequestHandler {
    /**
     * Handles a request on the receiving thread; must not block.
     *
     * @param payload the verified data of a write, empty for a read; valid until the reply
     */
    void onRequest(ObjectRequest request, MemorySegment payload, ObjectResponder responder);
  }

  /** The running servers of this process by driver directory. Local clients call them directly. */
  private static final Map<String, ObjectStreamServer> LOCAL_SERVERS = new ConcurrentHashMap<>();

  private final ObjectStreamSettings settings;
  private final MediaDriverLauncher.EmbeddedDriver driver;
  private final StreamEndpoint endpoint;
  private final PollerIdleStrategy idle;
  private final PollerWakeupRegistry.Key wakeup;
  private final ObjectStreamServerProtocol protocol;
  private final FrameAssembler fromHost;
  private final FrameAssembler fromNetwork;
  private final TlsTunnelAcceptor tlsTunnelAcceptor;
  private final AtomicBoolean running = new AtomicBoolean(true);
  private final ReentrantLock polling = new ReentrantLock();
  private final Runnable receiveRequests = this::receiveRequests;
  private final FragmentHandler onIpcFragment = this::onIpcFragment;
  private final Thread poller;
  private final SharedMemorySpace space;

  /**
   * Apart from the protocol's pool, which queued replies can fill while they wait for these
   * buffers.
   */
  private final BufferPool remainders;

  /** Whether a client on this host may be waiting for the space that the last poll has consumed. */
  private boolean isWindowUpdateDue;

  /** The number of peers of older releases, which cannot wake this server. */
  private final AtomicInteger peersWithoutWakeup = new AtomicInteger();

  /** The number of peers in other processes that can wake this server. */
  private final AtomicInteger peersWithWakeup = new AtomicInteger();

  /** Owned by the polling thread once it runs. */
  private ServerStreams streams;

  private long sweptNanos = System.nanoTime();
  private PollerIdleStrategy.Urgency urgency = PollerIdleStrategy.Urgency.NOTHING;

  private ObjectStreamServer(
      ObjectStreamSettings settings,
      RequestHandler handler,
      MediaDriverLauncher.EmbeddedDriver driver,
      PollerIdleStrategy idle,
      Supplier<String> freePorts) {
    this.settings = settings;
    this.idle = idle;
    this.space = new SharedMemorySpace(settings.directory());
    this.remainders = new BufferPool(settings.memoryBytes());
    this.driver = driver;
    this.streams = ServerStreams.openOnFreePorts(driver, freePorts);
    this.endpoint =
        new StreamEndpoint(
            UdpAddresses.hostId(),
            driver.directory(),
            streams.address(),
            streams.responses().control().getPort());
    this.tlsTunnelAcceptor =
        new TlsTunnelAcceptor(settings, new AeronPublicationFactory(), this::fromNetwork);
    this.protocol =
        new ObjectStreamServerProtocol(
            driver.directory(),
            settings,
            ObjectStreamSafetyRules.ALL,
            handler,
            tlsTunnelAcceptor.replyStreamFactory(remainders),
            System::nanoTime,
            idle::wake);
    this.fromHost = new FrameAssembler(protocol.frameHandler(true));
    this.fromNetwork = new FrameAssembler(protocol.frameHandler(false));
    this.poller = CallerRunsThread.forPoller(this::poll, "stream-server");
    this.poller.setDaemon(true);
    this.wakeup = new PollerWakeupRegistry.Key(driver.directory(), REQUEST_STREAM);
    if (Futex.isAvailable()) {
      try {
        idle.useSignal(WakeupSignal.FutexSignal.create(wakeup.file()));
      } catch (IOException e) {
        // requests wait until the poller's sleep ends
        LOG.warn("event=no-alarm reason=\"{}\"", e.toString());
      }
    }
    PollerWakeupRegistry.listen(wakeup, idle::wake);
  }

  /**
   * Starts the media driver and listens.
   *
   * @param host the address at which remote clients reach the server
   */
  public static ObjectStreamServer start(
      ObjectStreamSettings settings, String host, RequestHandler handler) {
    return start(settings, () -> UdpAddresses.freePort(host), handler);
  }

  static ObjectStreamServer start(
      ObjectStreamSettings settings, Supplier<String> freePorts, RequestHandler handler) {
    PollerIdleStrategy idle = new PollerIdleStrategy();
    MediaDriverLauncher.EmbeddedDriver driver = MediaDriverLauncher.launch(settings, 1);
    try {
      ObjectStreamServer server =
          new ObjectStreamServer(settings, handler, driver, idle, freePorts);
      server.poller.start();
      driver.deliverTo(server::pollOnCaller);
      LOCAL_SERVERS.put(driver.directory(), server);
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
    return Optional.ofNullable(LOCAL_SERVERS.get(endpoint.driverDirectory()))
        .filter(
            s ->
                s.endpoint.hostId().equals(endpoint.hostId())
                    && s.endpoint.udp().equals(endpoint.udp())
                    && s.isRunning());
  }

  ObjectStreamSettings settings() {
    return settings;
  }

  boolean isRunning() {
    return running.get();
  }

  /** Returns the protocol state machine, to which in-process links submit requests directly. */
  ObjectStreamServerProtocol protocol() {
    return protocol;
  }

  /** Closes the Aeron client, as Aeron does after this process has paused for ten seconds. */
  void closeAeronClient() {
    streams.client().aeron().close();
  }

  // ---- the polling thread

  private FrameAssembler fromNetwork() {
    return fromNetwork;
  }

  private void poll() {
    while (running.get()) {
      try {
        long work;
        PollerIdleStrategy.Urgency next;
        polling.lock();
        try {
          if (streams.isClosed()) {
            reopen();
          }
          work = pollOnce();
          next = urgency;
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
      if (!running.get() || streams.isClosed()) {
        return false;
      }
      long work = pollOnce();
      if (work > 0) {
        idle.onProgress();
      }
      if (urgency == PollerIdleStrategy.Urgency.PRESSING) {
        idle.wakeFromLongSleep();
      }
      return work > 0;
    } catch (RuntimeException e) {
      LOG.error("event=poll-failed", e);
      return false;
    } finally {
      polling.unlock();
    }
  }

  private void onIpcFragment(DirectBuffer buffer, int offset, int length, Header header) {
    // A sleeping driver would stall a short stream, so it runs after each eighth of a term.
    int term = 1 << header.positionBitsToShift();
    int start = header.termOffset();
    isWindowUpdateDue |=
        term < TermLengths.MAX
            && (start == 0 || start / (term / 8) != header.nextTermOffset() / (term / 8));
    fromHost.onFragment(buffer, offset, length, header);
  }

  private void receiveRequests() {
    streams.ipc().poll(onIpcFragment, FRAGMENTS_PER_POLL);
    if (isWindowUpdateDue) {
      isWindowUpdateDue = false;
      driver.updateWindows();
    }
    if (streams.udp().poll(tlsTunnelAcceptor, FRAGMENTS_PER_POLL) > 0) {
      // The senders are waiting for a flow control update.
      PollerWakeupRegistry.wake(PollerWakeupRegistry.Key.ofDriver(driver.directory()));
    }
  }

  private long pollOnce() {
    ServerStreams s = streams;
    // The shard region and the shard only pass a request on, so this thread runs them itself.
    CallerRunsThread.runInlineIfPossible(receiveRequests);
    boolean urgent = tlsTunnelAcceptor.advanceHandshakes();
    urgent |= protocol.flushReplies();
    long opened = protocol.finishConnections();
    if (System.nanoTime() - sweptNanos > SWEEP_NANOS) {
      sweptNanos = System.nanoTime();
      protocol.sweep();
      remainders.trim();
      fromHost.retain(session -> s.ipc().imageBySessionId(session) != null);
      tlsTunnelAcceptor.retain(session -> s.udp().imageBySessionId(session) != null);
      fromNetwork.retain(session -> s.udp().imageBySessionId(session) != null);
    }
    urgency = urgency(urgent);
    return fromHost.takeTraffic() + fromNetwork.takeTraffic() + opened;
  }

  /** Reconnects to the driver, which closes a client after ten seconds of silence. */
  private void reopen() {
    LOG.warn("event=streams-ended cause=the process was paused; reopening the streams");
    protocol.close();
    tlsTunnelAcceptor.retain(session -> false);
    streams.close();
    streams = ServerStreams.open(driver.directory(), streams.address(), streams.responses());
    fromHost.retain(session -> false);
    fromNetwork.retain(session -> false);
  }

  private PollerIdleStrategy.Urgency urgency(boolean urgent) {
    if (urgent || protocol.hasPendingConnections()) {
      return PollerIdleStrategy.Urgency.PRESSING;
    }
    if (peersWithoutWakeup.get() > 0) {
      return PollerIdleStrategy.Urgency.OPEN;
    }
    // The first HELLO of a client that cannot wake this thread waits for a long park.
    return peersWithWakeup.get() > 0
        ? PollerIdleStrategy.Urgency.WOKEN
        : PollerIdleStrategy.Urgency.NOTHING;
  }

  /** Creates the reply streams to clients on this server's driver. */
  private final class AeronPublicationFactory implements TlsTunnelAcceptor.PublicationFactory {
    /** The image of the requests, by the registration id of each unfinished reply stream. */
    private final Map<Long, Long> requestImages = new HashMap<>();

    @Override
    public String source(OsdPerClientState.Origin origin) {
      Image image = origin.sameHost() ? null : streams.udp().imageBySessionId(origin.session());
      return image == null ? ClientReplyChannel.IPC : image.sourceIdentity();
    }

    @Override
    public long begin(OsdPerClientState.Origin origin, String channel, int stream) {
      try {
        Image requests = image(origin);
        DatagramSize datagram = settings.datagram();
        int term = Math.min(requests.termBufferLength(), TermLengths.MAX);
        space.reserveIncluding(logFile(origin, requests), TermLengths.connectionBytes(term));
        String uri =
            TermLengths.publication(
                channel.equals(ClientReplyChannel.RESPONSE)
                    ? streams.responses().replies(requests.correlationId(), stream)
                    : channel,
                term,
                datagram);
        Aeron aeron = streams.client().aeron();
        long registrationId =
            origin.sameHost()
                ? aeron.asyncAddPublication(uri, stream)
                : aeron.asyncAddExclusivePublication(uri, stream);
        requestImages.put(registrationId, requests.correlationId());
        PollerWakeupRegistry.wake(PollerWakeupRegistry.Key.ofDriver(driver.directory()));
        return registrationId;
      } catch (AeronException e) {
        throw new IllegalStateException(e.getMessage(), e);
      }
    }

    @Override
    public long position(OsdPerClientState.Origin origin) {
      Image image = origin.sameHost() ? null : streams.udp().imageBySessionId(origin.session());
      return image == null ? 0 : image.position();
    }

    @Override
    public int grantedTerm(int current, int mayGrow) {
      return space.grantedTerm(current, mayGrow);
    }

    private Path logFile(OsdPerClientState.Origin origin, Image image) {
      return Path.of(
              driver.directory(),
              origin.sameHost() ? "publications" : "images",
              image.correlationId() + ".logbuffer")
          .toAbsolutePath()
          .normalize();
    }

    private Image image(OsdPerClientState.Origin origin) {
      Image image =
          (origin.sameHost() ? streams.ipc() : streams.udp()).imageBySessionId(origin.session());
      if (image == null) {
        throw new IllegalStateException("the client has closed its stream");
      }
      return image;
    }

    /** Returns a reply stream once both streams of its connection have their memory. */
    private <P extends Publication> Optional<P> pollAllocated(
        long registrationId, LongFunction<P> find) {
      try {
        P p = find.apply(registrationId);
        Long requests = requestImages.get(registrationId);
        if (p == null
            || requests == null
            || !driver.logBuffers.isAllocated(requests, p.originalRegistrationId())) {
          return Optional.empty();
        }
        requestImages.remove(registrationId);
        return Optional.of(p);
      } catch (AeronException | IllegalStateException e) {
        abandon(registrationId);
        throw new IllegalStateException(e.getMessage(), e);
      }
    }

    @Override
    public Optional<IpcFrameSender> pollIpc(long registrationId, int stream) {
      Optional<ConcurrentPublication> p =
          pollAllocated(registrationId, streams.client().aeron()::getPublication);
      if (p.isEmpty()) {
        return Optional.empty();
      }
      PollerWakeupRegistry.Key listener = new PollerWakeupRegistry.Key(driver.directory(), stream);
      PollerWakeupRegistry.Waker client = PollerWakeupRegistry.waker(listener);
      int other = client.hasListener() ? 0 : 1;
      int neighbour = client.isInOtherProcess() ? 1 : 0;
      peersWithoutWakeup.addAndGet(other);
      peersWithWakeup.addAndGet(neighbour);
      return Optional.of(
          new IpcFrameSender(
              p.get(),
              client,
              driver::updateWindows,
              () -> {
                peersWithoutWakeup.addAndGet(-other);
                peersWithWakeup.addAndGet(-neighbour);
                if (client.isInOtherProcess()) {
                  PollerWakeupRegistry.unregister(
                      listener); // a killed client has not removed its entry
                }
              }));
    }

    @Override
    public Optional<FragmentingDatagramSender> pollUdp(long registrationId) {
      Optional<ExclusivePublication> p =
          pollAllocated(registrationId, streams.client().aeron()::getExclusivePublication);
      if (p.isEmpty()) {
        return Optional.empty();
      }
      driver.remotePeers.incrementAndGet();
      return Optional.of(driver.sender(p.get(), driver.remotePeers::decrementAndGet));
    }

    @Override
    public void abandon(long registrationId) {
      requestImages.remove(registrationId);
      if (!streams.isClosed()) {
        streams.client().aeron().asyncRemovePublication(registrationId);
      }
    }
  }

  @Override
  public void close() {
    if (!running.compareAndSet(true, false)) {
      return;
    }
    LOCAL_SERVERS.remove(driver.directory(), this);
    PollerWakeupRegistry.unregister(wakeup);
    idle.wake();
    try {
      poller.join(STOP_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    // A poll that is still running after the time-out must not keep the process from stopping.
    boolean locked = awaitPollingLock();
    try {
      protocol.close();
      tlsTunnelAcceptor.retain(session -> false);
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
