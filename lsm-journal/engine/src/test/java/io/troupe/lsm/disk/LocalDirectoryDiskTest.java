package io.troupe.lsm.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.NonWritableChannelException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LocalDirectoryDiskTest {
  private static final int PAGE = 4096;

  @TempDir Path dir;

  private static ByteBuffer pages(int count) {
    return Arena.ofAuto().allocate((long) count * PAGE, PAGE).asByteBuffer();
  }

  /** The page cache holds older bytes. Only the first case is aligned. */
  @ParameterizedTest
  @CsvSource({"4096, 0, 8192", "4097, 0, 8192", "4096, 1, 8192", "4096, 0, 8191"})
  void directWriteIsVisibleToBufferedReads(int offset, int inMemory, int length)
      throws IOException {
    byte[] expected = new byte[4 * PAGE];
    byte[] newer = new byte[length];
    Random random = new Random(1);
    random.nextBytes(expected);
    random.nextBytes(newer);
    ByteBuffer source = pages(3).put(inMemory, newer).position(inMemory).limit(inMemory + length);
    ByteBuffer found = ByteBuffer.allocate(expected.length);

    try (DiskFile file = LocalDirectoryDisk.in(dir).create("f")) {
      file.write(0, ByteBuffer.wrap(expected));
      file.writeThrough(offset, source);
      file.read(0, found);
    }

    System.arraycopy(newer, 0, expected, offset, length);
    assertThat(found.array()).isEqualTo(expected);
    assertThat(source.hasRemaining()).isFalse();
  }

  @Test
  void directWriteFailsOnClosedOrReadOnlyFile() throws IOException {
    DiskFile closed = LocalDirectoryDisk.in(dir).create("f");
    closed.close();

    assertThatThrownBy(() -> closed.writeThrough(0, pages(1)))
        .isInstanceOf(ClosedChannelException.class);
    try (DiskFile reading = LocalDirectoryDisk.readOnly(dir).open("f")) {
      assertThatThrownBy(() -> reading.writeThrough(0, pages(1)))
          .isInstanceOf(NonWritableChannelException.class);
      assertThat(reading.size()).isZero();
    }
  }

  @Test
  void directReadSeesBufferedWritesAndStopsAtTheEnd() throws IOException {
    try (DiskFile file = LocalDirectoryDisk.in(dir).create("f")) {
      ByteBuffer written = pages(2).putLong(4096, 42);
      file.write(0, written.duplicate());
      ByteBuffer whole = pages(2);
      ByteBuffer tooLong = pages(2);
      ByteBuffer misaligned = pages(1);

      assertThat(file.readDirectly(0, whole)).isEqualTo(8192);
      assertThat(file.readDirectly(4096, tooLong)).isEqualTo(4096);
      assertThat(file.readDirectly(1, misaligned)).isEqualTo(4096);

      assertThat(whole.flip()).isEqualTo(written);
      assertThat(tooLong.flip()).isEqualTo(written.slice(4096, 4096));
      assertThat(misaligned.flip()).isEqualTo(written.slice(1, 4096));
    }
  }

  @Test
  void alignedWritesBypassPageCache() throws IOException {
    assumeTrue(Set.of("ext4", "xfs").contains(Files.getFileStore(dir).type()));
    Path file = Files.createFile(dir.resolve("f"));
    MemorySegment page = MemorySegment.ofBuffer(pages(1));

    assertThat(FileRangeSyscalls.writeDirectly(file, 0, page)).isTrue();
    assertThat(FileRangeSyscalls.writeDirectly(file, 1, page))
        .as("as only O_DIRECT does")
        .isFalse();
  }
}
