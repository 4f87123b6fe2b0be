package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.Durability;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class StalledSyncTest {
  private static FileDataHandle written(ObjectStore store, int inode) throws ObjectStoreException {
    FileDataHandle file = store.open(new FileId(new VolumeId(new UUID(1, 1)), inode));
    file.write(0, 0, MemorySegment.ofArray(new byte[4096]));
    return file;
  }

  @Test
  void deletionsDoNotWaitForASync() throws Exception {
    SimSegmentDisk disk = new SimSegmentDisk(1);
    CompletableFuture<Void> released = new CompletableFuture<>();
    try (ObjectStore store =
        ObjectStore.open(
            SimObjectStore.OSD,
            new SimIndexRecordStore(),
            disk,
            new ObjectStore.Sizes(1 << 20, 0, 1 << 20, 0, 0, 16))) {
      disk.duringForce(released::join);
      CompletionStage<Void> sync = written(store, 2).sync(Durability.SYNC);
      try {
        for (int inode = 3; inode < 6; inode++) {
          assertThat(written(store, inode).delete()).succeedsWithin(Duration.ofSeconds(60));
        }
        assertThat(sync).isNotDone();
      } finally {
        released.complete(null);
      }
    }
  }
}
