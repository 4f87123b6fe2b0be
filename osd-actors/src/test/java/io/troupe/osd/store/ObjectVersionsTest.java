package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.cache.ObjectVersion;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.Durability;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ObjectVersionsTest {
  private static final FileId FILE = new FileId(new VolumeId(new UUID(1, 2)), 7);

  /** All blocks that end with their own CRC32C have the same CRC32C. */
  private static byte[] selfCheckingBlock(int first) {
    byte[] block = new byte[BlockMap.BLOCK_BYTES];
    block[0] = (byte) first;
    int end = block.length - Integer.BYTES;
    return ByteBuffer.wrap(block)
        .order(ByteOrder.LITTLE_ENDIAN)
        .putInt(end, ChecksummedBlockIo.checksum(Arrays.copyOf(block, end)))
        .array();
  }

  private static ObjectVersion writeAndSync(FileDataHandle file, byte[] block)
      throws ObjectStoreException {
    file.write(1, 0, MemorySegment.ofArray(block));
    assertThat(ObjectVersions.list(file, 0, 0, 8))
        .as("before the sync")
        .noneMatch(ObjectVersion::isCacheable);
    file.sync(Durability.SYNC).toCompletableFuture().join();
    file.committed();
    return ObjectVersions.list(file, 0, 0, 8).getLast();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 100})
  void blocksWithEqualChecksumsHaveDifferentVersionsThatSurviveARestart(int inlineBlocks)
      throws Exception {
    SimObjectStore store = new SimObjectStore(inlineBlocks);
    FileDataHandle file = store.open(FILE);
    assertThat(ChecksummedBlockIo.checksum(selfCheckingBlock(1)))
        .isEqualTo(ChecksummedBlockIo.checksum(selfCheckingBlock(2)));

    ObjectVersion first = writeAndSync(file, selfCheckingBlock(1));
    ObjectVersion second = writeAndSync(file, selfCheckingBlock(2));
    store.losePower();

    assertThat(second).matches(ObjectVersion::isCacheable).isNotEqualTo(first);
    assertThat(ObjectVersions.list(store.open(FILE), 0, 0, 8))
        .containsExactly(ObjectVersion.HOLE, second);
  }
}
