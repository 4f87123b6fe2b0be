package io.troupe.transport;

import io.aeron.driver.MediaDriver;
import io.aeron.driver.buffer.FileStoreLogFactory;
import io.aeron.driver.buffer.LogFactory;
import io.aeron.driver.buffer.RawLog;
import io.aeron.driver.reports.LossReportUtil;
import io.aeron.driver.status.SystemCounterDescriptor;
import io.aeron.logbuffer.LogBufferDescriptor;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates a driver's log buffers, and allocates their pages by writing zeros. On a full file system
 * a write fails with an error, whereas a store into a hole of a mapped file raises SIGBUS.
 *
 * <p>Allocating a long buffer would stall the driver's other streams. The driver therefore
 * allocates only its head, and a stream must carry nothing but its handshake until {@link
 * #isAllocated}.
 */
final class LogBufferAllocator implements LogFactory {
  private static final Logger LOG = LoggerFactory.getLogger(LogBufferAllocator.class);
  private static final int HEAD_BYTES = LogBufferDescriptor.PARTITION_COUNT * TermLengths.LIGHT;
  private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(256 << 10).asReadOnlyBuffer();
  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** The allocation of a long buffer after its head. It starts when {@code wanted} completes. */
  private record Tail(File file, CompletableFuture<Boolean> wanted, CompletableFuture<Void> done) {}

  private final MediaDriver.Context context;
  private final SharedMemorySpace space;
  private final Map<Long, Tail> tails = new ConcurrentHashMap<>();
  private volatile long warnedNanos = System.nanoTime() - WARNING_INTERVAL_NANOS;

  /** Created on first use, because it needs the driver's directory and counters. */
  private @Nullable LogFactory files;

  private @Nullable CounterPageAllocator counterPages;

  private LogBufferAllocator(MediaDriver.Context context, SharedMemorySpace space) {
    this.context = context;
    this.space = space;
  }

  /** Makes the driver use a new allocator. Aeron's interface is public, but its setter is not. */
  static LogBufferAllocator install(MediaDriver.Context context, SharedMemorySpace space) {
    LogBufferAllocator allocator = new LogBufferAllocator(context, space);
    try {
      Method setter = MediaDriver.Context.class.getDeclaredMethod("logFactory", LogFactory.class);
      setter.setAccessible(true);
      setter.invoke(context, allocator);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this version of Aeron is not supported", e);
    }
    return allocator;
  }

  /** Frees unused counters and allocates the sparse loss report, before the first duty cycle. */
  void prepareControlFiles() {
    counterPages = new CounterPageAllocator(context.countersManager());
    File report = LossReportUtil.file(context.aeronDirectoryName());
    allocate(report, 0, report.length(), 0);
  }

  @Override
  public RawLog newPublication(long id, int termBytes, boolean isSparse) {
    return allocateHead(id, files().newPublication(id, termBytes, true));
  }

  @Override
  public RawLog newImage(long id, int termBytes, boolean isSparse) {
    return allocateHead(id, files().newImage(id, termBytes, true));
  }

  private LogFactory files() {
    if (files == null) {
      files =
          new FileStoreLogFactory(
              context.aeronDirectoryName(),
              context.filePageSize(),
              false,
              0,
              context.errorHandler(),
              context.systemCounters().get(SystemCounterDescriptor.BYTES_CURRENTLY_MAPPED));
    }
    return files;
  }

  private RawLog allocateHead(long id, RawLog log) {
    File file = new File(log.fileName());
    long endOfTerms = (long) LogBufferDescriptor.PARTITION_COUNT * log.termLength();
    try {
      allocate(file, 0, Math.min(HEAD_BYTES, endOfTerms), 0);
      allocate(file, endOfTerms, file.length(), 0);
      if (counterPages != null && !counterPages.allocateAhead()) {
        throw space.shortage(file.length());
      }
    } catch (IllegalStateException e) {
      log.close();
      throw e;
    }
    if (endOfTerms > HEAD_BYTES) {
      CompletableFuture<Boolean> wanted = new CompletableFuture<>();
      CompletableFuture<Void> done =
          wanted.thenRunAsync(
              () -> allocate(file, HEAD_BYTES, endOfTerms, SharedMemorySpace.MARGIN_BYTES),
              Thread.ofPlatform().name("stream-allocate").daemon()::start);
      tails.values().removeIf(tail -> !tail.file.exists());
      tails.put(id, new Tail(file, wanted, done));
    }
    return log;
  }

  /**
   * Whether the publications and images with these ids have all their pages. The first call starts
   * the allocation in the background, so a refused stream takes little space. Thread-safe.
   *
   * @throws IllegalStateException with the remedy, if they do not fit
   */
  boolean isAllocated(long... ids) {
    boolean all = true;
    for (long id : ids) {
      Tail tail = tails.get(id);
      if (tail == null) {
        continue;
      }
      tail.wanted.complete(true);
      if (!tail.done.isDone()) {
        all = false;
      } else if (tail.done.isCompletedExceptionally()) {
        Throwable cause = tail.done.exceptionNow();
        throw new IllegalStateException(cause.getMessage(), cause);
      }
    }
    return all;
  }

  /** Gives up as soon as the rest does not fit, so that a competing process can still finish. */
  private void allocate(File file, long from, long to, long keptFreeBytes) {
    try (FileChannel channel = FileChannel.open(file.toPath(), StandardOpenOption.WRITE)) {
      for (long at = from; at < to; ) {
        if (file.getUsableSpace() < to - at + keptFreeBytes) {
          throw new IOException("no space for " + file);
        }
        at += channel.write(ZEROS.slice(0, (int) Math.min(ZEROS.capacity(), to - at)), at);
      }
    } catch (IOException e) {
      IllegalStateException shortage = space.shortage(file.length());
      shortage.initCause(e);
      if (file.exists() && System.nanoTime() - warnedNanos >= WARNING_INTERVAL_NANOS) {
        warnedNanos = System.nanoTime();
        LOG.warn("event=no-shared-memory cause=\"{}\"", shortage.getMessage());
      }
      throw shortage;
    }
  }

  @Override
  public void close() {}
}
