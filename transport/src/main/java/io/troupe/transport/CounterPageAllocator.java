package io.troupe.transport;

import io.troupe.actors.libc.LibcFunction;
import java.util.Optional;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.status.CountersReader;

/**
 * Makes the shared memory of a driver's counters follow their number. Aeron allocates up to 40 MiB
 * for them at its start, and uses them in ascending order. Pages are allocated ahead of their use,
 * because a store into a hole of a full tmpfs raises SIGBUS. Without native access, or before Linux
 * 5.14, all pages stay allocated. Confined to the driver's duty cycle.
 */
final class CounterPageAllocator {
  /** At least this many unused counters have pages. A connection takes about a dozen. */
  static final int SPARE_COUNTERS = 1024;

  private static final int MADV_REMOVE = 9;
  private static final int MADV_POPULATE_WRITE = 23;

  /** A multiple of the page size on all supported processors. */
  private static final long ALIGNMENT = 64 << 10;

  private static final Optional<LibcFunction> MADVISE =
      Futex.isAvailable() ? Optional.of(LibcFunction.named("madvise")) : Optional.empty();

  private final CountersReader counters;
  private final int capacity;
  private int allocated;

  /** Frees the surplus pages of a driver that has no stream yet. */
  CounterPageAllocator(CountersReader counters) {
    this.counters = counters;
    this.capacity = counters.maxCounterId() + 1;
    this.allocated = advise(0, SPARE_COUNTERS, MADV_POPULATE_WRITE) ? 2 * SPARE_COUNTERS : capacity;
    boolean unused = allocated < capacity && advise(allocated, capacity, MADV_REMOVE);
  }

  /** Allocates pages for further counters if few are left; returns false if they do not fit. */
  boolean allocateAhead() {
    while (allocated < capacity
        && counters.getCounterState(allocated - SPARE_COUNTERS) != CountersReader.RECORD_UNUSED) {
      int end = Math.min(capacity, allocated + SPARE_COUNTERS);
      if (!advise(allocated, end, MADV_POPULATE_WRITE)) {
        return false;
      }
      allocated = end;
    }
    return true;
  }

  private boolean advise(int from, int to, int advice) {
    return advise(counters.metaDataBuffer(), CountersReader.METADATA_LENGTH, from, to, advice)
        && advise(counters.valuesBuffer(), CountersReader.COUNTER_LENGTH, from, to, advice);
  }

  /** Rounds both ends up, but never beyond the buffer, whose neighbours share its outer pages. */
  private static boolean advise(
      DirectBuffer buffer, long recordBytes, int from, int to, int advice) {
    long base = buffer.addressOffset();
    long begin = Math.ceilDiv(base + from * recordBytes, ALIGNMENT);
    long end =
        Math.min(
            Math.ceilDiv(base + to * recordBytes, ALIGNMENT),
            (base + buffer.capacity()) / ALIGNMENT);
    return MADVISE.isPresent()
        && MADVISE.get().call(begin * ALIGNMENT, Math.max(0, end - begin) * ALIGNMENT, advice) == 0;
  }
}
