package io.troupe.lsm;

import static io.troupe.lsm.StoreTest.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.lsm.entry.LsmEntryType;
import io.troupe.lsm.table.SstableFormat;
import io.troupe.lsm.table.SstableWriter;
import io.troupe.lsm.tool.Loss;
import io.troupe.lsm.tool.RepairReport;
import io.troupe.lsm.tool.SimDiskRepairDriver;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.ManifestLog;
import io.troupe.lsm.version.SstableMetadata;
import io.troupe.lsm.version.VersionEdit;
import io.troupe.testkit.TestSizeSelector;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Truncates a table at every byte and checks that repair reports each missing key as lost. */
class TruncatedTableRepairTest {

  private static final int KEYS = TestSizeSelector.of(20, 40);
  private static final int BLOCK_BYTES = 100;
  private static final long NUMBER = 1;

  @Test
  void everyKeyIsRecoveredOrReportedLost() throws IOException {
    assertThat(averageKeysRecovered(true)).isGreaterThan(KEYS / 4);
  }

  /** Without its footer a table does not say which index it belongs to. */
  @Test
  void allKeysAreReportedLostWithoutManifest() throws IOException {
    assertThat(averageKeysRecovered(false)).isZero();
  }

  private static int averageKeysRecovered(boolean manifest) throws IOException {
    SimLsmDisk whole = store(manifest);
    int size = whole.bytes(SstableFormat.fileName(NUMBER)).length;
    SimLsmDisk source = whole.afterPowerLoss();
    int kept = 0;
    for (int cut = 0; cut < size; cut++) {
      SimLsmDisk disk = source.afterPowerLoss();
      try (DiskFile file = disk.open(SstableFormat.fileName(NUMBER))) {
        file.truncate(cut);
        file.force();
      }
      RepairReport report = SimDiskRepairDriver.run(disk, false, Map.of(0, "a"));

      try (LsmEngine engine =
          SingleThreadedEngineDriver.open(disk, SingleThreadedEngineDriver.TINY)) {
        for (int i = 0; i < KEYS; i++) {
          Optional<byte[]> value = engine.get(engine.index("a"), key(i), -1);
          if (value.isPresent()) {
            kept++;
            assertThat(value).hasValue(key(i));
          } else {
            assertThat(isReportedLost(report.losses(), key(i)))
                .as("cut at %s of %s, key %s, losses %s", cut, size, i, report.losses())
                .isTrue();
          }
        }
      }
    }
    return kept / size;
  }

  private static boolean isReportedLost(List<Loss> losses, byte[] key) {
    return losses.stream()
        .anyMatch(
            loss ->
                loss.from().map(from -> Arrays.compareUnsigned(from, key) <= 0).orElse(true)
                    && loss.through().map(to -> Arrays.compareUnsigned(key, to) <= 0).orElse(true));
  }

  private static SimLsmDisk store(boolean withManifest) throws IOException {
    var disk = new SimLsmDisk(1, 1L << 30);
    SstableMetadata table;
    try (var writer = new SstableWriter(disk, NUMBER, 0, BLOCK_BYTES, Compression.NONE)) {
      for (int i = 0; i < KEYS; i++) {
        byte[] key = key(i);
        writer.add(
            key, key.length, 1 + i, LsmEntryType.PUT, MemorySegment.ofArray(key), 0, key.length);
      }
      table = writer.finish();
    }
    disk.sync();
    if (withManifest) {
      var edit =
          new VersionEdit(
              List.of(new Index("a", 0)),
              List.of(new VersionEdit.Added(0, table)),
              List.of(),
              KEYS,
              1,
              NUMBER + 2);
      ManifestLog.create(disk, LsmTreeVersion.empty().apply(edit), NUMBER + 1).close();
    }
    return disk;
  }

  private static byte[] key(int number) {
    return bytes(String.format("key-%04d", number));
  }
}
