package io.troupe.fuse.libc;

import io.troupe.actors.libc.LibcFunction;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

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

  private static final LibcFunction MMAP = LibcFunction.named("mmap");
  private static final LibcFunction MUNMAP = LibcFunction.named("munmap");

  private static final LibcFunction MPROTECT = LibcFunction.named("mprotect");
  private static final LibcFunction MADVISE = LibcFunction.named("madvise");
  private static final LibcFunction SYSCONF = LibcFunction.named("sysconf");

  private MmapAllocator() {}

  /** Returns the kernel's page size, which is 16 or 64 KiB on some machines. */
  public static int kernelPageBytes() {
    return (int) SYSCONF.callForLong(SC_PAGESIZE);
  }

  /**
   * Maps zeroed, page-aligned memory that is freed when the arena closes. Throws {@link
   * OutOfMemoryError} if mmap fails.
   */
  @SuppressWarnings("restricted") // The size is the one that mmap was asked for.
  public static MemorySegment map(long bytes, Arena arena) {
    long address =
        MMAP.callForLong(0, bytes, PROT_READ_WRITE, MAP_PRIVATE_ANONYMOUS_NORESERVE, -1, 0);
    if (address < 0) {
      throw new OutOfMemoryError("mmap of " + bytes + " bytes failed: errno " + -address);
    }
    return MemorySegment.ofAddress(address).reinterpret(bytes, arena, MmapAllocator::unmap);
  }

  /** Frees the pages of a whole {@linkplain #map mapping}, unless they are locked in memory. */
  public static void discard(MemorySegment mapping) {
    int unused = MADVISE.call(mapping.address(), mapping.byteSize(), MADV_DONTNEED);
  }

  /** Maps up to a page of memory that is directly followed by an inaccessible page. */
  public static MemorySegment mapBeforeGuard(int bytes, Arena arena) {
    long page = kernelPageBytes();
    MemorySegment both = map(2 * page, arena);
    if (MPROTECT.call(both.address() + page, page, PROT_NONE) != 0) {
      throw new OutOfMemoryError("mprotect of a guard page has failed");
    }
    return both.asSlice(page - bytes, bytes);
  }

  private static void unmap(MemorySegment segment) {
    int r = MUNMAP.call(segment.address(), segment.byteSize());
    if (r < 0) {
      throw new IllegalStateException("munmap failed: errno " + -r);
    }
  }
}
