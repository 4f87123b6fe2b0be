package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.status.CountersManager;
import org.junit.jupiter.api.Test;

final class CounterPageAllocatorTest {
  private static final int COUNTERS = 8 * CounterPageAllocator.SPARE_COUNTERS;
  private static final long RECORD_BYTES = CountersManager.METADATA_LENGTH;
  private static final long METADATA_BYTES = COUNTERS * RECORD_BYTES;
  private static final long VALUE_BYTES = (long) COUNTERS * CountersManager.COUNTER_LENGTH;

  /** As in Aeron's control file, the buffers do not begin at page boundaries. */
  private static final long MARGIN = 128;

  @Test
  void pagesFollowTheCountersAndNoValueIsLost() throws IOException {
    Path file = Files.createTempFile(Path.of("/dev/shm"), "counters", "");
    try (Arena arena = Arena.ofConfined();
        FileChannel channel =
            FileChannel.open(
                file,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE)) {
      long end = MARGIN + METADATA_BYTES + VALUE_BYTES;
      MemorySegment all = channel.map(FileChannel.MapMode.READ_WRITE, 0, end + MARGIN, arena);
      all.fill((byte) 0).set(ValueLayout.JAVA_INT, end, 7);
      MemorySegment metadata = all.asSlice(MARGIN, METADATA_BYTES);
      CountersManager counters =
          new CountersManager(
              new UnsafeBuffer(metadata.asByteBuffer()),
              new UnsafeBuffer(all.asSlice(MARGIN + METADATA_BYTES, VALUE_BYTES).asByteBuffer()));
      counters.setCounterValue(counters.allocate("first"), 1);

      CounterPageAllocator pages = new CounterPageAllocator(counters);

      assertThat(metadata.isLoaded()).isFalse();
      for (int id = 1; id < COUNTERS; id++) {
        assertThat(pages.allocateAhead()).isTrue();
        assertThat(metadata.asSlice(id * RECORD_BYTES, RECORD_BYTES).isLoaded()).isTrue();
        counters.setCounterValue(counters.allocate("next"), id + 1);
      }
      for (int id = 0; id < COUNTERS; id++) {
        assertThat(counters.getCounterValue(id)).isEqualTo(id + 1);
      }
      assertThat(all.get(ValueLayout.JAVA_INT, end)).isEqualTo(7);
    }
  }
}
