package io.troupe.lsm.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.lsm.entry.LsmEntryType;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests logs that have a gap although every byte is valid or zero. Replay must reject them and
 * report where the gap starts.
 */
class WalGapDetectionTest {

  private static final int SEGMENT_BYTES = 16 << 10;
  private static final int FRAME_BYTES = 1_000;
  private static final int START = WalFormat.SEGMENT_HEADER_BYTES;

  /** How many frames fit into a segment. */
  private static final int FRAMES = (SEGMENT_BYTES - START) / FRAME_BYTES;

  private final SimLsmDisk disk = new SimLsmDisk(1, 1L << 30);
  private long flushed;

  /** Writes three and a half segments, synced at each segment's end. */
  @BeforeEach
  void write() throws IOException {
    try (var pool = new WalSegmentPool(disk, SEGMENT_BYTES, 1);
        var wal = new WalWriter(pool, new WalSegments(pool, SEGMENT_BYTES, 0), 0)) {
      for (long sequence = 1; sequence <= 7L * FRAMES / 2; sequence++) {
        byte[] operation = new byte[FRAME_BYTES - 52];
        WriteBatchCodec.write(
            operation, 0, 0, LsmEntryType.PUT, new byte[1], new byte[operation.length - 12]);
        ByteBuffer frame = ByteBuffer.allocateDirect(FRAME_BYTES);
        wal.ensure(FRAME_BYTES);
        WalFormat.begin(frame, wal.salt(), sequence, wal.durable(), wal.start(), 1, 0);
        WalFormat.batch(frame, 1);
        frame.put(operation);
        WalFormat.end(frame);
        wal.append(frame, sequence);
      }
      wal.force();
    }
    assertThat(WalReplay.segments(disk)).containsExactly(1L, 2L, 3L, 4L);
    assertThat(read()).isEqualTo(LongStream.rangeClosed(1, 7L * FRAMES / 2).boxed().toList());
  }

  @Test
  void rejectsMissingFrame() throws IOException {
    int gone = START + 3 * FRAME_BYTES;
    removeFrame(2, gone);

    assertRejectedAt(2, gone);
  }

  @Test
  void rejectsDuplicateFrame() throws IOException {
    byte[] bytes = disk.bytes(WalFormat.fileName(2));
    int second = START + 3 * FRAME_BYTES;
    put(2, second, Arrays.copyOfRange(bytes, second - FRAME_BYTES, second));

    assertRejectedAt(2, second);
  }

  @Test
  void rejectsMissingFirstFrameUnlessFlushed() throws IOException {
    removeFrame(1, START);

    assertRejectedAt(1, START);
    flushed = 1;
    assertThat(read()).as("it is in a table").startsWith(2L, 3L);
  }

  @Test
  void rejectsMissingLastFrameOfSegment() throws IOException {
    int gone = START + (FRAMES - 1) * FRAME_BYTES;
    put(2, gone, new byte[FRAME_BYTES]);

    assertRejectedAt(2, gone);
  }

  @Test
  void rejectsZeroedSegment() throws IOException {
    put(2, START, new byte[FRAMES * FRAME_BYTES]);

    assertRejectedAt(2, START);
  }

  @Test
  void rejectsMissingSegment() throws IOException {
    disk.delete(WalFormat.fileName(2));

    assertRejectedAt(2, 0);
  }

  @Test
  void rejectsTwoMissingSegments() throws IOException {
    disk.delete(WalFormat.fileName(2));
    disk.delete(WalFormat.fileName(3));

    assertRejectedAt(2, 0);
  }

  @Test
  void rejectsMissingFirstSegment() throws IOException {
    disk.delete(WalFormat.fileName(1));

    assertRejectedAt(1, 0);
  }

  @Test
  void rejectsMisnamedSegment() throws IOException {
    disk.delete(WalFormat.fileName(2));
    disk.rename(WalFormat.fileName(4), WalFormat.fileName(2));

    assertRejectedAt(2, 16);
  }

  private void assertRejectedAt(long segment, long offset) {
    assertThatThrownBy(this::read)
        .isInstanceOfSatisfying(
            CorruptionException.class,
            e -> {
              assertThat(e.file()).isEqualTo(WalFormat.fileName(segment));
              assertThat(e.offset()).isEqualTo(offset);
            });
  }

  /** Removes a frame and shifts the later ones forward. */
  private void removeFrame(long segment, int frame) throws IOException {
    byte[] bytes = disk.bytes(WalFormat.fileName(segment));
    put(segment, frame, Arrays.copyOfRange(bytes, frame + FRAME_BYTES, bytes.length));
    put(segment, bytes.length - FRAME_BYTES, new byte[FRAME_BYTES]);
  }

  private void put(long segment, int offset, byte[] bytes) throws IOException {
    try (DiskFile file = disk.open(WalFormat.fileName(segment))) {
      file.write(offset, ByteBuffer.wrap(bytes));
    }
  }

  private List<Long> read() throws IOException {
    List<Long> sequences = new ArrayList<>();
    WalReplay.replay(
        disk, 1, flushed, segment -> (sequence, epoch, operations) -> sequences.add(sequence));
    return sequences;
  }
}
