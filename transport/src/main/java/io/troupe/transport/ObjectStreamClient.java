package io.troupe.transport;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.agrona.CloseHelper;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's end of the object streams. It has one connection per OSD, opened on first use and
 * reopened after a failure. One thread polls all of them. Thread-safe.
 */
public final class ObjectStreamClient implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ObjectStreamClient.class);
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
  private final OsdLinkPoller poller = new OsdLinkPoller(CLOSED, connecting, this::sweep);
  private final UnreachableOsdLogger unreachable = new UnreachableOsdLogger();
  private MediaDriverLauncher.@Nullable EmbeddedDriver ownDriver;

  /** Created with the first connection to another process, if possible. */
  private Optional<ClientWakeupFile> wakeupFile = Optional.empty();

  private boolean wakeupFileTried;

  private ObjectStreamClient(ObjectStreamSettings settings, boolean direct) {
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
    ObjectStreamClient client = new ObjectStreamClient(settings, direct);
    client.poller.start();
    return client;
  }

  /**
   * Reads or writes a range of an object, depending on the request's kind.
   *
   * @param memory has the request's length and is accessible from any thread. A write's data must
   *     not change until the stage completes; a read's destination is never written after that
   * @param timeout limits the time in the queue and, separately, the wait for the OSD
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
    return poller.isRunning() && link(osd).isOpen();
  }

  /**
   * Returns how long a ping to the OSD takes, including its wait behind data; zero if there is no
   * connection yet.
   */
  public Duration roundTrip(StreamEndpoint osd) {
    OsdLink link = connections.get(osd);
    return link == null ? Duration.ZERO : Duration.ofNanos(link.roundTripNanos());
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
    if (!poller.isRunning()) {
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
    return poller.size();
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
    CompletableFuture<OsdStreamRoute> routing = new CompletableFuture<>();
    OsdLink c =
        localServer
            .<OsdLink>map(server -> new InProcessOsdLink(osd, server, settings))
            .orElseGet(
                () ->
                    new AeronOsdLink(
                        id,
                        connectionsMade.incrementAndGet(),
                        osd,
                        settings,
                        routing,
                        poller.idle(),
                        unreachable,
                        connecting));
    if (poller.add(c) && localServer.isEmpty()) {
      var unused = routing.completeAsync(() -> route(osd), connecting);
    }
    return c;
  }

  private OsdStreamRoute route(StreamEndpoint osd) {
    Path directory = Path.of(osd.driverDirectory());
    // Shared memory does not authenticate the client's key.
    if (osd.hostId().equals(hostId)
        && Files.isDirectory(directory)
        && Files.isExecutable(directory) // only the OSD's user and root can enter it
        && settings.tlsContext().grant().filter(ClientKeyPermissions::isLimited).isEmpty()
        && (settings.tlsContext().mode() == SecurityMode.NONE
            || MediaDriverDirectories.isOwnedByCurrentUser(directory))) {
      if (!MediaDriverDirectories.isAlive(directory)) {
        // Fail at once; Aeron would wait ten seconds for the driver.
        throw new IllegalStateException("its process has ended");
      }
      if (OsdStreamRoute.isDriverAccessible(osd)) {
        try {
          return OsdStreamRoute.overIpc(osd, wakeupFile().map(ClientWakeupFile::file));
        } catch (RuntimeException e) {
          LOG.warn("event=no-shared-memory osd={} cause={}", osd.udp(), e.getMessage());
        }
      }
    }
    return OsdStreamRoute.overUdp(osd, ownDriver());
  }

  private synchronized Optional<ClientWakeupFile> wakeupFile() {
    if (!wakeupFileTried) {
      wakeupFileTried = true;
      wakeupFile = ClientWakeupFile.of(poller.idle(), settings.directory());
    }
    return wakeupFile;
  }

  private synchronized MediaDriverLauncher.EmbeddedDriver ownDriver() {
    if (ownDriver == null) {
      ownDriver = MediaDriverLauncher.launch(settings);
      ownDriver.deliverTo(poller::pollOnCaller);
    }
    return ownDriver;
  }

  private void sweep() {
    long now = System.nanoTime();
    connections.values().removeIf(c -> c.isReplaceable(now));
  }

  @Override
  public void close() {
    poller.close();
    connecting.shutdown();
    try {
      connecting.awaitTermination(5, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    MediaDriverLauncher.@Nullable EmbeddedDriver driver;
    synchronized (this) {
      driver = ownDriver;
      wakeupFile.ifPresent(ClientWakeupFile::close);
    }
    CloseHelper.close(driver);
  }
}
