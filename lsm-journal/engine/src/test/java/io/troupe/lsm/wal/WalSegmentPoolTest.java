package io.troupe.lsm.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreOptions;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.disk.LocalDirectoryDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which files the segment pool leaves on disk. */
final class WalSegmentPoolTest {

  private static final int SEGMENT_BYTES = 64 << 10;

  @TempDir Path directory;

  @Test
  void deletesUnusedSegmentsOnShutdown() throws IOException {
    LocalDirectoryDisk disk = LocalDirectoryDisk.in(directory);
    try (var pool = new WalSegmentPool(disk, SEGMENT_BYTES, 1)) {
      pool.take().file().close();
      pool.take().file().close();
      pool.recycle(WalFormat.fileName(1));
      pool.prepare(); // uses the recycled file
      pool.take().file().close();
      pool.recycle(WalFormat.fileName(2));
      pool.prepare();
      disk.create("spare-99.tmp").close(); // not owned by this pool

      pool.giveBack();
    }

    assertThat(disk.list()).containsExactly("spare-99.tmp", WalFormat.fileName(3));
  }

  @Test
  void closedStoreLeavesNoUnusedSegment() throws IOException {
    byte[] key = {1};
    LocalDirectoryDisk disk = LocalDirectoryDisk.in(directory);
    for (int round = 1; round <= 3; round++) {
      try (Store store = Store.open(directory, StoreOptions.small())) {
        Index index = store.index("i");
        assertThat(store.get(index, key).isPresent()).isEqualTo(round > 1);
        long unused =
            store
                .commit(new WriteBatch().put(index, key, new byte[] {2}), Durability.SYNC)
                .toCompletableFuture()
                .join();
      }
      // Each start uses one new segment and leaves no later one. Older ones remain until flushed.
      List<Long> segments = WalReplay.segments(disk);
      assertThat(segments.getLast()).isEqualTo(round);
      assertThat(disk.list()).noneMatch(name -> name.endsWith(WalSegmentPool.TEMP_SUFFIX));
    }
  }
}
