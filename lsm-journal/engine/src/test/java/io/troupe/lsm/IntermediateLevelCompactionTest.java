package io.troupe.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.compaction.CompactionPlan;
import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.lsm.version.LsmTreeVersion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests compaction of level 0 into an intermediate level, with the deleted data further down. Small
 * stores only ever compact into the last level.
 */
class IntermediateLevelCompactionTest {

  private static final int LAST = LsmTreeVersion.LEVELS - 1;
  private static final int KEYS = 3_000;

  private final SimLsmDisk disk = new SimLsmDisk(1, 1L << 30);
  private final Random random = new Random(5);
  @AutoClose private LsmEngine engine;
  private Index index;

  @BeforeEach
  void fillTheLastLevel() throws IOException {
    engine = SingleThreadedEngineDriver.open(disk, SingleThreadedEngineDriver.TINY);
    index = engine.index("a");
    for (int i = 0; i < KEYS; i++) {
      write(put(i));
    }
    engine.rotate();
    SingleThreadedEngineDriver.runBackgroundWork(engine);
    assertThat(engine.stats(0).levels())
        .as("the last level has nearly everything")
        .anySatisfy(
            level -> {
              assertThat(level.level()).isEqualTo(LAST);
              assertThat(level.bytes()).isGreaterThan(100_000);
            });
  }

  @Test
  void keepsTombstonesAboveDeletedData() throws IOException {
    assertThat(countIntermediateMerges()).as("merges into a level above the last one").isPositive();
  }

  /** Flushes overlapping tables with tombstones, and checks the store after each compaction. */
  private int countIntermediateMerges() throws IOException {
    int between = 0;
    for (int table = 0; table < 5; table++) {
      write(new WriteBatch().delete(index, key(5)).deleteRange(index, key(20), key(23)));
      write(put(4));
      for (int i = 30; i < 60; i++) {
        write(put(i));
      }
      engine.rotate();
      while (engine.flush() == LsmEngine.StepResult.MORE) {
        check();
      }
      for (Optional<CompactionJob> job = engine.compactor().begin();
          job.isPresent();
          job = engine.compactor().begin()) {
        CompactionPlan compaction = job.get().compaction();
        if (compaction.kind() == CompactionPlan.Kind.MERGE
            && compaction.level() == 0
            && compaction.outputLevel() < LAST) {
          between++;
        }
        engine.compactor().finish(job.get());
        check();
      }
    }
    return between;
  }

  private void check() {
    for (int key : new int[] {5, 20, 21, 22}) {
      assertThat(engine.get(index, key(key), -1)).as("key %s", key).isEmpty();
    }
    for (int key : new int[] {4, 6, 9, 19, 23}) {
      assertThat(engine.get(index, key(key), -1)).as("key %s", key).isPresent();
    }
  }

  private WriteBatch put(int number) {
    byte[] value = new byte[40]; // incompressible
    random.nextBytes(value);
    return new WriteBatch().put(index, key(number), value);
  }

  private void write(WriteBatch batch) throws IOException {
    assertThat(SingleThreadedEngineDriver.write(engine, List.of(batch), Durability.OS).getFirst())
        .isCompleted();
  }

  private static byte[] key(int number) {
    return ByteBuffer.allocate(4).putInt(number).array();
  }
}
