package io.troupe.lsm.memory;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Allocates native memory, waiting if other code has temporarily exhausted the JVM's limit ({@code
 * -XX:MaxDirectMemorySize}). An immediate {@code OutOfMemoryError} would kill the log thread.
 */
public final class NativeMemoryAllocator {

  /** How long to retry before the allocation, and with it the store, fails. */
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** The JVM itself waits for half a second, and collects garbage, before it throws. */
  private static final long RETRY_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private NativeMemoryAllocator() {}

  /** Allocates a zeroed buffer, which the garbage collector frees. */
  public static ByteBuffer buffer(int bytes) {
    return allocateWithRetry(() -> ByteBuffer.allocateDirect(bytes));
  }

  /** Like {@link #buffer}, but returns null instead of retrying. */
  public static @Nullable ByteBuffer bufferAtOnce(int bytes) {
    return atOnce(() -> ByteBuffer.allocateDirect(bytes));
  }

  /** Attempts an allocation once. Returns null if native memory is exhausted. */
  public static <T> @Nullable T atOnce(Supplier<T> allocation) {
    try {
      return allocation.get();
    } catch (OutOfMemoryError e) {
      if (!isNative(e)) {
        throw e;
      }
      return null;
    }
  }

  /** Allocates a zeroed segment, which the garbage collector frees. */
  public static MemorySegment segment(long bytes, long alignment) {
    return allocateWithRetry(() -> Arena.ofAuto().allocate(bytes, alignment));
  }

  /**
   * Waits until {@code bytes} can be allocated. Returns false on timeout, or immediately if the
   * amount exceeds the JVM's limit.
   *
   * <p>Probes by allocating and dropping a segment, which the next allocation causes to be
   * collected.
   */
  public static boolean await(long bytes) {
    if (bytes > limit()) {
      return false;
    }
    try {
      segment(bytes, 1);
      return true;
    } catch (OutOfMemoryError e) {
      if (!isNative(e)) {
        throw e;
      }
      return false;
    }
  }

  /** Returns this JVM's native memory limit. */
  public static long limit() {
    long set = 0;
    try {
      var options = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
      if (options != null) {
        set = Long.parseLong(options.getVMOption("MaxDirectMemorySize").getValue());
      }
    } catch (LinkageError | IllegalArgumentException e) {
      // no jdk.management module, or not HotSpot: assume the default
    }
    return set > 0 ? set : Runtime.getRuntime().maxMemory(); // the JVM's default
  }

  private static <T> T allocateWithRetry(Supplier<T> allocation) {
    long startNanos = System.nanoTime();
    while (true) {
      try {
        return allocation.get();
      } catch (OutOfMemoryError e) {
        if (!isNative(e) || System.nanoTime() - startNanos > TIMEOUT_NANOS) {
          throw e;
        }
        LockSupport.parkNanos(RETRY_PAUSE_NANOS);
      }
    }
  }

  /** Whether native memory ran out. Waiting does not help if the heap is exhausted. */
  private static boolean isNative(OutOfMemoryError e) {
    String message = String.valueOf(e.getMessage());
    return message.startsWith("Cannot reserve") || message.startsWith("Unable to allocate");
  }
}
