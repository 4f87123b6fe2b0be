package io.troupe.lsm.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PageCacheReaderTest {
  @Test
  void fillsABufferCompletelyOrNotAtAll(@TempDir Path dir) throws IOException {
    var reader = new PageCacheReader(Files.write(dir.resolve("file"), new byte[] {1, 2, 3, 4}));
    try (reader) {
      assumeTrue(reader.read(0, ByteBuffer.allocate(1)), "the file system supports RWF_NOWAIT");
      for (ByteBuffer target : List.of(ByteBuffer.allocate(4), ByteBuffer.allocateDirect(4))) {
        assertThat(reader.read(2, target.position(1))).isFalse();
        assertThat(reader.read(1, target)).isTrue();
        assertThat(target.flip().getInt()).isEqualTo(0x020304);
      }
    }
    assertThat(reader.read(0, ByteBuffer.allocate(1))).isFalse();
  }
}
