package io.troupe.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.lsm.range.RangeTombstone;
import io.troupe.lsm.table.SstableFormat;
import io.troupe.lsm.table.SstableVerifyingScan;
import io.troupe.lsm.tool.Loss;
import io.troupe.lsm.tool.RepairReport;
import io.troupe.lsm.tool.SimDiskRepairDriver;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.ManifestLog;
import io.troupe.lsm.version.SstableMetadata;
import io.troupe.testkit.TestSizeSelector;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Flips bits in, truncates and deletes files of stores with known contents (several indices and
 * levels, range tombstones, counters, snapshot versions). After repair a store must open and
 * verify, records outside the reported losses must be intact, and no value may appear that was
 * never written. {@code -Dseed=} replays one seed.
 */
class StoreRepairSimTest {

  private static final int KEYS = 24;
  private static final int STEPS = 60;
  private static final List<Loss> ANY =
      List.of(new Loss("", 0, -1, "", Optional.empty(), Optional.empty(), 0, 0, "any table"));
  private static final List<String> DAMAGES =
      List.of("flip", "flip", "delete", "cut", "flip", "delete", "flip", "delete", "cut", "delete");

  private static final long SEEDS = Long.getLong("seeds", TestSizeSelector.of(30, 400));
  private static final long INTERRUPTED = Long.getLong("interrupted", TestSizeSelector.of(3, 16));

  @Test
  void recordsOutsideReportedLossesAreIntact() throws IOException {
    Long only = Long.getLong("seed");
    var checkCounts = new CheckCounts();
    for (long seed = only == null ? 1 : only; seed <= (only == null ? SEEDS : only); seed++) {
      try {
        damageAndRepair(seed, checkCounts);
      } catch (IOException | RuntimeException | AssertionError e) {
        throw new AssertionError("-Dseed=" + seed + " replays this", e);
      }
    }
    System.out.println("REPAIRS " + checkCounts);
    if (only == null) {
      assertThat(checkCounts.exact)
          .as("records that had to be right")
          .isGreaterThan(2 * checkCounts.reportedLost);
      assertThat(checkCounts.repaired).isGreaterThan((int) SEEDS / 3);
    }
  }

  /**
   * Injects power loss at every disk operation of a repair. All original files stay unchanged until
   * the new manifest is current, so a rerun recovers the same data and reports the same losses.
   */
  @Test
  void interruptedRepairCanBeRerun() throws IOException {
    for (long seed = 1; seed <= INTERRUPTED; seed++) {
      var store = new StoreFixture(seed);
      SimLsmDisk damaged = store.disk.afterPowerLoss();
      var random = new Random(seed);
      String done = damage(damaged, random, (int) seed % 8);
      done += seed > 8 ? " and " + damage(damaged, random, 4) : "";
      if (SimDiskRepairDriver.findCorruption(damaged).isEmpty()) {
        continue;
      }
      Map<String, byte[]> before = files(damaged);
      List<Loss> losses =
          SimDiskRepairDriver.run(damaged.afterPowerLoss(), false, store.names).losses();
      boolean interrupted = true;
      for (long at = 0; interrupted; at++) {
        SimLsmDisk disk = damaged.afterPowerLoss().losePowerAt(at);
        interrupted = isInterrupted(disk, store.names);
        SimLsmDisk after = disk.afterPowerLoss();
        String when = "seed " + seed + ", " + done + ", interrupted at " + at;
        boolean unchanged = isCurrent(before, files(after));
        if (unchanged) {
          assertThat(files(after)).as(when).containsAllEntriesOf(before);
        }
        RepairReport again = SimDiskRepairDriver.run(after, false, store.names);
        if (unchanged) {
          assertThat(again.losses()).as(when).hasToString(losses.toString());
        }
        assertThat(SimDiskRepairDriver.findCorruption(after)).as(when).isEmpty();
        assertThat(SimDiskRepairDriver.recordedLosses(after))
            .as(when)
            .containsAll(losses.stream().map(Loss::what).toList());
        store.check(after.afterPowerLoss(), losses, new CheckCounts());
      }
    }
  }

  private static boolean isInterrupted(SimLsmDisk disk, Map<Integer, String> names)
      throws IOException {
    try {
      SimDiskRepairDriver.run(disk, false, names);
      return false;
    } catch (SimLsmDisk.PowerLoss e) {
      return true;
    }
  }

  private static boolean isCurrent(Map<String, byte[]> before, Map<String, byte[]> now) {
    return Arrays.equals(before.get("CURRENT"), now.get("CURRENT"));
  }

  private static Map<String, byte[]> files(SimLsmDisk disk) throws IOException {
    Map<String, byte[]> files = new TreeMap<>();
    for (String name : disk.list()) {
      files.put(name, disk.bytes(name));
    }
    return files;
  }

  private static void damageAndRepair(long seed, CheckCounts checkCounts) throws IOException {
    var store = new StoreFixture(seed);
    SimLsmDisk disk = store.disk.afterPowerLoss();
    var random = new Random(seed);
    List<String> done = new ArrayList<>();
    for (int left = 1 + random.nextInt(3); left > 0; left--) {
      done.add(damage(disk, random, random.nextInt(DAMAGES.size())));
    }
    Map<String, byte[]> before = files(disk);
    RepairReport planned;
    try {
      planned = SimDiskRepairDriver.run(disk, true, store.names);
    } catch (IOException e) {
      assertThat(e).hasMessageContaining("another format"); // the flip hit the format version
      return;
    }
    for (Map.Entry<String, byte[]> file : before.entrySet()) {
      assertThat(disk.bytes(file.getKey())).isEqualTo(file.getValue());
    }
    List<SimLsmDisk> quarantines = new ArrayList<>();
    RepairReport report = SimDiskRepairDriver.run(disk, quarantines, store.names);
    if (report.outcome() == RepairReport.Outcome.REPAIRED) {
      checkCounts.repaired++;
      assertThat(planned.outcome()).isEqualTo(RepairReport.Outcome.PLANNED);
      assertThat(SimDiskRepairDriver.recordedLosses(disk))
          .containsAll(report.losses().stream().map(Loss::what).toList())
          .containsAll(report.notes());
      assertThat(report.losses()).hasSizeGreaterThanOrEqualTo(planned.losses().size());
      assertThat(SimDiskRepairDriver.run(disk, false, store.names).outcome())
          .isEqualTo(RepairReport.Outcome.WHOLE);
      for (Map.Entry<String, byte[]> file : before.entrySet()) {
        SimLsmDisk has = disk;
        for (SimLsmDisk quarantine : quarantines) {
          has = has.list().contains(file.getKey()) ? has : quarantine;
        }
        if (!file.getKey().equals("CURRENT") && !file.getKey().endsWith(".tmp")) {
          assertThat(has.bytes(file.getKey())).as(file.getKey()).isEqualTo(file.getValue());
        }
      }
    }
    assertThat(report.notes()).containsAll(planned.notes());
    // A table lost together with the manifest leaves no trace; only the note warns of it.
    boolean any =
        done.stream().anyMatch(one -> one.matches("delete .*sst.*"))
            && report.notes().stream().anyMatch(note -> note.startsWith("no manifest"));
    List<Loss> losses = new ArrayList<>(any ? ANY : report.losses());
    if (!report.notes().isEmpty()) {
      losses.addAll(store.undetectableObsoleteTables(before));
    }
    try {
      store.check(disk.afterPowerLoss(), losses, checkCounts);
    } catch (IOException | RuntimeException | AssertionError e) {
      throw new AssertionError("after " + done + " and " + report.steps(), e);
    }
  }

  private static String damage(SimLsmDisk disk, Random random, int kind) throws IOException {
    String name =
        switch (kind) {
          case 5 -> "CURRENT";
          case 4, 8, 9 -> any(disk, random, ".log");
          case 6, 7 -> any(disk, random, "manifest-");
          default -> any(disk, random, ".sst");
        };
    if (!disk.list().contains(name)) {
      return "nothing";
    }
    int at = 0;
    switch (kind) {
      case 0, 1, 4, 6 -> at = flip(disk, random, name);
      case 3, 8 -> at = truncate(disk, random, name);
      default -> disk.delete(name);
    }
    disk.sync();
    return DAMAGES.get(kind) + " " + name + " at " + at;
  }

  private static String any(SimLsmDisk disk, Random random, String part) throws IOException {
    List<String> names = disk.list().stream().filter(name -> name.contains(part)).toList();
    return names.isEmpty() ? "" : names.get(random.nextInt(names.size()));
  }

  /** Flips a bit before the file's trailing zeros. */
  private static int flip(SimLsmDisk disk, Random random, String name) {
    byte[] bytes = disk.bytes(name);
    int end = bytes.length;
    while (end > 1 && bytes[end - 1] == 0) {
      end--;
    }
    int at = random.nextInt(end);
    // A segment's first page is a header plus zeros. Hit the header, but not the format version.
    int place = name.endsWith(".log") && at < 4096 ? 16 + at % 16 : at;
    disk.corrupt(name, place);
    return place;
  }

  private static int truncate(SimLsmDisk disk, Random random, String name) throws IOException {
    int size = random.nextInt(disk.bytes(name).length);
    try (DiskFile file = disk.open(name)) {
      file.truncate(size);
      file.force();
    }
    return size;
  }

  private static final class CheckCounts {
    private int exact;
    private int reportedLost;
    private int repaired;

    @Override
    public String toString() {
      return repaired + ", records " + exact + " exact, " + reportedLost + " named as lost";
    }
  }

  /** A closed store and its expected contents after each batch. */
  private static final class StoreFixture {
    private final SimLsmDisk disk;
    private final StoreReferenceModel model = new StoreReferenceModel();
    private final Map<Integer, String> names = new TreeMap<>();
    private final List<List<NavigableMap<byte[], byte[]>>> history = new ArrayList<>();

    StoreFixture(long seed) throws IOException {
      var random = new Random(seed * 0x9e3779b97f4a7c15L);
      var written = new SimLsmDisk(seed, 1L << 30);
      List<Snapshot> snapshots = new ArrayList<>();
      try (LsmEngine engine =
          SingleThreadedEngineDriver.open(written, SingleThreadedEngineDriver.TINY)) {
        for (int step = 0; step < STEPS; step++) {
          switch (random.nextInt(12)) {
            case 0 -> engine.flush();
            case 1 -> SingleThreadedEngineDriver.runBackgroundWork(engine);
            case 2 -> engine.rotate();
            case 3 -> engine.prepare();
            case 4 -> snapshots.add(engine.snapshot());
            default -> {
              List<WriteBatch> group = new ArrayList<>();
              for (int left = 1 + random.nextInt(3); left > 0; left--) {
                group.add(model.next(random, engine, KEYS, step == STEPS / 2 ? 20_000 : 400));
              }
              assertThat(SingleThreadedEngineDriver.write(engine, group, Durability.SYNC))
                  .allMatch(done -> done.isDone() && !done.isCompletedExceptionally());
            }
          }
        }
        snapshots.forEach(Snapshot::close);
        for (String name : List.of("a", "b", "c", "count")) {
          names.put(engine.index(name).id(), name);
        }
      }
      disk = written.afterPowerLoss(); // so that all later copies have the same files
      for (int n = 0; n <= model.size(); n++) {
        history.add(model.after(n));
      }
    }

    /**
     * Returns, as losses, the ranges of leftover compaction inputs that repair may mistake for live
     * without a manifest. It recognizes only those that share an entry with an intact live table.
     */
    List<Loss> undetectableObsoleteTables(Map<String, byte[]> damaged) throws IOException {
      SimLsmDisk whole = disk.afterPowerLoss();
      LsmTreeVersion version = ManifestLog.load(whole).orElseThrow();
      Set<String> live = new HashSet<>();
      Set<String> versions = new HashSet<>();
      for (SstableMetadata table : version.all()) {
        String name = SstableFormat.fileName(table.number());
        live.add(name);
        if (Arrays.equals(whole.bytes(name), damaged.get(name))) {
          scan(whole, table.number(), versions);
        }
      }
      List<Loss> doubtful = new ArrayList<>();
      for (String name : whole.list()) {
        Optional<Long> number = SstableFormat.number(name);
        if (number.isPresent() && !live.contains(name)) {
          Set<String> had = new HashSet<>();
          SstableMetadata table = scan(whole, number.get(), had).orElseThrow();
          if (Collections.disjoint(had, versions)) {
            doubtful.add(
                new Loss(
                    name,
                    0,
                    table.index(),
                    names.getOrDefault(table.index(), ""),
                    Optional.of(table.smallest()),
                    Optional.of(table.largest()),
                    0,
                    0,
                    "taken for live"));
          }
        }
      }
      return doubtful;
    }

    private static Optional<SstableMetadata> scan(
        SimLsmDisk disk, long number, Set<String> versions) throws IOException {
      Set<String> found = new HashSet<>();
      Optional<SstableMetadata> meta =
          SstableVerifyingScan.scan(
              disk,
              number,
              new SstableVerifyingScan.Visitor() {
                @Override
                public void entry(
                    byte[] key,
                    int keyLength,
                    long sequence,
                    byte kind,
                    MemorySegment value,
                    long valueOffset,
                    int valueLength) {
                  found.add(Arrays.toString(Arrays.copyOf(key, keyLength)) + sequence);
                }

                @Override
                public void range(RangeTombstone range) {}

                @Override
                public void broken(long offset, String what) {}

                @Override
                public void lost(byte[] after, byte[] through) {}
              });
      meta.ifPresent(table -> found.forEach(one -> versions.add(table.index() + " " + one)));
      return meta;
    }

    void check(SimLsmDisk repaired, List<Loss> losses, CheckCounts checkCounts) throws IOException {
      try (LsmEngine engine =
          SingleThreadedEngineDriver.open(repaired, SingleThreadedEngineDriver.TINY)) {
        for (int i = 0; i < StoreReferenceModel.NAMES.size(); i++) {
          String name = StoreReferenceModel.NAMES.get(i);
          for (int n = 0; n < KEYS; n++) {
            byte[] key = StoreReferenceModel.key(n);
            Optional<byte[]> value = engine.get(engine.index(name), key, -1);
            if (isReportedLost(losses, name, i, key)) {
              checkCounts.reportedLost++;
              if (i < StoreReferenceModel.NAMES.size() - 1) { // a counter may be any sum
                assertThat(everHad(i, key, value)).as("%s %s was written once", name, n).isTrue();
              }
            } else {
              checkCounts.exact++;
              assertThat(value.map(Arrays::toString))
                  .as("%s key %s (%s), losses %s", name, n, Arrays.toString(key), losses)
                  .isEqualTo(
                      Optional.ofNullable(history.getLast().get(i).get(key)).map(Arrays::toString));
            }
          }
        }
        WriteBatch more =
            new WriteBatch().put(engine.index("a"), StoreReferenceModel.key(1), new byte[] {9});
        SingleThreadedEngineDriver.write(engine, List.of(more), Durability.SYNC);
        assertThat(engine.get(engine.index("a"), StoreReferenceModel.key(1), -1))
            .hasValue(new byte[] {9});
      }
    }

    private boolean everHad(int index, byte[] key, Optional<byte[]> value) {
      Set<String> had = new HashSet<>();
      for (List<NavigableMap<byte[], byte[]>> then : history) {
        had.add(Arrays.toString(then.get(index).get(key)));
      }
      return had.contains(Arrays.toString(value.orElse(null)));
    }

    private boolean isReportedLost(List<Loss> losses, String name, int index, byte[] key) {
      for (Loss loss : losses) {
        boolean here =
            (loss.index() < 0 || loss.indexName().equals(name))
                && loss.from().map(from -> Arrays.compareUnsigned(from, key) <= 0).orElse(true)
                && loss.through()
                    .map(through -> Arrays.compareUnsigned(key, through) <= 0)
                    .orElse(true);
        if (here && (loss.index() >= 0 || changed(loss, index, key))) {
          return true;
        }
      }
      return false;
    }

    /** Whether a batch in the loss's sequence range changed the key. */
    private boolean changed(Loss loss, int index, byte[] key) {
      if (loss.lastSequence() == 0) {
        return true;
      }
      for (long n = Math.max(1, loss.firstSequence());
          n <= Math.min(loss.lastSequence(), history.size() - 1);
          n++) {
        if (!Arrays.equals(
            history.get((int) n).get(index).get(key),
            history.get((int) n - 1).get(index).get(key))) {
          return true;
        }
      }
      return false;
    }
  }
}
