package io.troupe.lsm;

import static io.troupe.lsm.StoreTest.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.lsm.entry.CounterValueCodec;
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
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests repair without a manifest. Superseded and unfinished tables must be ignored, and an entry
 * that is in two tables must count once.
 */
class ManifestRebuildTest {

  private static final Map<Integer, String> NAMES = Map.of(0, "a");

  /** A table entry in the test's only index. */
  private record Put(String key, long sequence, byte kind, byte[] value) {
    static Put of(String key, long sequence, String value) {
      return new Put(key, sequence, LsmEntryType.PUT, bytes(value));
    }

    static Put sum(String key, long sequence, long change) {
      return new Put(key, sequence, LsmEntryType.MERGE, CounterValueCodec.value(change));
    }
  }

  private final SimLsmDisk disk = new SimLsmDisk(1, 1L << 30);
  private final List<SimLsmDisk> quarantines = new ArrayList<>();

  @Test
  void quarantinesTablesOfInterruptedRepair() throws IOException {
    table(3, Put.of("j", 1, "one"), Put.of("k", 2, "two"));
    table(7, Put.of("k", 9, "never finished"));
    disk.create("repair-0000000000000007.tmp").close();
    disk.sync();

    RepairReport report = repair();

    assertThat(report.steps()).anyMatch(step -> step.startsWith("quarantine 0000000000000007.sst"));
    assertThat(quarantines.getFirst().list()).contains(SstableFormat.fileName(7));
    assertThat(read("j")).isEqualTo("one");
    assertThat(read("k")).isEqualTo("two");
  }

  /** The table stems from an interrupted repair that had not yet written the earlier batches. */
  @Test
  void unfinishedTableDoesNotSuppressLogReplay() throws IOException {
    try (LsmEngine engine =
        SingleThreadedEngineDriver.open(disk, SingleThreadedEngineDriver.TINY)) {
      for (String key : List.of("y", "x", "k")) {
        WriteBatch batch = new WriteBatch().put(engine.index("a"), bytes(key), bytes("of " + key));
        SingleThreadedEngineDriver.write(engine, List.of(batch), Durability.SYNC);
      }
    }
    for (long manifest : ManifestLog.numbers(disk)) {
      disk.delete(ManifestLog.fileName(manifest));
    }
    disk.delete("CURRENT");
    table(7, Put.of("k", 3, "of k"));
    disk.create("repair-0000000000000007.tmp").close();
    disk.sync();

    repair();

    for (String key : List.of("k", "x", "y")) {
      assertThat(read(key)).isEqualTo("of " + key);
    }
  }

  @Test
  void quarantinesTablesRemovedByAnEdit() throws IOException {
    SstableMetadata old = table(1, Put.of("b", 1, "deleted since"));
    SstableMetadata merged = table(2, Put.of("c", 2, "kept"));
    var first =
        new VersionEdit(List.of(new Index("a", 0)), List.of(at(0, old)), List.of(), 1, 1, 3);
    var second =
        new VersionEdit(
            List.of(), List.of(at(1, merged)), List.of(new VersionEdit.Removed(0, 0, 1)), 2, 1, 4);
    try (ManifestLog manifest = ManifestLog.create(disk, LsmTreeVersion.empty().apply(first), 3)) {
      manifest.append(second);
    }
    disk.corrupt(ManifestLog.fileName(3), 40);

    RepairReport report = repair();

    assertThat(report.steps()).anyMatch(step -> step.startsWith("quarantine 0000000000000001.sst"));
    assertThat(quarantines.getFirst().list()).contains(SstableFormat.fileName(1));
    assertThat(read("b")).isEqualTo("nothing");
    assertThat(read("c")).isEqualTo("kept");
  }

  /** Table 1 was compacted into table 2, which holds the sum of its deltas. */
  @Test
  void ignoresCompactedInputTable() throws IOException {
    for (String smallest : List.of("a", "d")) {
      SimLsmDisk each = new SimLsmDisk(1, 1L << 30);
      table(each, 1, Put.sum("c", 2, 3), Put.sum("c", 1, 5), Put.of("e", 3, "x"));
      List<Put> output = new ArrayList<>(List.of(Put.sum("c", 2, 8), Put.of("e", 3, "x")));
      output.add(smallest.equals("a") ? 0 : 1, Put.of(smallest, 4, "y"));
      table(each, 2, output.toArray(Put[]::new));

      RepairReport report = SimDiskRepairDriver.run(each, new ArrayList<>(), NAMES);

      assertThat(report.losses()).isEmpty();
      assertThat(sum(each, "c")).as("with key %s", smallest).isEqualTo(8);
    }
  }

  /** Neither table contains the other, so repair keeps both and reports the uncertainty. */
  @Test
  void deduplicatesSharedEntries() throws IOException {
    table(1, Put.sum("c", 1, 5), Put.of("m", 3, "one"));
    table(2, Put.sum("c", 1, 5), Put.of("z", 4, "two"));

    RepairReport report = repair();

    assertThat(sum(disk, "c")).isEqualTo(5);
    assertThat(read("m")).isEqualTo("one");
    assertThat(read("z")).isEqualTo("two");
    assertThat(report.losses())
        .extracting(Loss::what)
        .anyMatch(what -> what.contains("both the inputs and the outputs"));
  }

  /** The second failure occurs before the interrupted repair is rerun. */
  @Test
  void survivesManifestLossAfterInterruptedRepair() throws IOException {
    table(3, Put.of("j", 1, "one"), Put.of("k", 2, "two"));
    table(4, Put.of("k", 3, "three"), Put.of("m", 4, "four"));
    boolean interrupted = true;
    for (long at = 0; interrupted; at++) {
      for (int attempt = 0; attempt < 4; attempt++) {
        SimLsmDisk each = disk.afterPowerLoss().losePowerAt(at);
        interrupted = isInterrupted(each);
        SimLsmDisk after = each.afterPowerLoss();
        for (long manifest : ManifestLog.numbers(after)) {
          after.delete(ManifestLog.fileName(manifest));
        }
        after.delete("CURRENT");
        after.sync();

        SimDiskRepairDriver.run(after, false, NAMES);

        try (LsmEngine engine =
            SingleThreadedEngineDriver.open(after, SingleThreadedEngineDriver.TINY)) {
          assertThat(List.of("j", "k", "m"))
              .as("interrupted at %s", at)
              .extracting(key -> engine.get(engine.index("a"), bytes(key), -1).map(String::new))
              .containsExactly(Optional.of("one"), Optional.of("three"), Optional.of("four"));
        }
      }
    }
  }

  private static boolean isInterrupted(SimLsmDisk each) throws IOException {
    try {
      SimDiskRepairDriver.run(each, false, NAMES);
      return false;
    } catch (SimLsmDisk.PowerLoss e) {
      return true;
    }
  }

  private RepairReport repair() throws IOException {
    RepairReport report = SimDiskRepairDriver.run(disk, quarantines, NAMES);
    assertThat(report.outcome()).isEqualTo(RepairReport.Outcome.REPAIRED);
    assertThat(SimDiskRepairDriver.findCorruption(disk)).isEmpty();
    return report;
  }

  private String read(String key) throws IOException {
    try (LsmEngine engine =
        SingleThreadedEngineDriver.open(disk, SingleThreadedEngineDriver.TINY)) {
      return engine.get(engine.index("a"), bytes(key), -1).map(String::new).orElse("nothing");
    }
  }

  private static long sum(SimLsmDisk from, String key) throws IOException {
    try (LsmEngine engine =
        SingleThreadedEngineDriver.open(from, SingleThreadedEngineDriver.TINY)) {
      byte[] value = engine.get(engine.index("a"), bytes(key), -1).orElseThrow();
      return CounterValueCodec.at(MemorySegment.ofArray(value), 0);
    }
  }

  private static VersionEdit.Added at(int level, SstableMetadata table) {
    return new VersionEdit.Added(level, table);
  }

  private SstableMetadata table(long number, Put... entries) throws IOException {
    return table(disk, number, entries);
  }

  private static SstableMetadata table(SimLsmDisk to, long number, Put... entries)
      throws IOException {
    try (var writer = new SstableWriter(to, number, 0, 4096, Compression.NONE)) {
      for (Put put : entries) {
        byte[] key = bytes(put.key());
        MemorySegment value = MemorySegment.ofArray(put.value());
        writer.add(key, key.length, put.sequence(), put.kind(), value, 0, put.value().length);
      }
      return writer.finish();
    } finally {
      to.sync();
    }
  }
}
