package io.troupe.osd.store;

import static io.troupe.osd.store.FileDataHandleSteps.done;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.Durability;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests index repairs that discard records which were committed together. */
final class RepairLossAnalyzerTest {
  private static final int OBJECT = 4096;
  private static final FileId FILE = new FileId(new VolumeId(new UUID(7, 8)), 42);
  private static final ReplicaLocation LOCATION =
      new ReplicaLocation(new StripingPolicy(OBJECT, 1), List.of(SimObjectStore.OSD));

  /** The truncated but unpurged objects reappear, and must not be read as valid. */
  @Test
  void detectsATruncateLostWithADamagedLog() throws IOException, ObjectStoreException {
    SimObjectStore store = new SimObjectStore();
    FileDataHandle f = store.open(FILE);
    for (int object = 0; object < 1000; object++) {
      f.write(object, 0, MemorySegment.ofArray(new byte[OBJECT]).fill((byte) 1));
    }
    done(f, f.sync(Durability.SYNC));
    int truncate = store.commits();
    done(f, f.truncate(1, 0, LOCATION));
    assertThat(f.needsPurge()).isTrue();

    store.startWithout(truncate);

    FileDataHandle found = store.open(FILE);
    assertThatThrownBy(() -> found.requireKnownEpoch(1)).hasMessageContaining("was truncated");
  }

  /** The target would regard possibly truncated data as valid. */
  @Test
  void fileThatMayMissTruncatesIsNotMigrated() throws IOException, ObjectStoreException {
    SimObjectStore store = new SimObjectStore();
    FileDataHandle f = store.open(FILE);
    f.write(0, 0, MemorySegment.ofArray(new byte[OBJECT]).fill((byte) 1));
    done(f, f.truncate(1, OBJECT, LOCATION));
    assertThat(f.content().list(0).objects()).containsExactly(0L);

    store.startWithoutBothFileRecords();

    FileDataHandle found = store.open(FILE);
    assertThatThrownBy(() -> found.requireKnownEpoch(1)).hasMessageContaining("was truncated");
    assertThatThrownBy(() -> found.content().list(0)).hasMessageContaining("may be lost");
  }
}
