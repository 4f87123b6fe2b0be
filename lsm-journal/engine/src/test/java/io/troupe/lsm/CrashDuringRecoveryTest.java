package io.troupe.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.lsm.wal.WalReplay;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Injects power loss at every point of the recovery from an earlier crash. */
class CrashDuringRecoveryTest {

  private static final int BATCHES = 400;
  private static final int OUTCOMES_PER_CRASH_POINT = 40;

  private static final StoreOptions ONE_MEMTABLE =
      new StoreOptions(64 << 10, 2 << 20, 1 << 20, 8 << 10, 3, 1 << 20, 0, 0, 3);

  /** Segment numbers are consecutive; a gap would prevent the store from opening. */
  @Test
  void removesUnusedSegmentsHighestFirst() throws IOException {
    SimLsmDisk disk = withTwoUnusedSegments();
    boolean interrupted = true;
    for (long at = 0; interrupted; at++) {
      for (int outcome = 0; outcome < OUTCOMES_PER_CRASH_POINT; outcome++) {
        SimLsmDisk each = disk.afterPowerLoss().losePowerAt(at);
        interrupted = isInterrupted(each);
        try (LsmEngine engine =
            SingleThreadedEngineDriver.open(
                each.afterPowerLoss(), SingleThreadedEngineDriver.TINY)) {
          assertThat(engine.lastSequence()).as("interrupted at %s", at).isEqualTo(BATCHES);
        }
      }
    }
  }

  private static SimLsmDisk withTwoUnusedSegments() throws IOException {
    var disk = new SimLsmDisk(1, 1L << 30);
    LsmEngine engine = SingleThreadedEngineDriver.open(disk, ONE_MEMTABLE);
    for (int i = 0; i < BATCHES; i++) {
      var batch = new WriteBatch().put(engine.index("a"), new byte[] {(byte) i}, new byte[1_000]);
      SingleThreadedEngineDriver.write(engine, List.of(batch), Durability.SYNC);
    }
    engine.rotate(); // all segments become free at once
    SingleThreadedEngineDriver.runBackgroundWork(engine);
    SimLsmDisk second = disk.afterKill();
    long used = WalReplay.segments(second).getLast();
    // A recycled segment is prepared immediately, even before any write.
    LsmEngine idle = SingleThreadedEngineDriver.open(second, SingleThreadedEngineDriver.TINY);
    idle.prepare();
    SimLsmDisk found = second.afterKill();
    found.sync();
    assertThat(WalReplay.segments(found).stream().filter(number -> number >= used).count())
        .as("unused segments")
        .isGreaterThanOrEqualTo(2);
    return found;
  }

  private static boolean isInterrupted(SimLsmDisk disk) {
    try {
      SingleThreadedEngineDriver.open(disk, SingleThreadedEngineDriver.TINY).close();
      return false;
    } catch (IOException e) {
      assertThat(e).isInstanceOf(SimLsmDisk.PowerLoss.class);
      return true;
    }
  }
}
