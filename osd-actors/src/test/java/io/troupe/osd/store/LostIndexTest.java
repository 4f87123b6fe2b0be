package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreOptions;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.tool.Repair;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A store whose index was replaced or damaged reports the loss, and reclaims no old segment. */
final class LostIndexTest {
  private static final int BYTES = 64 << 10;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final OsdId OSD = new OsdId(new UUID(1, 1));
  private static final VolumeId VOLUME = new VolumeId(new UUID(7, 8));
  private static final FileId OLD = new FileId(VOLUME, 42);
  private static final FileId SMALL = new FileId(VOLUME, 43);
  private static final FileId NEW = new FileId(VOLUME, 5_000);
  private static final ReplicaLocation LOCATION =
      new ReplicaLocation(new StripingPolicy(BYTES, 1), List.of(OSD));

  @TempDir Path dir;

  private interface StoreAction {
    void run(ObjectStore store) throws Exception;
  }

  private void with(String lsm, StoreAction storeAction) throws Exception {
    try (Store index = Store.open(dir.resolve(lsm), StoreOptions.small());
        ObjectStore store =
            ObjectStore.open(
                dir.resolve("objects"), index, OSD, new ObjectStore.Sizes(1 << 20, 0, 1 << 20))) {
      storeAction.run(store);
    }
  }

  private static void write(ObjectStore store, FileId file, int bytes, int value) throws Exception {
    FileDataHandle f = store.open(file);
    byte[] data = new byte[bytes];
    Arrays.fill(data, (byte) value);
    f.write(0, 0, MemorySegment.ofArray(data));
    f.sync(Durability.SYNC).toCompletableFuture().get();
    f.committed();
    f.release();
  }

  private static byte read(ObjectStore store, FileId file) throws ObjectStoreException {
    FileDataHandle f = store.open(file);
    try {
      MemorySegment scratch = MemorySegment.ofArray(new byte[BYTES]);
      return f.content().locate(0, 0, BYTES).read(scratch).get(ValueLayout.JAVA_BYTE, 0);
    } finally {
      f.release();
    }
  }

  private static void assertLost(ObjectStore store, FileId file) {
    assertThatThrownBy(() -> read(store, file))
        .isInstanceOfSatisfying(
            ObjectStoreException.class, e -> assertThat(e.errno()).isEqualTo(Errno.EIO))
        .hasMessageContaining("may be lost");
  }

  /** Sizes of the segments. */
  private Map<String, Long> segments() throws IOException {
    Map<String, Long> found = new TreeMap<>();
    try (var files = Files.list(dir.resolve("objects"))) {
      for (Path f : files.toList()) {
        if (f.getFileName().toString().startsWith("segment-")) {
          found.put(f.getFileName().toString(), Files.size(f));
        }
      }
    }
    return found;
  }

  @Test
  void newIndexFailsOldFilesAndKeepsAllSegments() throws Exception {
    with("lsm", store -> write(store, OLD, BYTES, 1));
    var before = segments();

    with(
        "another",
        store -> {
          assertLost(store, OLD);
          FileDataHandle old = store.open(OLD);
          assertThatThrownBy(() -> old.content().extentsFrom(0))
              .isInstanceOf(ObjectStoreException.class);
          old.release();
          assertThatThrownBy(() -> write(store, OLD, 10, 2))
              .isInstanceOf(ObjectStoreException.class);
          assertThat(read(store, NEW)).isZero();
          write(store, NEW, BYTES, 3);
          assertThat(read(store, NEW)).isEqualTo((byte) 3);
        });
    with("another", store -> assertLost(store, OLD));

    assertThat(segments()).containsAllEntriesOf(before);
    with(
        "lsm",
        store -> {
          assertThat(read(store, OLD)).isEqualTo((byte) 1);
          assertLost(store, NEW);
        });
  }

  @Test
  void lostFileCanBeTruncatedAndRewritten() throws Exception {
    with("lsm", store -> write(store, OLD, BYTES, 1));

    with(
        "another",
        store -> {
          FileDataHandle f = store.open(OLD);
          f.truncate(1, 0, LOCATION).toCompletableFuture().get();
          f.committed();
          f.release();
          assertThat(read(store, OLD)).isZero();
          write(store, OLD, BYTES, 2);
        });

    with("another", store -> assertThat(read(store, OLD)).isEqualTo((byte) 2));
    with(
        "lsm",
        store -> { // this index has missed the truncate
          FileDataHandle f = store.open(OLD);
          assertThatThrownBy(() -> f.requireKnownEpoch(1)).isInstanceOf(ObjectStoreException.class);
        });
  }

  @Test
  void outdatedIndexReturnsNoStaleData() throws Exception {
    with(
        "lsm",
        store -> {
          write(store, OLD, BYTES, 1);
          write(store, SMALL, 10, 1);
        });
    try (Store index = Store.open(dir.resolve("lsm"), StoreOptions.small())) {
      long ignored = index.checkpoint(dir.resolve("backup"));
    }
    with(
        "lsm",
        store -> {
          write(store, SMALL, 10, 2);
          write(store, NEW, BYTES, 2);
        });
    var before = segments();

    with(
        "backup",
        store -> {
          assertThat(read(store, OLD)).isEqualTo((byte) 1);
          assertLost(store, SMALL);
          assertLost(store, NEW);
        });

    assertThat(segments()).containsAllEntriesOf(before);
  }

  /** A later update of the file's record must not imply that all its truncates are known. */
  @Test
  void migrationAttemptDoesNotHideALostTruncate() throws Exception {
    with("lsm", store -> write(store, OLD, BYTES, 1));
    try (Store index = Store.open(dir.resolve("lsm"), StoreOptions.small())) {
      long ignored = index.checkpoint(dir.resolve("backup"));
    }
    with(
        "lsm",
        store -> {
          FileDataHandle f = store.open(OLD);
          f.truncate(1, 0, LOCATION).toCompletableFuture().get();
          f.committed();
          f.release();
        });

    with(
        "backup",
        store -> {
          FileDataHandle f = store.open(OLD);
          assertThatThrownBy(() -> f.requireKnownEpoch(1)).isInstanceOf(ObjectStoreException.class);
          for (MigrationState next :
              List.of(
                  new MigrationState.Outgoing(1, OSD, List.of()), new MigrationState.Local(1))) {
            f.commitMigrationState(next).toCompletableFuture().get();
            f.committed();
          }
          f.release();

          FileDataHandle again = store.open(OLD);
          assertThatThrownBy(() -> again.requireKnownEpoch(1))
              .isInstanceOf(ObjectStoreException.class);
          again.release();
        });
  }

  @Test
  void refusesSegmentsWithoutSuperblockAndIndex() throws Exception {
    with("lsm", store -> write(store, OLD, BYTES, 1));
    Files.delete(
        dir.resolve("objects")
            .resolve(ObjectStoreSuperblock.NOTE)); // as an earlier version left them
    var before = segments();

    assertThatThrownBy(() -> with("another", store -> {}))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("put the index back");

    assertThat(segments()).isEqualTo(before);
    with("lsm", store -> assertThat(read(store, OLD)).isEqualTo((byte) 1));
  }

  /** Writes wait for a pending truncate, so refusing it would make the file unusable. */
  @Test
  void truncateWithinLostDataSucceeds() throws Exception {
    with("lsm", store -> write(store, OLD, BYTES, 1));

    with(
        "another",
        store -> {
          FileDataHandle f = store.open(OLD);
          f.truncate(1, BYTES / 2 + 100, LOCATION).toCompletableFuture().get();
          f.committed();
          f.write(0, 4096, MemorySegment.ofArray(new byte[4096]));
          f.sync(Durability.SYNC).toCompletableFuture().get();
          f.committed();
          f.release();
        });

    with(
        "another",
        store -> {
          FileDataHandle f = store.open(OLD);
          MemorySegment scratch = MemorySegment.ofArray(new byte[BYTES]);
          for (int at : List.of(0, 8192, BYTES / 2)) {
            assertThatThrownBy(() -> f.content().locate(0, at, 100).read(scratch))
                .isInstanceOf(ObjectStoreException.class)
                .hasMessageContaining("was lost");
          }
          for (int at : List.of(4096, BYTES / 2 + 4096)) {
            assertThat(f.content().locate(0, at, 100).read(scratch).toArray(ValueLayout.JAVA_BYTE))
                .containsOnly(0);
          }
          f.release();
        });
  }

  /** An older release wrote no superblock, so the inodes in use are not recorded. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void dataDiscardedByARepairReadsAsEio(boolean hasSuperblock) throws Exception {
    with("lsm", store -> write(store, OLD, BYTES, 1));
    try (Store index = Store.open(dir.resolve("lsm"), StoreOptions.small())) {
      long ignored = index.checkpoint(dir.resolve("copy")); // flushes the records to a table
    }
    List<Path> tables = tables();
    with("lsm", store -> write(store, SMALL, BYTES, 2));
    for (Path table : tables) {
      Files.delete(table);
    }
    if (!hasSuperblock) {
      Files.delete(dir.resolve("objects").resolve(ObjectStoreSuperblock.NOTE));
    }
    var ignored = Repair.run(dir.resolve("lsm"), false, Map.of());

    for (int start = 0; start < 2; start++) {
      with(
          "lsm",
          store -> {
            assertLost(store, OLD);
            assertThat(read(store, SMALL)).isEqualTo((byte) 2);
            assertThat(read(store, NEW)).isZero();
          });
    }
  }

  @Test
  void aSegmentIndexThatHasLostRecordsIsNotTrusted() throws Exception {
    with("lsm", store -> write(store, OLD, BYTES, 1));
    List<Path> lost;
    try (Store index = Store.open(dir.resolve("lsm"), StoreOptions.small())) {
      SegmentIndex segments = new SegmentIndex(ObjectIndexRecordStore.of(index));
      long ignored = index.checkpoint(dir.resolve("first"));
      List<Path> kept = tables();
      WriteBatch stamps = new WriteBatch();
      segments.putStamps(stamps, Set.of(1), 1);
      index.commitAndWait(stamps, Durability.SYNC);
      ignored = index.checkpoint(dir.resolve("second"));
      lost = tables().stream().filter(table -> !kept.contains(table)).toList();
      index.commitAndWait(segments.putState(new WriteBatch(), Optional.empty()), Durability.SYNC);
    }
    for (Path table : lost) {
      Files.delete(table);
    }
    var ignored = Repair.run(dir.resolve("lsm"), false, Map.of());

    with(
        "lsm",
        store -> {
          assertThat(store.copy().index().segments().isComplete()).isFalse();
          assertThat(read(store, OLD)).isEqualTo((byte) 1);
        });
    try (Store index = Store.open(dir.resolve("lsm"), StoreOptions.small())) {
      SegmentIndex segments = new SegmentIndex(ObjectIndexRecordStore.of(index));
      index.commitAndWait(segments.putState(new WriteBatch(), Optional.empty()), Durability.SYNC);
      assertThat(segments.isComplete()).as("after the end of an earlier conversion").isFalse();

      index.commitAndWait(segments.beginConversion(), Durability.SYNC);
      index.commitAndWait(segments.putState(new WriteBatch(), Optional.empty()), Durability.SYNC);
      assertThat(segments.isComplete()).isTrue();
    }
  }

  private List<Path> tables() throws IOException {
    try (var files = Files.list(dir.resolve("lsm"))) {
      return files.filter(f -> f.toString().endsWith(".sst")).toList();
    }
  }

  /** The process ended before it had scanned the index for inodes. */
  @Test
  void interruptedFirstStartIsCompletedByTheNext() throws Exception {
    with("lsm", store -> write(store, OLD, BYTES, 1));
    Path superblock = dir.resolve("objects").resolve(ObjectStoreSuperblock.NOTE);
    Files.delete(superblock);

    with(
        "lsm",
        store ->
            TestConditionPoller.holds(
                "files are counted", TIMEOUT, () -> Files.exists(superblock)));

    with("another", store -> assertLost(store, OLD));
  }
}
