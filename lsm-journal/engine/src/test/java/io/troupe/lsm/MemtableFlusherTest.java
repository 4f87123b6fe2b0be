package io.troupe.lsm;

import static io.troupe.lsm.StoreTest.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.disk.SimLsmDisk;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class MemtableFlusherTest {

  /** Larger than a segment of the log, so that the next batch begins another one. */
  private static final int LARGE = SingleThreadedEngineDriver.TINY.walSegmentBytes() + 1;

  /** The log thread freezes the next memtable after the flusher has read the view. */
  @Test
  void keepsLogOfConcurrentlyFrozenMemtable() throws IOException {
    var disk = new SimLsmDisk(1, 1L << 30);
    LsmEngine crashed = SingleThreadedEngineDriver.open(disk, SingleThreadedEngineDriver.TINY);
    put(crashed, "flushed", 1);
    crashed.rotate();
    StoreReadView seen = crashed.view();
    put(crashed, "large", LARGE);
    put(crashed, "frozen meanwhile", 1);
    crashed.rotate();
    put(crashed, "active", 1);

    assertThat(crashed.flush(seen)).isEqualTo(LsmEngine.StepResult.MORE);

    try (LsmEngine after =
        SingleThreadedEngineDriver.open(disk.afterPowerLoss(), SingleThreadedEngineDriver.TINY)) {
      for (String key : List.of("flushed", "large", "frozen meanwhile", "active")) {
        assertThat(after.get(after.index("a"), bytes(key), -1)).as(key).isPresent();
      }
    }
  }

  private static void put(LsmEngine engine, String key, int size) throws IOException {
    var batch = new WriteBatch().put(engine.index("a"), bytes(key), new byte[size]);
    assertThat(SingleThreadedEngineDriver.write(engine, List.of(batch), Durability.SYNC).getFirst())
        .isCompleted();
  }
}
