package io.troupe.transport;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;

/**
 * A bounded pool of native memory for payloads. It allocates slabs of 1 MiB and divides them by
 * pages, so a buffer wastes less than a page. Thread-safe.
 */
public final class BufferPool {
  private static final int PAGE = 4096;
  private static final int PAGES = ObjectStreamFrameHeader.MAX_PAYLOAD / PAGE;

  /** Free slabs that are kept for the next burst; others are left to the collector. */
  private static final int RETAINED_SLABS = 32;

  /** A set bit is a page that is used. */
  private record Slab(MemorySegment memory, BitSet used) {
    /** Returns the start of the first run of {@code pages} free pages, or -1. */
    int find(int pages) {
      int from = used.nextClearBit(0);
      while (from + pages <= PAGES) {
        int next = used.nextSetBit(from);
        if (next < 0 || next - from >= pages) {
          return from;
        }
        from = used.nextClearBit(next);
      }
      return -1;
    }
  }

  private final int maxSlabs;

  /** The most heavily used slabs come first. */
  private final List<Slab> slabs = new ArrayList<>();

  public BufferPool(long limitBytes) {
    this.maxSlabs = (int) Math.max(1, limitBytes / ObjectStreamFrameHeader.MAX_PAYLOAD);
  }

  /**
   * Allocates a buffer of 0 to {@link ObjectStreamFrameHeader#MAX_PAYLOAD} bytes.
   *
   * @return empty if the pool is exhausted
   */
  public Optional<PooledNativeBuffer> take(int bytes) {
    if (bytes == 0) {
      return Optional.of(PooledNativeBuffer.EMPTY);
    }
    int pages = (bytes + PAGE - 1) / PAGE;
    synchronized (slabs) {
      for (Slab s : slabs) {
        int at = s.find(pages);
        if (at >= 0) {
          return Optional.of(allocateIn(s, at, pages, bytes));
        }
      }
      if (slabs.size() == maxSlabs) {
        return Optional.empty();
      }
      Slab added =
          new Slab(
              Arena.ofAuto().allocate(ObjectStreamFrameHeader.MAX_PAYLOAD, PAGE),
              new BitSet(PAGES));
      slabs.add(added);
      return Optional.of(allocateIn(added, 0, pages, bytes));
    }
  }

  private PooledNativeBuffer allocateIn(Slab slab, int at, int pages, int bytes) {
    slab.used.set(at, at + pages);
    return new PooledNativeBuffer(
        slab.memory.asSlice((long) at * PAGE, bytes), () -> free(slab, at, pages));
  }

  private void free(Slab slab, int at, int pages) {
    synchronized (slabs) {
      slab.used.clear(at, at + pages);
    }
  }

  /** Releases the surplus free slabs after a burst. */
  public void trim() {
    synchronized (slabs) {
      for (int i = slabs.size() - 1; i >= 0 && slabs.size() > RETAINED_SLABS; i--) {
        if (slabs.get(i).used.isEmpty()) {
          slabs.remove(i);
        }
      }
    }
  }

  /** Returns how many buffers of the maximum size can still be allocated. */
  int freeSlabs() {
    synchronized (slabs) {
      int free = maxSlabs - slabs.size();
      for (Slab s : slabs) {
        free += s.used.isEmpty() ? 1 : 0;
      }
      return free;
    }
  }

  /** Returns the size of all allocated slabs. */
  long sizeBytes() {
    synchronized (slabs) {
      return (long) slabs.size() * ObjectStreamFrameHeader.MAX_PAYLOAD;
    }
  }
}
