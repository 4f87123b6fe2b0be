package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class OpenSegmentCacheTest {
  private static final int SEGMENTS = 10;

  @TempDir Path dir;
  private int firstUnsettled = 1;

  @Test
  void closesOnlyFilesWhoseWritesAreSettledAndOpensThemAgain() throws IOException {
    SegmentDisk disk = DirectorySegmentDisk.in(dir);
    OpenSegmentCache cache = new OpenSegmentCache(disk, 2, () -> firstUnsettled);
    List<SegmentFileHandle> files = new ArrayList<>();
    List<SegmentFileHandle> cached = new ArrayList<>();
    for (int id = 1; id < SEGMENTS; id++) {
      files.add(disk.create(id));
      cached.add(cache.adopt(id, files.getLast()));
      cached.getLast().write(0, ByteBuffer.allocate(id));
    }
    assertThat(files).allMatch(OpenSegmentCacheTest::isOpen);

    firstUnsettled = SEGMENTS - 1;
    cache.adopt(SEGMENTS, disk.create(SEGMENTS)).close();

    assertThat(files).filteredOn(OpenSegmentCacheTest::isOpen).containsExactly(files.getLast());
    for (int id = 1; id < SEGMENTS; id++) {
      assertThat(cached.get(id - 1).sizeBytes()).isEqualTo(id);
      cached.get(id - 1).close();
    }
  }

  @Test
  void aClosedHandleOpensNoFile() throws IOException {
    SegmentFileHandle file = new OpenSegmentCache(new SimSegmentDisk(1), 2, () -> 1).handleOf(1);

    file.close();

    assertThatThrownBy(file::force).isInstanceOf(ClosedChannelException.class);
  }

  private static boolean isOpen(SegmentFileHandle file) {
    try {
      return file.sizeBytes() >= 0;
    } catch (IOException e) {
      return false;
    }
  }
}
