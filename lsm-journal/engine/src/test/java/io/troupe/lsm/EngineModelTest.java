package io.troupe.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.testkit.SeededSimulationRunner;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Compares the engine with a sorted map: point reads and scans, of the latest state and of
 * snapshots, in the store and in each kind of copy. {@code -Dseeds=} runs more seeds.
 */
class EngineModelTest {

  private static final int SEEDS = 120;
  private static final int STEPS = 300;
  private static final int KEYS = 120;
  private static final int MAX_VALUE = 200;

  @Test
  void matchesSortedMapModel() {
    SeededSimulationRunner.each(SEEDS, seed -> new Run(seed).run());
  }

  private record Pinned(Snapshot snapshot, List<NavigableMap<byte[], byte[]>> contents) {}

  private static final class Run {
    private final Random random;
    private final StoreReferenceModel model = new StoreReferenceModel();
    private final List<Pinned> pins = new ArrayList<>();
    private final List<CompactionJob> jobs = new ArrayList<>(); // picked; finished in random order
    private final StoreOptions options;
    private SimLsmDisk disk;
    private LsmEngine engine;

    Run(long seed) throws IOException {
      random = new Random(seed * 0x9e3779b97f4a7c15L);
      options = options(random);
      disk = new SimLsmDisk(seed, 1L << 30);
      engine = SingleThreadedEngineDriver.open(disk, options);
    }

    private static StoreOptions options(Random random) {
      int memtable = 1024 << random.nextInt(4);
      int table = 512 << random.nextInt(4);
      return new StoreOptions(64 << 10, memtable, 1 << 20, 8 << 10, 3, table, 0, 0, 3)
          .withBlockBytes(256 << random.nextInt(5))
          .withCompression(random.nextBoolean() ? Compression.LZ4 : Compression.NONE);
    }

    void run() throws IOException {
      for (int step = 0; step < STEPS; step++) {
        switch (random.nextInt(40)) {
          case 0 -> engine.rotate();
          case 1, 2, 3 -> engine.flush();
          case 4, 5 -> engine.compact();
          case 6 -> {
            if (jobs.size() < 3 && random.nextBoolean()) {
              engine.compactor().begin().ifPresent(jobs::add);
            } else if (!jobs.isEmpty()) {
              engine.compactor().finish(jobs.remove(random.nextInt(jobs.size())));
            }
          }
          case 7 -> pins.add(new Pinned(engine.snapshot(), now()));
          case 8 -> {
            if (!pins.isEmpty()) {
              pins.remove(random.nextInt(pins.size())).snapshot().close();
            }
          }
          case 9 -> {
            switch (random.nextInt(8)) {
              case 0, 1 -> reopen(disk);
              case 2 -> restore();
              case 3 -> materialise();
              default -> {}
            }
          }
          case 10 -> check();
          default -> write();
        }
      }
      finishJobs();
      SingleThreadedEngineDriver.runBackgroundWork(engine);
      check();
      pins.forEach(pin -> pin.snapshot().close());
      engine.close();
    }

    private List<NavigableMap<byte[], byte[]>> now() {
      return model.after(model.size());
    }

    private void write() throws IOException {
      if (engine.mustStall()) {
        finishJobs();
      }
      List<WriteBatch> group = new ArrayList<>();
      for (int left = 1 + random.nextInt(3); left > 0; left--) {
        group.add(model.next(random, engine, KEYS, MAX_VALUE));
      }
      Durability durability = random.nextBoolean() ? Durability.SYNC : Durability.OS;
      SingleThreadedEngineDriver.write(engine, group, durability)
          .forEach(done -> assertThat(done).isCompleted());
    }

    private void check() {
      StoreReferenceModel.check(engine, now(), -1, random, KEYS);
      for (Pinned pin : pins) {
        StoreReferenceModel.check(engine, pin.contents(), pin.snapshot().sequence(), random, KEYS);
      }
    }

    private void reopen(SimLsmDisk next) throws IOException {
      pins.forEach(pin -> pin.snapshot().close());
      pins.clear();
      finishJobs();
      engine.close();
      disk = next;
      engine = SingleThreadedEngineDriver.open(disk, options);
    }

    /** Continues with a restored checkpoint. */
    private void restore() throws IOException {
      engine.rotate();
      SingleThreadedEngineDriver.runBackgroundWork(engine);
      SimLsmDisk checkpoint = disk.directory();
      SimLsmDisk restored = disk.directory();
      assertThat(engine.checkpoint(checkpoint, Optional.<Disk>empty())).isEqualTo(model.size());
      assertThat(CheckpointRestorer.run(checkpoint, restored, options)).isEqualTo(model.size());
      reopen(restored);
    }

    /** Exports and verifies the latest state or an older snapshot. */
    private void materialise() throws IOException {
      Pinned pinned =
          pins.isEmpty() ? new Pinned(engine.snapshot(), now()) : pins.remove(pins.size() - 1);
      SimLsmDisk target = disk.directory();
      try (Snapshot snapshot = pinned.snapshot()) {
        ((PinnedSnapshot) snapshot).exporter(target, Selection.all()).run();
      }
      try (LsmEngine copy = SingleThreadedEngineDriver.open(target, options)) {
        StoreReferenceModel.check(copy, pinned.contents(), -1, random, KEYS);
      }
    }

    private void finishJobs() throws IOException {
      for (CompactionJob job : jobs) {
        engine.compactor().finish(job);
      }
      jobs.clear();
    }
  }
}
