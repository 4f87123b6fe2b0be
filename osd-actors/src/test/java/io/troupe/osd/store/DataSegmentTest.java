package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

final class DataSegmentTest {
  /** Otherwise the second caller would get EIO, and a disk fault would be logged. */
  @Test
  void laterSyncsAlsoReportALostMastership() {
    DataSegment segment = new DataSegment(1, new DeposedMasterFile(), true);

    assertThatThrownBy(segment::force).isInstanceOf(NotReplicaSetMasterException.class);
    assertThatThrownBy(segment::force).isInstanceOf(NotReplicaSetMasterException.class);
  }

  private static final class DeposedMasterFile implements SegmentFileHandle {
    @Override
    public String name() {
      return "segment";
    }

    @Override
    public void force() throws IOException {
      throw new NotReplicaSetMasterException("set 1");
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
