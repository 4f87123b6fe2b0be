package io.troupe.lsm;

import static io.troupe.lsm.StoreTest.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.lsm.tool.Loss;
import io.troupe.lsm.tool.RepairReport;
import io.troupe.lsm.tool.SimDiskRepairDriver;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Checks that a truncated log, as left by an interrupted copy, is never accepted as complete. */
class LogEndTest {

  private static final int BATCHES = 1_000;
  private static final StoreOptions OPTIONS =
      new StoreOptions(64 << 10, 1 << 20, 1 << 20, 8 << 10, 3, 1 << 20, 0);

  /** Changes the newest segment of the log. */
  private interface Damage {
    void to(SimLsmDisk disk, String segment) throws IOException;
  }

  @Test
  void closedStoreDetectsTruncatedLog() throws IOException {
    for (Durability durability : Durability.values()) {
      assertDetected(durability, SimLsmDisk::delete);
      assertDetected(durability, (disk, segment) -> truncate(disk, segment, 4096));
      assertDetected(durability, (disk, segment) -> truncate(disk, segment, 5000));
    }
  }

  private static void assertDetected(Durability durability, Damage damage) throws IOException {
    var disk = new SimLsmDisk(1, 1L << 30);
    try (LsmEngine engine = SingleThreadedEngineDriver.open(disk, OPTIONS)) {
      write(engine, durability);
    }
    damage.to(disk, newest(disk));
    disk.sync();

    assertThatThrownBy(() -> SingleThreadedEngineDriver.open(disk, OPTIONS))
        .isInstanceOf(CorruptionException.class)
        .hasMessageContaining("wal-");

    RepairReport report = SimDiskRepairDriver.run(disk, false, Map.of());
    assertThat(report.losses()).extracting(Loss::lastSequence).contains((long) BATCHES);
    assertThat(SimDiskRepairDriver.findCorruption(disk)).isEmpty();
    try (LsmEngine engine = SingleThreadedEngineDriver.open(disk, OPTIONS)) {
      Index index = engine.index("a");
      long lost = report.losses().getFirst().firstSequence();
      assertThat(lost).isBetween(2L, (long) BATCHES);
      for (int i = 1; i <= BATCHES; i++) {
        Optional<byte[]> value = engine.get(index, bytes("key " + i), -1);
        assertThat(value.isPresent()).as("batch %s of %s", i, lost).isEqualTo(i < lost);
      }
      assertThat(engine.lastSequence()).as("no number is given twice").isEqualTo(BATCHES);
    }
  }

  @Test
  void restoredStoreDetectsTruncatedLog() throws IOException {
    var disk = new SimLsmDisk(1, 1L << 30);
    try (LsmEngine engine = SingleThreadedEngineDriver.open(disk, OPTIONS)) {
      write(engine, Durability.SYNC);
    }
    SimLsmDisk restored = disk.directory();
    assertThat(CheckpointRestorer.run(disk, restored, OPTIONS)).isEqualTo(BATCHES);
    assertThat(SimDiskRepairDriver.findCorruption(restored)).isEmpty();
    restored.delete(newest(restored));

    assertThatThrownBy(() -> SingleThreadedEngineDriver.open(restored, OPTIONS))
        .isInstanceOf(CorruptionException.class);
  }

  /** Detected even without a clean close, because preallocated segments record their length. */
  @Test
  void truncatedPreallocatedSegmentIsCorruption() throws IOException {
    var disk = new SimLsmDisk(1, 1L << 30);
    LsmEngine crashed = SingleThreadedEngineDriver.open(disk, OPTIONS);
    write(crashed, Durability.SYNC);
    SimLsmDisk after = disk.afterPowerLoss();
    truncate(after, newest(after), 5000);

    assertThatThrownBy(() -> SingleThreadedEngineDriver.open(after, OPTIONS))
        .isInstanceOf(CorruptionException.class)
        .hasMessageContaining("the log segment is truncated");
  }

  private static void write(LsmEngine engine, Durability durability) throws IOException {
    for (int i = 1; i <= BATCHES; i++) {
      var batch = new WriteBatch().put(engine.index("a"), bytes("key " + i), new byte[100]);
      SingleThreadedEngineDriver.write(engine, List.of(batch), durability);
      if (i % 100 == 0) {
        engine.prepare();
      }
    }
  }

  private static void truncate(SimLsmDisk disk, String name, long size) throws IOException {
    try (DiskFile file = disk.open(name)) {
      file.truncate(size);
      file.force();
    }
  }

  private static String newest(SimLsmDisk disk) throws IOException {
    return disk.list().stream().filter(name -> name.endsWith(".log")).toList().getLast();
  }
}
