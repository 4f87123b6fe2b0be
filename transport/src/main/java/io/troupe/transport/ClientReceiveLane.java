package io.troupe.transport;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.security.SecurityMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.ToIntFunction;
import org.agrona.CloseHelper;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A polling thread and a media driver, which receive and decrypt for a part of a client's
 * connections. The driver starts with the first connection to another host. Thread-safe.
 */
final class ClientReceiveLane implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClientReceiveLane.class);
  private static final int CORES_PER_LANE = 4;

  /** Keeps the drivers' control files a small part of the shared memory. */
  private static final long SHARED_BYTES_PER_LANE = 128 << 20;

  private final String hostId = UdpAddresses.hostId();
  private final ObjectStreamSettings settings;
  private final OsdLinkPoller poller;
  private final ClientStreamMemory memory;
  private final Executor blocking;
  private final int lanes;
  private MediaDriverLauncher.@Nullable EmbeddedDriver ownDriver;

  /** Created with the first connection to another process, if possible. */
  private Optional<ClientWakeupFile> wakeupFile = Optional.empty();

  private boolean wakeupFileTried;

  ClientReceiveLane(
      ObjectStreamSettings settings,
      OsdLinkPoller poller,
      ClientStreamMemory memory,
      Executor blocking,
      int lanes) {
    this.settings = settings;
    this.poller = poller;
    this.memory = memory;
    this.blocking = blocking;
    this.lanes = lanes;
  }

  /** Returns how many lanes a client may have. */
  static int count(int cores, long sharedBytes) {
    return Math.clamp(sharedBytes / SHARED_BYTES_PER_LANE, 1, Math.ceilDiv(cores, CORES_PER_LANE));
  }

  ObjectStreamSettings settings() {
    return settings;
  }

  OsdLinkPoller poller() {
    return poller;
  }

  PollerIdleStrategy idle() {
    return poller.idle();
  }

  ClientStreamMemory memory() {
    return memory;
  }

  /** Runs tasks that may wait for a driver or for memory. */
  Executor blocking() {
    return blocking;
  }

  /**
   * Chooses between shared memory and the network. May block.
   *
   * @param reserve reserves space in the given directory, and returns the term length
   */
  OsdStreamRoute route(StreamEndpoint osd, ToIntFunction<Path> reserve) {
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
        int term = reserve.applyAsInt(directory.resolve("..").normalize());
        try {
          return OsdStreamRoute.overIpc(osd, term, wakeupFile().map(ClientWakeupFile::file));
        } catch (RuntimeException e) {
          LOG.warn("event=no-shared-memory osd={} cause={}", osd.udp(), e.getMessage());
        }
      }
    }
    MediaDriverLauncher.EmbeddedDriver driver = ownDriver();
    return OsdStreamRoute.overUdp(osd, reserve.applyAsInt(settings.directory()), driver);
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
      try {
        ownDriver = MediaDriverLauncher.launch(settings, lanes);
      } catch (SharedMemorySpace.ShortageException e) {
        memory.onShortage();
        throw e;
      }
      ownDriver.deliverTo(poller::pollOnCaller);
    }
    return ownDriver;
  }

  /** Stops the driver. The poller must have been closed. */
  @Override
  public void close() {
    MediaDriverLauncher.@Nullable EmbeddedDriver driver;
    synchronized (this) {
      driver = ownDriver;
      wakeupFile.ifPresent(ClientWakeupFile::close);
    }
    CloseHelper.close(driver);
  }
}
