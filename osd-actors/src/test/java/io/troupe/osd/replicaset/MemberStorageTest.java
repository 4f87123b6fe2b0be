package io.troupe.osd.replicaset;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.id.NodeId;
import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreOptions;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import io.troupe.lsm.group.ReplicationGroupId;
import io.troupe.lsm.table.SstableFormat;
import io.troupe.osd.store.ReferencedBlockIndex;
import io.troupe.osd.store.SegmentFileHandle;
import io.troupe.osd.store.SimSegmentDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How a member finds and reports faults of its own storage. */
final class MemberStorageTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();
  private static final long HOUR = Duration.ofHours(1).toNanos();
  private static final byte[] KEY = {1};

  @TempDir Path dir;

  @Test
  void onlyLastingDiskErrorsAreAFault() {
    ReplicaDiskHealthMonitor health = new ReplicaDiskHealthMonitor();
    health.failed(new IOException("once"));
    for (int s = 0; s < 300; s++) {
      assertThat(health.fault(s * SECOND)).isEmpty();
    }

    for (int s = 0; s < 300; s++) {
      health.failed(new IOException("read-only file system"));
      assertThat(health.fault((300 + s) * SECOND).isPresent()).isEqualTo(s >= 120);
    }
  }

  @Test
  void aFailedSyncVoidsTheUnsyncedWritesOfAllOpenFiles() throws IOException {
    SimSegmentDisk disk = new SimSegmentDisk(1);
    LocalReplicaDisk copy = new LocalReplicaDisk(disk, 0);
    SegmentFileHandle file = copy.create(1);
    file.write(0, ByteBuffer.allocate(4096));
    disk.inject(SimSegmentDisk.Fault.IO_ERROR, 0);
    assertThatThrownBy(copy.open(1)::force).isInstanceOf(IOException.class);

    file.write(4096, ByteBuffer.allocate(4096));
    file.force();

    long first = ReplicatedSegmentFile.location(1, 0);
    assertThat(copy.isDurable(first, first + 1)).isFalse();
    assertThat(copy.isDurable(first + 1, first + 2)).isTrue();
  }

  @Test
  void reportsOfBothReleasesAreUnderstoodByBoth() {
    ReplicaWatermark state = new ReplicaWatermark(1, 2, 3, 4, true);
    ReplicaStatusReport report =
        new ReplicaStatusReport(
            state,
            true,
            new ReplicaStatusReport.Progress(5, 6, Set.of(new NodeId(new UUID(7, 8))), 9),
            ReplicaDiskHealthMonitor.State.SLOW,
            true);
    ByteBuffer block = ByteBuffer.allocate(4096);

    assertThat(ReplicaStatusReport.decode(block)).isEmpty();
    assertThat(ReplicaStatusReport.decode(state.encode(block.clear()).clear()))
        .contains(ReplicaStatusReport.ofOldRelease(state));
    report.encode(block.clear());
    assertThat(ReplicaStatusReport.decode(block.clear())).contains(report);
    assertThat(ReplicaWatermark.decode(block.clear())).contains(state);
  }

  @Test
  void recordsOfAGroupWithoutAStateCannotBeRead() throws IOException {
    try (Store store = Store.open(dir, StoreOptions.small())) {
      ReferencedBlockIndex index =
          new ReferencedBlockIndex(
              new ReadOnlyReplicaIndex(
                  1, ReplicationGroupBackingStore.of(store), new ReplicationGroupId(1)));

      assertThatThrownBy(() -> index.scan(KEY, 1)).hasMessageContaining("being replaced");
    }
  }

  @Test
  void aScrubFindsAFlippedBitInACachedTable() throws IOException {
    try (Store store = Store.open(dir.resolve("lsm"), StoreOptions.small())) {
      Path table = writeTable(store, store.index(ReplicatedRecordStore.name(1, "osd.inline")));
      ObjectIndexSstableScrubber scrub =
          new ObjectIndexSstableScrubber(store, 1, Duration.ofSeconds(10), 0);
      scrub.step(10 * SECOND);
      scrub.step(15 * SECOND);

      flipBit(table);

      scrub.step(19 * SECOND);
      assertThatThrownBy(() -> scrub.step(20 * SECOND)).isInstanceOf(CorruptionException.class);
    }
  }

  @Test
  void aScrubRetriesATableAfterATransientError() throws IOException {
    try (Store store = Store.open(dir.resolve("lsm"), StoreOptions.small())) {
      Path table = writeTable(store, index(store, 0));
      flipBit(table);
      ObjectIndexSstableScrubber scrub =
          new ObjectIndexSstableScrubber(store, 1, Duration.ofDays(7), 0);

      Path moved = Files.move(table, dir.resolve("moved"));
      assertThatThrownBy(() -> scrub.step(HOUR)).isInstanceOf(NoSuchFileException.class);
      Files.move(moved, table);

      assertThat(errorsOfFirstRound(scrub)).singleElement().isInstanceOf(CorruptionException.class);
    }
  }

  @Test
  void aScrubContinuesPastATableThatStaysUnreadable() throws IOException {
    try (Store store = Store.open(dir.resolve("lsm"), StoreOptions.small())) {
      flipBit(writeTable(store, index(store, 0)));
      Files.delete(writeTable(store, index(store, 1)));
      ObjectIndexSstableScrubber scrub =
          new ObjectIndexSstableScrubber(store, 1, Duration.ofDays(7), 0);

      assertThat(errorsOfFirstRound(scrub))
          .hasSize(6)
          .last()
          .isInstanceOf(CorruptionException.class);
      assertThatThrownBy(() -> scrub.step(HOUR + Duration.ofDays(7).toNanos()))
          .isInstanceOf(NoSuchFileException.class);
    }
  }

  private static List<IOException> errorsOfFirstRound(ObjectIndexSstableScrubber scrub) {
    List<IOException> errors = new ArrayList<>();
    for (long now = HOUR; now < 2 * HOUR; now += SECOND) {
      try {
        scrub.step(now);
      } catch (IOException e) {
        errors.add(e);
      }
    }
    return errors;
  }

  private static Index index(Store store, int position) {
    return store.index(ReplicatedRecordStore.ranges(1).ranges().get(position).index());
  }

  /** Writes the only table of an index, and reads it into the cache. */
  private Path writeTable(Store store, Index index) throws IOException {
    byte[] value = new byte[16_000];
    new Random(1).nextBytes(value);
    store.commitAndWait(new WriteBatch().put(index, KEY, value), Durability.SYNC);
    store.checkpoint(Files.createTempDirectory(dir, "flushed"));
    assertThat(store.get(index, KEY)).isPresent();
    long number = store.verifyTable(List.of(index), Long.MAX_VALUE).orElseThrow();
    return dir.resolve("lsm").resolve(SstableFormat.fileName(number));
  }

  private static void flipBit(Path table) throws IOException {
    byte[] bytes = Files.readAllBytes(table);
    bytes[1000] ^= 1;
    Files.write(table, bytes);
  }
}
