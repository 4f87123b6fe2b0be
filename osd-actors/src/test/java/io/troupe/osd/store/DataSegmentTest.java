package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.replica.ByteRange;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DataSegmentTest {
  /** Otherwise the second caller would get EIO, and a disk fault would be logged. */
  @Test
  void laterSyncsAlsoReportALostMastership() {
    DataSegment segment = new DataSegment(1, new RecordingFile(true), true);

    assertThatThrownBy(segment::force).isInstanceOf(NotReplicaSetMasterException.class);
    assertThatThrownBy(segment::force).isInstanceOf(NotReplicaSetMasterException.class);
  }

  @Test
  void onlyStreamedBlocksAreEvictedOnceTheyAreSynced() throws IOException {
    RecordingFile file = new RecordingFile(false);
    DataSegment segment = new DataSegment(1, file, true);
    int large = DataSegment.MIN_EVICTED_BLOCKS;
    MemorySegment data = MemorySegment.ofArray(new byte[large * BlockMap.BLOCK_BYTES]);
    for (int block = 0; block < large; block++) {
      segment.write(block, data.asSlice(0, BlockMap.BLOCK_BYTES));
    }
    segment.force();
    segment.write(large, data);
    assertThat(file.evicted).isEmpty();

    segment.force();
    segment.force();

    assertThat(file.evicted).containsExactly(DataSegment.range(large, large));
  }

  private static final class RecordingFile implements SegmentFileHandle {
    final List<ByteRange> evicted = new ArrayList<>();
    private final boolean isDeposed;

    RecordingFile(boolean isDeposed) {
      this.isDeposed = isDeposed;
    }

    @Override
    public void writeOutAndEvict(long offset, long length) {
      evicted.add(new ByteRange(offset, length));
    }

    @Override
    public String name() {
      return "segment";
    }

    @Override
    public void force() throws IOException {
      if (isDeposed) {
        throw new NotReplicaSetMasterException("set 1");
      }
    }

    @Override
    public void write(long offset, ByteBuffer from) {}

    @Override
    public void read(long offset, ByteBuffer into) {}

    @Override
    public void beginWriteOut(long offset, long length) {}

    @Override
    public void punch(long offset, long length) {}

    @Override
    public long sizeBytes() {
      return 0;
    }

    @Override
    public void close() {}
  }
}
