package io.troupe.fuse.libc;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;

/**
 * Allocates memory that is committed page by page on first access. {@link Arena#allocate} zeroes
 * its memory eagerly, so a pool of large buffers would cost its full size from the start.
 */
public final class MmapAllocator {
  /** The smallest page size, which buffer layouts are based on. */
  public static final int PAGE_BYTES = 4096;

  private static final int SC_PAGESIZE = 30;

  private static final int MADV_DONTNEED = 4;

  private static final int PROT_NONE = 0;
  private static final int PROT_READ_WRITE = 3;
  private static final int MAP_PRIVATE_ANONYMOUS_NORESERVE = 0x02 | 0x20 | 0x4000;

  private static final MethodHandle MMAP =
      LibcLinker.withErrno(
          "mmap",
          FunctionDescriptor.of(
              JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_INT, JAVA_INT, JAVA_INT, JAVA_LONG));
  private static final MethodHandle MUNMAP =
      LibcLinker.withErrno("munmap", FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG));

  private static final MethodHandle MPROTECT =
      LibcLinker.plain("mprotect", FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT));
  private static final MethodHandle MADVISE =
      LibcLinker.plain("madvise", FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT));
  private static final MethodHandle SYSCONF =
      LibcLinker.plain("sysconf", FunctionDescriptor.of(JAVA_LONG, JAVA_INT));

  private MmapAllocator() {}

  /** Returns the kernel's page size, which is 16 or 64 KiB on some machines. */
  public static int kernelPageBytes() {
    try {
      return (int) (long) SYSCONF.invokeExact(SC_PAGESIZE);
    } catch (Throwable t) {
      throw LibcLinker.unexpected(t);
    }
  }

  /**
   * Maps zeroed, page-aligned memory that is freed when the arena closes. Throws {@link
   * OutOfMemoryError} if mmap fails.
   */
  @SuppressWarnings("restricted") // The size is the one that mmap was asked for.
  public static MemorySegment map(long bytes, Arena arena) {
    try (Arena scratch = Arena.ofConfined()) {
      ErrnoBuffer state = ErrnoBuffer.allocate(scratch);
      long address =
          (long)
              MMAP.invokeExact(
                  state.memory(),
                  0L,
                  bytes,
                  PROT_READ_WRITE,
                  MAP_PRIVATE_ANONYMOUS_NORESERVE,
                  -1,
                  0L);
      if (address == -1) {
        throw new OutOfMemoryError("mmap of " + bytes + " bytes failed: errno " + state.errno());
      }
      return MemorySegment.ofAddress(address).reinterpret(bytes, arena, MmapAllocator::unmap);
    } catch (OutOfMemoryError e) {
      throw e;
    } catch (Throwable t) {
      throw LibcLinker.unexpected(t);
    }
  }

  /** Frees the pages of a whole {@linkplain #map mapping}, unless they are locked in memory. */
  public static void discard(MemorySegment mapping) {
    try {
      int unused = (int) MADVISE.invokeExact(mapping.address(), mapping.byteSize(), MADV_DONTNEED);
    } catch (Throwable t) {
      throw LibcLinker.unexpected(t);
    }
  }

  /** Maps up to a page of memory that is directly followed by an inaccessible page. */
  public static MemorySegment mapBeforeGuard(int bytes, Arena arena) {
    long page = kernelPageBytes();
    MemorySegment both = map(2 * page, arena);
    int result;
    try {
      result = (int) MPROTECT.invokeExact(both.address() + page, page, PROT_NONE);
    } catch (Throwable t) {
      throw LibcLinker.unexpected(t);
    }
    if (result != 0) {
      throw new OutOfMemoryError("mprotect of a guard page has failed");
    }
    return both.asSlice(page - bytes, bytes);
  }

  private static void unmap(MemorySegment segment) {
    try (Arena scratch = Arena.ofConfined()) {
      ErrnoBuffer state = ErrnoBuffer.allocate(scratch);
      int r = (int) MUNMAP.invokeExact(state.memory(), segment.address(), segment.byteSize());
      if (r < 0) {
        throw new IllegalStateException("munmap failed: errno " + state.errno());
      }
    } catch (IllegalStateException e) {
      throw e;
    } catch (Throwable t) {
      throw LibcLinker.unexpected(t);
    }
  }
}
