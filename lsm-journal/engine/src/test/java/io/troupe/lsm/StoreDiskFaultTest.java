package io.troupe.lsm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.testkit.TestSizeSelector;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class StoreDiskFaultTest {

  private static final int KEYS = 40;

  @Test
  void acknowledgesNothingAfterAFailedWriteOrSync() throws IOException {
    for (long at = 0; at < 400; at += TestSizeSelector.of(3, 1)) {
      var random = new Random(at);
      SimLsmDisk disk = new SimLsmDisk(at, 1L << 30).failAt(at);
      var model = new StoreReferenceModel();
      int acknowledged = 0;
      boolean failed = false;
      try (LsmEngine engine =
          SingleThreadedEngineDriver.open(disk, SingleThreadedEngineDriver.TINY)) {
        for (int step = 0; step < 60; step++) {
          List<CompletableFuture<Long>> done =
              SingleThreadedEngineDriver.write(
                  engine, List.of(model.next(random, engine, KEYS, 300)), Durability.SYNC);
          if (done.getFirst().isCompletedExceptionally()) {
            failed = true;
            assertThat(kind(done.getFirst())).isEqualTo(StoreException.Kind.FAILED);
          } else {
            assertThat(failed).as("acknowledged after a failure").isFalse();
            acknowledged = model.size();
          }
          if (step % 5 == 0) {
            engine.flush();
            engine.compact();
            engine.prepare();
          }
        }
      } catch (IOException e) {
        assertThat(e).hasMessageContaining("injected");
      }
      try (LsmEngine again =
          SingleThreadedEngineDriver.open(disk.afterPowerLoss(), SingleThreadedEngineDriver.TINY)) {
        int found = StoreReferenceModel.count(again);
        assertThat(found).as("operation %s failed", at).isBetween(acknowledged, model.size());
        StoreReferenceModel.check(again, model.after(found), -1, random, KEYS);
      }
    }
  }

  /**
   * An fsync error is reported only once. The restarted process reads data from the page cache that
   * never reached the disk, and commits on top of it.
   */
  @Test
  void restartAfterFailedSyncLosesNoLaterCommits() throws IOException {
    for (long at = 0; at < 400; at += TestSizeSelector.of(3, 1)) {
      var random = new Random(at);
      SimLsmDisk disk = new SimLsmDisk(at, 1L << 30).failAt(at);
      var model = new StoreReferenceModel();
      try (LsmEngine engine =
          SingleThreadedEngineDriver.open(disk, SingleThreadedEngineDriver.TINY)) {
        for (int step = 0; step < 60 && engine.failure().isEmpty(); step++) {
          SingleThreadedEngineDriver.write(
              engine, List.of(model.next(random, engine, KEYS, 300)), Durability.SYNC);
          if (step % 5 == 0) {
            engine.flush();
            engine.compact();
            engine.prepare();
          }
        }
      } catch (IOException e) {
        assertThat(e).hasMessageContaining("injected");
      }
      SimLsmDisk restarted = disk.afterKill();
      LsmEngine second =
          SingleThreadedEngineDriver.open(restarted, SingleThreadedEngineDriver.TINY);
      model.truncate(StoreReferenceModel.count(second));
      for (int step = random.nextInt(4); step >= 0; step--) {
        WriteBatch batch = model.next(random, second, KEYS, 300);
        assertThat(
                SingleThreadedEngineDriver.write(second, List.of(batch), Durability.SYNC)
                    .getFirst())
            .isCompleted();
      }
      SimLsmDisk found = restarted.afterPowerLoss();
      assertThatThrownBy(second::close).isInstanceOf(SimLsmDisk.PowerLoss.class);
      try (LsmEngine third =
          SingleThreadedEngineDriver.open(found, SingleThreadedEngineDriver.TINY)) {
        assertThat(StoreReferenceModel.count(third))
            .as("operation %s failed", at)
            .isEqualTo(model.size());
        StoreReferenceModel.check(third, model.after(model.size()), -1, random, KEYS);
      }
    }
  }

  @Test
  void resumesAfterSpaceIsFreed() throws IOException {
    var options = new StoreOptions(64 << 10, 16 << 10, 1 << 20, 8 << 10, 8, 16 << 10, 128 << 10);
    var disk = new SimLsmDisk(1, 1 << 20);
    try (LsmEngine engine = SingleThreadedEngineDriver.open(disk, options)) {
      Index index = engine.index("a");
      int stored = 0;
      StoreException.Kind kind = StoreException.Kind.CLOSED;
      while (kind != StoreException.Kind.NO_SPACE && stored < 10_000) {
        var done = put(engine, index, stored);
        if (done.isCompletedExceptionally()) {
          kind = kind(done);
        } else {
          stored++;
        }
        SingleThreadedEngineDriver.runBackgroundWork(engine);
      }
      assertThat(kind).isEqualTo(StoreException.Kind.NO_SPACE);
      assertThat(engine.hasFreeSpace()).isFalse();
      assertThat((long) stored * 1000).isGreaterThan(500_000);

      for (int i = 0; i < stored; i++) {
        assertThat(engine.get(index, twoByteKey(i), -1)).as("key %s", i).isPresent();
        var done =
            SingleThreadedEngineDriver.write(
                engine, List.of(new WriteBatch().delete(index, twoByteKey(i))), Durability.SYNC);
        assertThat(done.getFirst()).isCompleted();
        SingleThreadedEngineDriver.runBackgroundWork(engine);
      }
      engine.reclaimSpace();
      SingleThreadedEngineDriver.runBackgroundWork(engine);
      engine.space().invalidate();

      assertThat(engine.hasFreeSpace()).isTrue();
      assertThat(put(engine, index, 1)).isCompleted();
      assertThat(engine.failure()).isEmpty();
    }
  }

  @Test
  void namesFileAndOffsetOfACorruptLog() throws IOException {
    var disk = new SimLsmDisk(3, 1L << 30);
    try (LsmEngine engine = SingleThreadedEngineDriver.open(disk, StoreOptions.small())) {
      for (int i = 0; i < 20; i++) {
        assertThat(put(engine, engine.index("a"), i)).isCompleted();
      }
    }
    SimLsmDisk after = disk.afterPowerLoss();
    String log =
        after.list().stream().filter(name -> name.startsWith("wal-")).findFirst().orElseThrow();
    after.corrupt(log, 4096 + 5_000);

    assertThatThrownBy(() -> SingleThreadedEngineDriver.open(after, StoreOptions.small()))
        .isInstanceOfSatisfying(
            CorruptionException.class,
            e -> {
              assertThat(e.file()).isEqualTo(log);
              assertThat(e.offset()).isBetween(4096L, 4096L + 5_000);
            });
  }

  @Test
  void discardsTornTail() throws IOException {
    var disk = new SimLsmDisk(3, 1L << 30);
    LsmEngine crashed = SingleThreadedEngineDriver.open(disk, StoreOptions.small());
    for (int i = 0; i < 20; i++) {
      assertThat(put(crashed, crashed.index("a"), i)).isCompleted();
    }
    SimLsmDisk after = disk.afterPowerLoss();
    assertThatThrownBy(crashed::close).isInstanceOf(SimLsmDisk.PowerLoss.class);
    flipInLastFrame(after, 100);

    try (LsmEngine engine = SingleThreadedEngineDriver.open(after, StoreOptions.small())) {
      assertThat(engine.get(engine.index("a"), twoByteKey(18), -1)).isPresent();
      assertThat(engine.get(engine.index("a"), twoByteKey(19), -1)).isEmpty();
    }
  }

  @Test
  void damagedLastFrameIsCorruptionAfterCleanClose() throws IOException {
    var disk = new SimLsmDisk(3, 1L << 30);
    try (LsmEngine engine = SingleThreadedEngineDriver.open(disk, StoreOptions.small())) {
      for (int i = 0; i < 20; i++) {
        assertThat(put(engine, engine.index("a"), i)).isCompleted();
      }
    }
    SimLsmDisk after = disk.afterPowerLoss();
    flipInLastFrame(after, 100 + 48);

    assertThatThrownBy(() -> SingleThreadedEngineDriver.open(after, StoreOptions.small()))
        .isInstanceOf(CorruptionException.class);
  }

  @Test
  void logSurvivesRepeatedReopening() throws IOException {
    var disk = new SimLsmDisk(3, 1L << 30);
    for (int i = 0; i < 5; i++) {
      try (LsmEngine engine = SingleThreadedEngineDriver.open(disk, StoreOptions.small())) {
        assertThat(engine.lastSequence()).isEqualTo(i);
        assertThat(put(engine, engine.index("a"), i)).isCompleted();
      }
      try (LsmEngine engine = SingleThreadedEngineDriver.open(disk, StoreOptions.small())) {
        assertThat(engine.lastSequence()).isEqualTo(i + 1);
      }
    }
  }

  private static void flipInLastFrame(SimLsmDisk disk, int fromEnd) throws IOException {
    String log =
        disk.list().stream().filter(name -> name.startsWith("wal-")).findFirst().orElseThrow();
    byte[] bytes = disk.bytes(log);
    int end = bytes.length - 1;
    while (bytes[end] == 0) {
      end--;
    }
    disk.corrupt(log, end - fromEnd);
  }

  @Test
  void reportsEveryFlippedBitOfATable() throws IOException {
    var disk = new SimLsmDisk(3, 1L << 30);
    try (LsmEngine engine = SingleThreadedEngineDriver.open(disk, StoreOptions.small())) {
      for (int i = 0; i < 20; i++) {
        assertThat(put(engine, engine.index("a"), i)).isCompleted();
      }
      engine.rotate();
      SingleThreadedEngineDriver.runBackgroundWork(engine);
    }
    String table =
        disk.list().stream().filter(name -> name.endsWith(".sst")).findFirst().orElseThrow();
    int size = disk.bytes(table).length;
    for (int at = 0; at < size; at += 97) {
      disk.corrupt(table, at);
      assertThatThrownBy(() -> readAll(disk))
          .as("offset %s", at)
          .isInstanceOf(StoreException.class);
      disk.corrupt(table, at);
    }
    readAll(disk);
  }

  private static void readAll(SimLsmDisk disk) throws IOException {
    try (LsmEngine engine = SingleThreadedEngineDriver.open(disk, StoreOptions.small());
        Cursor cursor = engine.cursor(engine.index("a"), KeyRange.all(), -1, false)) {
      List<byte[]> keys = new ArrayList<>();
      while (cursor.next()) {
        keys.add(cursor.key());
      }
      assertThat(keys).hasSize(20);
      for (byte[] key : keys) { // point reads use the Bloom filter; scans do not
        assertThat(engine.get(engine.index("a"), key, -1)).isPresent();
      }
    }
  }

  private static CompletableFuture<Long> put(LsmEngine engine, Index index, int number)
      throws IOException {
    byte[] value = new byte[1000];
    new Random(number).nextBytes(value);
    value[999] = 1;
    return SingleThreadedEngineDriver.write(
            engine,
            List.of(new WriteBatch().put(index, twoByteKey(number), value)),
            Durability.SYNC)
        .getFirst();
  }

  private static byte[] twoByteKey(int number) {
    return new byte[] {(byte) (number >>> 8), (byte) number};
  }

  private static StoreException.Kind kind(CompletableFuture<Long> done) {
    try {
      done.join();
      throw new AssertionError("it did not fail");
    } catch (CompletionException e) {
      if (e.getCause() instanceof StoreException refused) {
        return refused.kind();
      }
      throw e;
    }
  }
}
