package io.troupe.transport;

import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.agrona.CloseHelper;
import org.jspecify.annotations.Nullable;

/**
 * A client's end of the object streams. It has one connection per OSD, opened on first use and
 * reopened after a failure. The connections are spread over {@linkplain ClientReceiveLane lanes}.
 * Thread-safe.
 */
public final class ObjectStreamClient implements AutoCloseable {
  private static final String CLOSED = "the client is closed";

  private final ObjectStreamSettings settings;

  /** Servers of this process are called without a stream. */
  private final boolean direct;

  private final String hostId = UdpAddresses.hostId();
  private final long id = ThreadLocalRandom.current().nextLong();
  private final AtomicLong connectionsMade = new AtomicLong();
  private final Map<StreamEndpoint, OsdLink> connections = new ConcurrentHashMap<>();
  private final ExecutorService connecting =
      Executors.newCachedThreadPool(
          Thread.ofPlatform().name("stream-connect-", 0).daemon().factory());
  private final UnreachableOsdLogger unreachable = new UnreachableOsdLogger();
  private final ClientStreamMemory memory;
  private final int maxLanes;

  /** Started on demand, under this object's lock. */
  private final List<ClientReceiveLane> lanes = new CopyOnWriteArrayList<>();

  private volatile boolean running = true;

  ObjectStreamClient(ObjectStreamSettings settings, boolean direct, int cores) {
    this.memory = new ClientStreamMemory(connections.values(), settings);
    this.maxLanes = ClientReceiveLane.count(cores, settings.directory().toFile().getTotalSpace());
    this.settings = settings;
    this.direct = direct;
  }

  /** Starts a client that reaches all OSDs through streams. */
  public static ObjectStreamClient start(ObjectStreamSettings settings) {
    return start(settings, false);
  }

  /**
   * Calls an OSD directly if it runs in this process and has the same stream directory, as the OSD
   * of the caller's own node does. All others are reached by streams.
   */
  public static ObjectStreamClient startWithInProcessLinks(ObjectStreamSettings settings) {
    return start(settings, true);
  }

  private static ObjectStreamClient start(ObjectStreamSettings settings, boolean direct) {
    return new ObjectStreamClient(settings, direct, Runtime.getRuntime().availableProcessors());
  }

  /**
   * Reads or writes a range of an object, depending on the request's kind.
   *
   * @param memory has the request's length and is accessible from any thread. A write's data must
   *     not change until the stage completes; a read's destination is never written after that
   * @param timeout limits the time in the queue and, separately, the wait for the OSD. Both are
   *     extended while a stream with short terms makes progress, but a client's change never starts
   *     later than twice the timeout
   * @return failures are values. ETIMEDOUT means no reply, and is safe to retry: an OSD never
   *     starts a request from an earlier connection or after its deadline
   */
  public CompletionStage<Result<ObjectIoResult>> transfer(
      StreamEndpoint osd, ObjectRequest request, MemorySegment memory, Duration timeout) {
    return request(osd, new PendingClientObjectRequest(request, memory, timeout));
  }

  /** Transfers with the configured request timeout. */
  public CompletionStage<Result<ObjectIoResult>> transfer(
      StreamEndpoint osd, ObjectRequest request, MemorySegment memory) {
    return transfer(osd, request, memory, settings.requestTimeout());
  }

  /**
   * Whether the OSD answers pings on an open connection, regardless of its disk. If there is no
   * connection, this starts one for later calls.
   */
  public boolean isReachable(StreamEndpoint osd) {
    return running && link(osd).isOpen();
  }

  /**
   * Like {@link #isReachable}, but also true while a connection reopens that was closed for being
   * idle within the last minute. A shortage of shared memory closes connections early.
   */
  public boolean isIntact(StreamEndpoint osd) {
    return running && link(osd).isIntact();
  }

  /**
   * Returns how long a ping to the OSD takes, including its wait behind data; zero if there is no
   * connection yet.
   */
  public Duration roundTrip(StreamEndpoint osd) {
    OsdLink link = connections.get(osd);
    return link == null ? Duration.ZERO : Duration.ofNanos(link.roundTripNanos());
  }

  /**
   * Whether new connections wait for shared memory, so that an OSD is silent through no fault of
   * its own.
   */
  public boolean isShortOfMemory() {
    return running && memory.isShort();
  }

  public boolean isOnSameHost(StreamEndpoint osd) {
    return osd.hostId().equals(hostId);
  }

  public int clientId() {
    return Long.hashCode(id);
  }

  private OsdLink link(StreamEndpoint osd) {
    OsdLink c = connections.get(osd);
    return c == null || c.isReplaceable(System.nanoTime())
        ? connections.compute(osd, this::connectIfNeeded)
        : c;
  }

  private CompletionStage<Result<ObjectIoResult>> request(
      StreamEndpoint osd, PendingClientObjectRequest pending) {
    if (!running) {
      return CompletableFuture.completedFuture(Result.failed(Errno.EIO, CLOSED));
    }
    OsdLink c;
    do {
      c = link(osd);
    } while (!c.submit(pending));
    return pending.done();
  }

  /** Returns the number of links that hold resources. */
  int connections() {
    return lanes.stream().mapToInt(lane -> lane.poller().size()).sum();
  }

  boolean isEnlarged(StreamEndpoint osd) {
    return link(osd).isEnlarged();
  }

  private OsdLink connectIfNeeded(StreamEndpoint osd, @Nullable OsdLink current) {
    if (current != null && !current.isReplaceable(System.nanoTime())) {
      return current;
    }
    Optional<ObjectStreamServer> localServer =
        direct && osd.hostId().equals(hostId)
            ? ObjectStreamServer.ofThisProcess(osd)
                .filter(server -> server.settings().directory().equals(settings.directory()))
            : Optional.empty();
    ClientReceiveLane lane = leastUsedLane();
    OsdLink c =
        localServer
            .<OsdLink>map(server -> new InProcessOsdLink(osd, server, settings))
            .orElseGet(
                () ->
                    new AeronOsdLink(
                        id,
                        connectionsMade::incrementAndGet,
                        osd,
                        lane,
                        unreachable,
                        current != null && current.wasRecentlyRetired(System.nanoTime())));
    if (lane.poller().add(c) && c instanceof AeronOsdLink streams) {
      streams.connect();
    }
    return c;
  }

  private synchronized ClientReceiveLane leastUsedLane() {
    Optional<ClientReceiveLane> least =
        lanes.stream().min(Comparator.comparingInt(lane -> lane.poller().size()));
    if (least.isPresent() && (least.get().poller().size() == 0 || lanes.size() == maxLanes)) {
      return least.get();
    }
    OsdLinkPoller poller =
        new OsdLinkPoller(CLOSED, connecting, lanes.isEmpty() ? this::sweep : () -> {});
    if (running) {
      poller.start();
    } else {
      poller.close();
    }
    lanes.add(new ClientReceiveLane(settings, poller, memory, connecting, maxLanes));
    return lanes.getLast();
  }

  private void sweep() {
    long now = System.nanoTime();
    connections.values().removeIf(c -> c.isReplaceable(now) && !c.wasRecentlyRetired(now));
    memory.sweep();
  }

  @Override
  public void close() {
    synchronized (this) {
      running = false;
    }
    lanes.forEach(lane -> lane.poller().close());
    connecting.shutdown();
    try {
      connecting.awaitTermination(5, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    CloseHelper.closeAll(lanes);
  }
}
