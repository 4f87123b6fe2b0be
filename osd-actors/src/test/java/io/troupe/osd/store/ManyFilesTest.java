package io.troupe.osd.store;

import static io.troupe.osd.store.FileDataHandleSteps.done;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.Durability;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.BitSet;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An OSD's bookkeeping stays bounded, however many files there are. */
final class ManyFilesTest {
  private static final int FILES = 20_000;
  private static final VolumeId VOLUME = new VolumeId(new UUID(7, 8));
  private static final MemorySegment BYTES = MemorySegment.ofArray(new byte[] {1, 2, 3});

  private final SimObjectStore store = new SimObjectStore(1000);

  ManyFilesTest() throws IOException {}

  private static FileId file(long inode) {
    return new FileId(VOLUME, inode);
  }

  private void write(long inode) throws ObjectStoreException {
    FileDataHandle f = store.open(file(inode));
    f.write(0, 0, BYTES);
    done(f, f.sync(Durability.SYNC));
    f.release();
  }

  private void delete(long inode) throws ObjectStoreException {
    FileDataHandle f = store.open(file(inode));
    done(f, f.delete());
    f.release();
  }

  private boolean isDeleted(long inode) throws ObjectStoreException {
    FileDataHandle f = store.open(file(inode));
    f.release();
    return f.isDeleted();
  }

  @Test
  void tombstonesAreCompactedToOneBit() throws ObjectStoreException {
    for (int i = 0; i < FILES; i++) {
      if (i % 3 == 0) {
        delete(i);
      }
    }
    FileDataHandle open = store.open(file(0));

    assertThat(store.filesWithPendingWork()).isEmpty(); // a sweep

    assertThat(store.records().size("osd.file")).isEqualTo(1);
    assertThat(store.records().size("osd.deleted")).isEqualTo(FILES / 4096 + 1);
    open.release();
    for (int i = 0; i < FILES; i += 50) {
      assertThat(isDeleted(i)).as("file %s", i).isEqualTo(i % 3 == 0);
    }
  }

  @Test
  void countsFilesWithData() throws ObjectStoreException {
    assertThat(store.countFiles(true)).contains(0L);
    for (int i = -600; i < 600; i++) {
      write(i);
    }
    FileDataHandle large = store.open(file(7));
    large.write(1, 0, BYTES);
    large.write(1L << 40, 0, BYTES);
    done(large, large.sync(Durability.SYNC));
    delete(8);

    assertThat(store.countFiles(true)).contains(1199L);
    assertThat(store.countFiles(false)).isEmpty();
    large.release();
  }

  /** Inode numbers of the upper half of partitions are negative. */
  @Test
  void tombstonesSupportNegativeInodes() throws ObjectStoreException {
    long first = 40_000L << PartitionId.INODE_BITS;
    for (long i = first; i < first + 10_000; i += 64) {
      delete(i);
    }

    assertThat(store.filesWithPendingWork()).isEmpty(); // a sweep

    for (long i = first; i < first + 10_000; i += 64) {
      assertThat(isDeleted(i)).as("file %s", i - first).isTrue();
      assertThat(isDeleted(i + 1)).as("file %s", i + 1 - first).isFalse();
    }
    assertThat(isDeleted(first - 64)).isFalse();
    assertThat(isDeleted(first + 10_048)).isFalse();
  }

  /** Otherwise its objects would never be freed. */
  @Test
  void aDeletedFileIsFoundWithoutItsRecord() throws ObjectStoreException, IOException {
    FileDataHandle f = store.open(file(7));
    for (int object = 0; object < 300; object++) { // more than one step purges
      f.write(object, 0, BYTES);
    }
    done(f, f.sync(Durability.SYNC));
    done(f, f.delete());
    assertThat(f.needsPurge()).isTrue();

    store.startWithoutFiles();

    assertThat(store.filesWithPendingWork()).containsExactly(file(7));
  }

  /** Leaves a recorded sweep, a later tombstone, and an unfinished purge of file 7. */
  private void sweepAndDeleteMore() throws ObjectStoreException {
    for (int i = 1000; i < 3000; i++) {
      delete(i);
    }
    assertThat(store.filesWithPendingWork()).isEmpty();
    delete(8);
    FileDataHandle f = store.open(file(7));
    for (int object = 0; object < 300; object++) {
      f.write(object, 0, BYTES);
    }
    done(f, f.sync(Durability.SYNC));
    done(f, f.delete());
  }

  @Test
  void aStartFindsPendingWorkAndKeepsTheScheduleOfSweeps() throws Exception {
    sweepAndDeleteMore();
    store.advanceTime(Duration.ofHours(23));

    store.kill();

    assertThat(store.filesWithPendingWork()).containsExactly(file(7));
    assertThat(store.records().size("osd.file")).as("records before the sweep").isEqualTo(2);

    store.advanceTime(Duration.ofHours(1));

    assertThat(store.filesWithPendingWork()).containsExactly(file(7));
    assertThat(store.records().size("osd.file")).as("records after the sweep").isEqualTo(1);
  }

  @Test
  void aResetScheduleFindsPendingWorkWithoutTheSecondCopies() throws Exception {
    sweepAndDeleteMore();

    FileTombstoneSweeper.resetSchedule(store.current().disk());
    store.startWithout("osd.cut", 0, store.commits());

    assertThat(store.filesWithPendingWork()).containsExactly(file(7));
  }

  @Test
  void tombstonesExpireAfterTheRetention() throws ObjectStoreException {
    delete(7);
    assertThat(store.filesWithPendingWork()).isEmpty();
    store.advanceTime(ObjectStore.TOMBSTONE_RETENTION.minusHours(1));
    assertThat(store.filesWithPendingWork()).isEmpty();
    assertThat(isDeleted(7)).isTrue();

    store.advanceTime(Duration.ofHours(25));

    assertThat(store.filesWithPendingWork()).isEmpty();
    assertThat(isDeleted(7)).isFalse();
    assertThat(store.records().size("osd.deleted")).isZero();
  }

  @Test
  void aSweepBeginsWhenManyWereDeletedSinceTheLast() throws ObjectStoreException {
    assertThat(store.filesWithPendingWork()).isEmpty();
    for (int i = 0; i < 10_000; i++) {
      delete(i);
    }

    assertThat(store.filesWithPendingWork()).isEmpty();

    assertThat(store.records().size("osd.file")).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 100, 4000})
  void tombstoneEncodingRoundTrips(int count) {
    BitSet inodes = new BitSet();
    for (int i = 0; i < count; i++) {
      inodes.set(i * 4096 / count);
    }
    DeletedFileBitmap files = new DeletedFileBitmap(12345, inodes);

    assertThat(files.encode().length).isLessThanOrEqualTo(9 + 512);
    assertThat(DeletedFileBitmap.decode(files.encode())).isEqualTo(files);
  }

  /** After a crash that loses the index, old files fail and new ones work. */
  @Test
  void acceptsFilesCreatedAfterAnIndexLoss() throws ObjectStoreException, IOException {
    for (int i = 1; i <= FILES; i++) {
      write(i);
    }
    assertThat(store.filesWithPendingWork()).isEmpty(); // triggers the periodic housekeeping

    store.startWith(0);

    assertThatThrownBy(() -> write(FILES)).hasMessageContaining("may be lost");
    write(FILES + ObjectStoreIdentityVerifier.IDLE_INODES_AHEAD + 1);
  }

  /** The syncs of a reservation take longer than the rest of a create. */
  @Test
  void occasionalCreateNeedsNoInodeReservation() throws ObjectStoreException {
    for (int i = 1; i <= 5; i++) {
      write(i);
      assertThat(store.filesWithPendingWork()).isEmpty(); // triggers the periodic housekeeping
      int before = store.commits();

      store.open(file(i + 1)).release();

      assertThat(store.commits()).isEqualTo(before);
    }
  }
}
