package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.Durability;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when the blocks replaced by random overwrites are reclaimed. */
final class ScatteredBlocksTest {
  private static final int BLOCK = BlockMap.BLOCK_BYTES;
  private static final int BLOCKS = 40;

  private static void sync(FileDataHandle file) {
    assertThat(file.sync(Durability.SYNC).toCompletableFuture()).isCompleted();
    file.committed();
  }

  @ParameterizedTest
  @CsvSource({"8, 20", "1, 0"})
  void reclaimIsDeferredOnlyWithAmpleSpace(long freeGib, int waiting)
      throws IOException, ObjectStoreException {
    SimObjectStore store = new SimObjectStore();
    store.setFreeBytes(freeGib << 30);
    var unused = store.filesWithPendingWork();
    FileDataHandle file = store.open(new FileId(new VolumeId(new UUID(7, 8)), 42));
    MemorySegment data = MemorySegment.ofArray(new byte[BLOCKS * BLOCK]).fill((byte) 1);
    file.write(0, 0, data);
    sync(file);

    for (int block = 0; block < BLOCKS; block += 2) {
      file.write(0, block * BLOCK, data.asSlice(0, BLOCK));
    }
    sync(file);

    assertThat(store.allocatedBlocks()).isEqualTo(BLOCKS + waiting);
    unused = store.filesWithPendingWork();
    assertThat(store.allocatedBlocks()).isEqualTo(BLOCKS);
  }
}
