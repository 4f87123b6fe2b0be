package io.troupe.transport;

import io.aeron.ExclusivePublication;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.agrona.CloseHelper;
import org.agrona.IoUtil;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts Aeron media drivers that are configured for object streams. */
final class MediaDriverLauncher {
  private static final Logger LOG = LoggerFactory.getLogger(MediaDriverLauncher.class);

  /** Aeron's maximum, which minimizes the fragments per message. */
  private static final int IPC_MTU = 65_504;

  /** The largest receive buffer of a socket: the largest window, which is half a term. */
  private static final int MAX_SOCKET_BUFFER = TermLengths.MAX / 2;

  /** A buffer size that every system allows. */
  private static final int MIN_SOCKET_BUFFER = 128 << 10;

  /** Aeron's minimum, for about 600 connections. It allocates five times as much at the start. */
  private static final int MIN_COUNTER_BYTES = 1 << 20;

  private static final int MAX_COUNTER_BYTES = 8 << 20;

  /** The rest of a driver's control files. */
  private static final int CONTROL_BYTES = 7 << 20;

  /** Freeing a closed stream takes several of these intervals. */
  private static final long TIMER_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final long MIN_SLEEP_NANOS = TimeUnit.MICROSECONDS.toNanos(50);

  /**
   * Within a host, the driver affects the data path only through flow control, and each duty cycle
   * admits half a term. It stays awake while it has work. Between hosts its heartbeats are due
   * every 100 ms.
   */
  private static final long MAX_SLEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** A driver with its directory. */
  static final class EmbeddedDriver implements AutoCloseable {
    private final MediaDriver driver;
    private final FileChannel lock;

    private final DatagramSize datagram;
    private final PollerWakeupRegistry.Key key;
    private final MediaDriverIdleStrategy idle;
    private final MediaDriverLoop loop;

    /** The number of connections with other hosts. */
    final AtomicInteger remotePeers;

    final LogBufferAllocator logBuffers;

    private EmbeddedDriver(
        MediaDriver driver,
        ObjectStreamSettings settings,
        AtomicInteger remotePeers,
        MediaDriverIdleStrategy idle,
        MediaDriverLoop loop,
        LogBufferAllocator logBuffers) {
      this.driver = driver;
      this.logBuffers = logBuffers;
      this.lock = MediaDriverDirectories.lock(Path.of(driver.aeronDirectoryName()));

      this.datagram = settings.datagram();
      this.remotePeers = remotePeers;
      this.key = PollerWakeupRegistry.Key.ofDriver(driver.aeronDirectoryName());
      this.idle = idle;
      this.loop = loop;
      PollerWakeupRegistry.listen(key, loop::wake);
    }

    String directory() {
      return driver.aeronDirectoryName();
    }

    /** Lets publishers use the space that their subscribers have consumed. */
    void updateWindows() {
      loop.transmit();
    }

    /** Takes ownership of a UDP publication of this driver; {@code closed} runs at its close. */
    FragmentingDatagramSender sender(ExclusivePublication publication, Runnable closed) {
      return new FragmentingDatagramSender(publication, datagram, loop::transmit, closed);
    }

    /** See {@link MediaDriverLoop#deliverTo}. */
    void deliverTo(BooleanSupplier poll) {
      loop.deliverTo(poll);
    }

    /** See {@link MediaDriverLoop#keepPortsBound}. */
    void keepPortsBound() {
      loop.keepPortsBound();
    }

    long sendCalls() {
      return loop.sendCalls();
    }

    @Override
    public void close() {
      PollerWakeupRegistry.unregister(key);
      CloseHelper.quietCloseAll(loop, driver, idle, lock);
    }
  }

  private MediaDriverLauncher() {}

  /**
   * Returns the socket receive buffer size: large enough for a burst, within the system's limit.
   */
  private static int bufferBytes() {
    try {
      // Read by lines, because a sysctl file must be consumed in a single read.
      List<String> lines = Files.readAllLines(Path.of("/proc/sys/net/core/rmem_max"));
      long most = Long.parseLong(lines.getFirst());
      return Math.clamp(most, MIN_SOCKET_BUFFER, MAX_SOCKET_BUFFER);
    } catch (IOException | NumberFormatException e) {
      return MIN_SOCKET_BUFFER;
    }
  }

  /**
   * Starts an embedded driver in a directory of its own, and removes those of dead processes.
   *
   * @param drivers how many drivers share the caller's connections
   */
  static EmbeddedDriver launch(ObjectStreamSettings settings, int drivers) {
    UdpOffload.link();
    MediaDriverDirectories.clearDead(settings.directory());
    SharedMemorySpace space = new SharedMemorySpace(settings.directory());
    // Enough for all connections that fit into the directory.
    int counterBytes =
        Integer.highestOneBit(
            Math.clamp(
                Math.min(space.total() / 256, MAX_COUNTER_BYTES / drivers),
                MIN_COUNTER_BYTES,
                MAX_COUNTER_BYTES));
    long controlBytes = CONTROL_BYTES + 5L * counterBytes;
    if (settings.directory().toFile().getUsableSpace() < controlBytes) {
      throw space.shortage(controlBytes);
    }
    AtomicInteger remotePeers = new AtomicInteger();
    MediaDriverIdleStrategy idle =
        new MediaDriverIdleStrategy(remotePeers, MIN_SLEEP_NANOS, MAX_SLEEP_NANOS);
    MediaDriverLoop loop = new MediaDriverLoop(idle);
    Path directory = MediaDriverDirectories.uniquePath(settings.directory());
    try {
      MediaDriver.Context context =
          context(settings, directory, loop).counterValuesBufferLength(counterBytes);
      LogBufferAllocator logBuffers = LogBufferAllocator.install(context, space);
      MediaDriver driver = MediaDriver.launchEmbedded(context);
      try {
        logBuffers.prepareControlFiles();
        MediaDriverDirectories.restrictToOwner(directory);
        loop.start(driver.sharedAgentInvoker().agent());
        return new EmbeddedDriver(driver, settings, remotePeers, idle, loop, logBuffers);
      } catch (RuntimeException | Error e) {
        CloseHelper.quietCloseAll(loop, driver);
        throw e;
      }
    } catch (RuntimeException | Error e) {
      idle.close();
      IoUtil.delete(directory.toFile(), true);
      if (e instanceof InternalError) { // another process took the space of the control files
        IllegalStateException shortage = space.shortage(controlBytes);
        shortage.initCause(e);
        throw shortage;
      }
      throw e;
    }
  }

  private static MediaDriver.Context context(
      ObjectStreamSettings settings, Path directory, MediaDriverLoop loop) {
    DatagramSize datagram = settings.datagram();
    int buffer = bufferBytes();
    IncomingStreams incoming = new IncomingStreams(buffer, datagram);
    return new MediaDriver.Context()
        .aeronDirectoryName(directory.toString())
        .threadingMode(ThreadingMode.INVOKER)
        .sendChannelEndpointSupplier(
            (channel, status, context) ->
                channel.isResponseControlMode()
                    ? new UdpReplySender(channel, status, context, settings, loop)
                    : new BatchingUdpSender(channel, status, context, settings, loop))
        .receiveChannelEndpointSupplier(
            (channel, dispatcher, status, context) ->
                new BatchingUdpReceiver(
                    channel, dispatcher, status, context, settings, loop, incoming))
        // The executor would poll a thousand times a second, more than all other work of an idle
        // node. It is not needed, because numeric addresses require no DNS lookup.
        .asyncExecutorEnabled(false)
        .ipcTermBufferLength(TermLengths.MAX)
        .publicationTermBufferLength(TermLengths.MAX)
        .ipcMtuLength(IPC_MTU)
        .mtuLength(datagram.batchBytes())
        .socketRcvbufLength(buffer)
        .congestControlSupplier(
            (id, channel, stream, session, term, mtu, control, source, clock, c, counters) ->
                incoming.add(session, stream, term, source, clock.nanoTime()))
        .timerIntervalNs(TIMER_NANOS)
        .dirDeleteOnStart(true)
        .dirDeleteOnShutdown(true)
        .warnIfDirectoryExists(false)
        .errorHandler(e -> LOG.debug("event=driver-error", e));
  }
}
