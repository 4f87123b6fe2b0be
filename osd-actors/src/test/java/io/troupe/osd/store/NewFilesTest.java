package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.carry.CarryingThread;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreOptions;
import io.troupe.lsm.WriteBatch;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class NewFilesTest {
  private static final int FILES = 1_000;
  private static final VolumeId VOLUME = new VolumeId(new UUID(7, 8));

  private static final byte[] KEY = {1};

  @TempDir Path dir;

  /** If a mount and its OSD share a process, the log runs its writes on the caller's thread. */
  @Test
  void areOpenedByAThreadThatTheLogLeavesItsWorkTo() throws Exception {
    try (Store index = Store.open(dir.resolve("lsm"), StoreOptions.small());
        ObjectStore store =
            ObjectStore.open(
                dir.resolve("objects"),
                index,
                new OsdId(new UUID(1, 1)),
                new ObjectStore.Sizes(1 << 20, 0, 1 << 20))) {
      index.setVolunteers(CarryingThread::takeLast);
      Runnable open =
          () -> {
            for (int i = 1; i <= FILES; i++) {
              try {
                store.open(new FileId(VOLUME, i)).leave();
              } catch (StoreFailure e) {
                throw new AssertionError(e);
              }
            }
          };
      CarryingThread[] thread = new CarryingThread[1];
      thread[0] = new CarryingThread(() -> thread[0].carry(open), "carrying");
      thread[0].setDaemon(true);

      thread[0].start();

      boolean waited = !thread[0].join(Duration.ofSeconds(20));
      while (!thread[0].join(Duration.ofMillis(1))) { // so that the stores can be closed
        index.commitAndWait(new WriteBatch().put(index.index("other"), KEY, KEY), Durability.SYNC);
      }
      assertThat(waited).as("for somebody else's commit").isFalse();
    }
  }
}
