package io.troupe.lsm.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.lsm.entry.LsmEntryType;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the sync frequency selects zero-filled or fallocated segments. */
class WalPreallocationModeTest {

  private static final int SEGMENT_BYTES = 1 << 20;
  private static final int FRAME_BYTES = 10_000;

  private final SimLsmDisk disk = new SimLsmDisk(1, 1L << 30);
  private long last;

  private void append(WalWriter wal, WalSegmentPool pool, int count, int syncEach)
      throws IOException {
    append(wal, pool, count, syncEach, FRAME_BYTES);
  }

  private void append(WalWriter wal, WalSegmentPool pool, int count, int syncEach, int frameBytes)
      throws IOException {
    for (int i = 1; i <= count; i++) {
      byte[] operation = new byte[frameBytes - 52];
      WriteBatchCodec.write(
          operation, 0, 0, LsmEntryType.PUT, new byte[1], new byte[operation.length - 12]);
      ByteBuffer frame = ByteBuffer.allocateDirect(2 * FRAME_BYTES);
      wal.ensure(frameBytes);
      WalFormat.begin(frame, wal.salt(), ++last, wal.durable(), wal.start(), 1, 0);
      WalFormat.batch(frame, 1);
      frame.put(operation);
      WalFormat.end(frame);
      wal.append(frame, last);
      if (i % syncEach == 0) {
        wal.force();
      }
      if (wal.changed()) {
        pool.prepare();
      }
    }
  }

  private int sizeOf(WalWriter wal) {
    return disk.bytes(WalFormat.fileName(wal.segment())).length;
  }

  private long readable() throws IOException {
    return WalReplay.replay(disk, 1, 0, segment -> (s, e, operations) -> {}).lastSequence();
  }

  @Test
  void rarelySyncedLogIsNotZeroFilled() throws IOException {
    try (var pool = new WalSegmentPool(disk, SEGMENT_BYTES, 1);
        var wal = new WalWriter(pool, new WalSegments(pool, SEGMENT_BYTES, 0), 0)) {
      append(wal, pool, 130, Integer.MAX_VALUE);

      assertThat(wal.segment()).isEqualTo(2);
      assertThat(sizeOf(wal)).isLessThan(300_000).isGreaterThan(200_000);
      assertThat(disk.totalBytes() - disk.freeBytes()).isGreaterThanOrEqualTo(2 * SEGMENT_BYTES);
      append(wal, pool, 2_000, Integer.MAX_VALUE);
      assertThat(wal.segment()).isGreaterThan(15);
    }
    assertThat(readable()).isEqualTo(2_130);
  }

  /** The crash and fault simulations rely on the smallest segments to reach a prepared one. */
  @ParameterizedTest
  @CsvSource({"65536, 16", "1048576, 256", "67108864, 256"})
  void aFewSmallSyncsDoNotFillAnotherSegment(int segmentBytes, int syncs) throws IOException {
    try (var pool = new WalSegmentPool(disk, segmentBytes, 1);
        var wal = new WalWriter(pool, new WalSegments(pool, segmentBytes, 0), 0)) {
      append(wal, pool, syncs - 1, 1, 1_000);
      assertThat(disk.list()).hasSize(1);

      append(wal, pool, 1, 1, 1_000);
      assertThat(disk.bytes(WalFormat.fileName(2))).hasSize(segmentBytes);
    }
  }

  @Test
  void frequentSyncsSwitchToFilledSegment() throws IOException {
    try (var pool = new WalSegmentPool(disk, SEGMENT_BYTES, 1);
        var wal = new WalWriter(pool, new WalSegments(pool, SEGMENT_BYTES, 0), 0)) {
      append(wal, pool, 130, Integer.MAX_VALUE);
      assertThat(sizeOf(wal)).isLessThan(SEGMENT_BYTES);

      append(wal, pool, 60, 1);

      assertThat(sizeOf(wal)).isEqualTo(SEGMENT_BYTES);
      long filled = wal.segment();
      append(wal, pool, 30, 1);
      assertThat(wal.segment()).isEqualTo(filled);
    }
    assertThat(readable()).isEqualTo(220);
  }

  @Test
  void aLogThatIsSyncedOftenHasFilledSegmentsOnly() throws IOException {
    try (var pool = new WalSegmentPool(disk, SEGMENT_BYTES, 1);
        var wal = new WalWriter(pool, new WalSegments(pool, SEGMENT_BYTES, 0), 0)) {
      for (int i = 0; i < 50; i++) {
        append(wal, pool, 10, 1);
        pool.prepare();
        assertThat(sizeOf(wal)).isEqualTo(SEGMENT_BYTES);
      }
    }
  }

  @Test
  void fullyWrittenSegmentIsRecycledAsFilled() throws IOException {
    try (var pool = new WalSegmentPool(disk, SEGMENT_BYTES, 1);
        var wal = new WalWriter(pool, new WalSegments(pool, SEGMENT_BYTES, 0), 0)) {
      append(wal, pool, 250, Integer.MAX_VALUE);
      assertThat(wal.segment()).isEqualTo(3);
      assertThat(disk.bytes(WalFormat.fileName(2)).length).isLessThan(SEGMENT_BYTES);

      pool.recycle(WalFormat.fileName(2));
      WalSegmentPool.Segment again = pool.take();

      assertThat(again.filled()).isTrue();
      assertThat(disk.bytes(WalFormat.fileName(again.number()))).hasSize(SEGMENT_BYTES);
      again.file().close();
    }
  }

  @Test
  void aFrameOverwritesTheRestOfANewPage() throws IOException {
    try (var pool = new WalSegmentPool(disk, SEGMENT_BYTES, 1);
        var wal = new WalWriter(pool, new WalSegments(pool, SEGMENT_BYTES, 0), 0)) {
      String name = WalFormat.fileName(wal.segment());
      int pageEnd = 4 * 4096;
      try (var file = disk.open(name)) {
        file.write(pageEnd - 1, ByteBuffer.allocateDirect(2).putShort(0, (short) 0x0707));
      }

      append(wal, pool, 1, 1);

      assertThat(disk.bytes(name)[pageEnd - 1]).isZero();
      assertThat(disk.bytes(name)[pageEnd]).isEqualTo((byte) 7);
      append(wal, pool, 1, 1);
    }
    assertThat(readable()).isEqualTo(2);
  }

  @Test
  void zeroFillsWithoutFallocate() throws IOException {
    disk.withoutPreallocation();
    try (var pool = new WalSegmentPool(disk, SEGMENT_BYTES, 1);
        var wal = new WalWriter(pool, new WalSegments(pool, SEGMENT_BYTES, 0), 0)) {
      append(wal, pool, 130, Integer.MAX_VALUE);

      assertThat(wal.segment()).isEqualTo(2);
      assertThat(sizeOf(wal)).isEqualTo(SEGMENT_BYTES);
    }
  }

  @Test
  void detectsFullDiskBeforeWritingFrame() throws IOException {
    var small = new SimLsmDisk(1, 5 * SEGMENT_BYTES / 2);
    try (var pool = new WalSegmentPool(small, SEGMENT_BYTES, 1)) {
      pool.setFrequentSyncs(false);
      WalSegmentPool.Segment first = pool.take();
      WalSegmentPool.Segment second = pool.take();
      assertThatThrownBy(pool::take).isInstanceOf(NoSpaceException.class);
      assertThat(small.list()).hasSize(2);

      // Preallocated space stays writable on a full disk.
      second.file().write(SEGMENT_BYTES - 4096, ByteBuffer.allocateDirect(4096));
      first.file().close();
      second.file().close();
    }
  }
}
