package io.troupe.lsm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.lsm.disk.SimLsmDisk;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

/**
 * Exhausts the disk at each stage of copying a store. The caller must get an error, the remains
 * must neither open nor use space, and a retry must succeed once space is available.
 */
class StoreCopyDiskFullTest {

  private static final int BATCHES = 40;
  private static final int VALUE_BYTES = 700;

  /** Smaller than any part of a copy, so that each part hits a full disk. */
  private static final int STEP_BYTES = 1500;

  private static final long LARGE_DISK_BYTES = 1L << 30;

  /** Copies a store to a disk. */
  private interface CopyOperation {
    void to(SimLsmDisk target) throws IOException;
  }

  @Test
  void snapshotExportIsAtomic() throws IOException {
    try (LsmEngine engine = filled(new SimLsmDisk(1, LARGE_DISK_BYTES));
        Snapshot snapshot = engine.snapshot()) {
      int failed =
          copyToGrowingDisks(
              target -> materialise(snapshot, target),
              e ->
                  assertThat(e)
                      .isInstanceOfSatisfying(
                          StoreException.class,
                          expected ->
                              assertThat(expected.kind()).isEqualTo(StoreException.Kind.NO_SPACE))
                      .hasMessageContaining("not enough disk space for the copy"));

      assertThat(failed).isGreaterThan(BATCHES * VALUE_BYTES / STEP_BYTES);
      assertThat(engine.failure()).isEmpty();
    }
  }

  @Test
  void restoreIsAtomic() throws IOException {
    var disk = new SimLsmDisk(1, LARGE_DISK_BYTES);
    filled(disk).close();
    int failed =
        copyToGrowingDisks(
            target -> CheckpointRestorer.run(disk, target, SingleThreadedEngineDriver.TINY),
            e ->
                assertThat(e)
                    .isInstanceOf(NoSpaceException.class)
                    .hasMessageContaining("not enough disk space for the restored store"));

    assertThat(failed).isGreaterThan(BATCHES * VALUE_BYTES / STEP_BYTES);
  }

  @Test
  void checkpointIsAtomic() throws IOException {
    try (LsmEngine engine = filled(new SimLsmDisk(1, LARGE_DISK_BYTES))) {
      engine.rotate();
      SingleThreadedEngineDriver.runBackgroundWork(engine);
      int failed =
          copyToGrowingDisks(
              target -> engine.checkpoint(target, Optional.empty()),
              e -> assertThat(e).isInstanceOf(NoSpaceException.class));

      assertThat(failed).isGreaterThan(BATCHES * VALUE_BYTES / STEP_BYTES);
      assertThat(engine.failure()).isEmpty();
    }
  }

  /** The copy shares the store's disk and must free its space on failure. */
  @Test
  void storeContinuesAfterCopyFillsItsDisk() throws IOException {
    var options = new StoreOptions(64 << 10, 3 << 10, 1 << 20, 8 << 10, 3, 1 << 10, 8 << 10, 0, 3);
    var disk = new SimLsmDisk(1, LARGE_DISK_BYTES);
    try (LsmEngine engine = SingleThreadedEngineDriver.open(disk, options)) {
      fill(engine);
      engine.rotate();
      SingleThreadedEngineDriver.runBackgroundWork(engine);
      disk.resize(LARGE_DISK_BYTES - disk.freeBytes() + BATCHES * VALUE_BYTES / 2);
      long free = disk.freeBytes();
      SimLsmDisk target = disk.directory();
      try (Snapshot snapshot = engine.snapshot()) {
        assertThatThrownBy(() -> materialise(snapshot, target))
            .isInstanceOf(StoreException.class)
            .hasMessageContaining("not enough disk space");
      }

      assertThat(disk.freeBytes()).isEqualTo(free);
      engine.space().invalidate();
      assertThat(engine.hasFreeSpace()).isTrue();
      put(engine, BATCHES);
      engine.rotate();
      SingleThreadedEngineDriver.runBackgroundWork(engine);
      assertThat(engine.blockedBySpace()).isFalse();
      assertThat(engine.failure()).isEmpty();
      assertThat(engine.lastSequence()).isEqualTo(BATCHES + 1);
    }
    // The close has freed a prepared segment. This store's tiny reserve could not hold a manifest.
    try (LsmEngine engine = SingleThreadedEngineDriver.open(disk, options)) {
      assertThat(engine.lastSequence()).isEqualTo(BATCHES + 1);
    }
  }

  private interface FailureAssertion {
    void check(Exception failure);
  }

  /** Copies to disks that are larger and larger; returns how many were too small. */
  private static int copyToGrowingDisks(CopyOperation copy, FailureAssertion expected)
      throws IOException {
    for (int tooSmall = 0; ; tooSmall++) {
      var target = new SimLsmDisk(2, (long) tooSmall * STEP_BYTES);
      try {
        copy.to(target);
      } catch (NoSpaceException | StoreException e) {
        expected.check(e);
        assertThat(target.list()).containsExactly("INCOMPLETE");
        assertThatThrownBy(
                () ->
                    SingleThreadedEngineDriver.open(
                        target.afterKill(), SingleThreadedEngineDriver.TINY))
            .hasMessageContaining("not finished");
        if (tooSmall % 8 == 0) {
          var again = target.afterPowerLoss();
          again.resize(LARGE_DISK_BYTES);
          copy.to(again);
          assertComplete(again);
        }
        continue;
      }
      target.resize(LARGE_DISK_BYTES); // opening a store needs additional space
      assertComplete(target);
      return tooSmall;
    }
  }

  private static void assertComplete(SimLsmDisk copy) throws IOException {
    try (LsmEngine engine =
        SingleThreadedEngineDriver.open(copy, SingleThreadedEngineDriver.TINY)) {
      assertThat(engine.lastSequence()).isEqualTo(BATCHES);
      for (int i = 0; i < BATCHES; i++) {
        assertThat(engine.get(engine.index("a"), key(i), -1)).hasValue(value(i));
      }
    }
  }

  private static void materialise(Snapshot snapshot, SimLsmDisk target) {
    SnapshotExporter copy = ((PinnedSnapshot) snapshot).exporter(target, Selection.all());
    copy.run();
    try {
      assertThat(copy.done().toCompletableFuture().join()).isEqualTo(BATCHES);
    } catch (CompletionException e) {
      if (e.getCause() instanceof StoreException failure) {
        throw failure;
      }
      throw e;
    }
  }

  private static LsmEngine filled(SimLsmDisk disk) throws IOException {
    LsmEngine engine = SingleThreadedEngineDriver.open(disk, SingleThreadedEngineDriver.TINY);
    fill(engine);
    return engine;
  }

  private static void fill(LsmEngine engine) throws IOException {
    for (int i = 0; i < BATCHES; i++) {
      put(engine, i);
      SingleThreadedEngineDriver.runBackgroundWork(engine);
    }
  }

  private static void put(LsmEngine engine, int number) throws IOException {
    WriteBatch batch = new WriteBatch().put(engine.index("a"), key(number), value(number));
    assertThat(SingleThreadedEngineDriver.write(engine, List.of(batch), Durability.SYNC).getFirst())
        .isCompleted();
  }

  private static byte[] key(int number) {
    return new byte[] {1, (byte) number};
  }

  private static byte[] value(int number) {
    byte[] value = new byte[VALUE_BYTES]; // incompressible
    new Random(number).nextBytes(value);
    return value;
  }
}
