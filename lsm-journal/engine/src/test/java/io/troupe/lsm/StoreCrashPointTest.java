package io.troupe.lsm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.testkit.TestSizeSelector;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Injects power loss at every write, sync and directory change of a workload that uses every kind
 * of file. The store must recover a prefix of whole batches that includes all those acknowledged as
 * synced. {@code -Dseed=} replays one seed; {@code -Dseeds=} sets their number.
 */
class StoreCrashPointTest {

  private static final int KEYS = 40;
  private static final int ALL_SEEDS = 6;
  private static final List<Long> SEEDS =
      System.getProperty("seed") == null
          ? LongStream.rangeClosed(1, Long.getLong("seeds", TestSizeSelector.of(1, ALL_SEEDS)))
              .boxed()
              .toList()
          : List.of(Long.getLong("seed"));

  /** The state of a workload when it ended. */
  private record Outcome(SimLsmDisk disk, StoreReferenceModel model, int synced, int written) {}

  @Test
  void everyBatchIsWholeOrAbsentAfterAnyLossOfPower() throws IOException {
    for (long seed : SEEDS) {
      crashEverywhere(seed, SimLsmDisk.SyncMode.HONEST);
    }
  }

  /** Mutation test: each mode disables one kind of sync. */
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "HONEST")
  void detectsOmittedSyncs(SimLsmDisk.SyncMode sync) {
    assertThatThrownBy(
            () -> {
              for (long seed = 1; seed <= ALL_SEEDS; seed++) {
                crashEverywhere(seed, sync);
              }
            })
        .isInstanceOfAny(AssertionError.class, CorruptionException.class, StoreException.class);
  }

  @Test
  void unsyncedWritesSurviveProcessCrash() throws IOException {
    for (long seed : SEEDS) {
      long operations = run(seed, Long.MAX_VALUE, SimLsmDisk.SyncMode.HONEST).disk().operations();
      forEachCrashPoint(
          operations,
          7,
          at -> {
            Outcome outcome = run(seed, at, SimLsmDisk.SyncMode.HONEST);
            verify(outcome, outcome.disk().afterKill(), outcome.written(), seed, at);
          });
    }
  }

  /**
   * A restarted process reads unsynced state from the page cache and deletes the files that it
   * makes obsolete. Power loss then discards the unsynced state.
   */
  @Test
  void recoveryDeletesNothingBasedOnUnsyncedState() throws IOException {
    for (long seed : SEEDS) {
      long operations = run(seed, Long.MAX_VALUE, SimLsmDisk.SyncMode.HONEST).disk().operations();
      forEachCrashPoint(
          operations,
          3,
          at -> {
            Outcome outcome = run(seed, at, SimLsmDisk.SyncMode.HONEST);
            SimLsmDisk killed = outcome.disk().afterKill();
            killed.losePowerAt(new Random(seed ^ at).nextInt(30));
            try {
              SingleThreadedEngineDriver.open(killed, SingleThreadedEngineDriver.TINY).close();
            } catch (SimLsmDisk.PowerLoss e) {
              assertThat(killed.isDead()).isTrue();
            }
            verify(outcome, killed.afterPowerLoss(), outcome.synced(), seed, at);
          });
    }
  }

  private static void crashEverywhere(long seed, SimLsmDisk.SyncMode sync) throws IOException {
    Outcome whole = run(seed, Long.MAX_VALUE, sync);
    verify(whole, whole.disk().afterPowerLoss(), whole.synced(), seed, -1);
    forEachCrashPoint(
        whole.disk().operations(),
        1,
        at -> {
          Outcome outcome = run(seed, at, sync);
          verify(outcome, outcome.disk().afterPowerLoss(), outcome.synced(), seed, at);
        });
  }

  private interface CrashPointCheck {
    void check(long operation) throws IOException;
  }

  /** Runs a check for every {@code step}th operation, in parallel. */
  private static void forEachCrashPoint(long operations, int step, CrashPointCheck point)
      throws IOException {
    try {
      LongStream.range(0, Math.ceilDiv(operations, (long) step))
          .parallel()
          .forEach(
              i -> {
                try {
                  point.check(i * step);
                } catch (IOException e) {
                  throw new UncheckedIOException(e);
                }
              });
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private static void verify(Outcome outcome, SimLsmDisk disk, int atLeast, long seed, long at)
      throws IOException {
    var random = new Random(seed ^ at);
    SimLsmDisk second = disk;
    try (LsmEngine engine =
        SingleThreadedEngineDriver.open(disk, SingleThreadedEngineDriver.TINY)) {
      int found = StoreReferenceModel.count(engine);
      assertThat(disk.list().stream().filter(name -> name.endsWith(".sst")))
          .as("nothing is left over")
          .hasSize(engine.stats(0).tables());
      assertThat(found)
          .as("seed %s, power lost at %s", seed, at)
          .isBetween(atLeast, outcome.model().size());
      StoreReferenceModel.check(engine, outcome.model().after(found), -1, random, KEYS);

      // Lose power again while the recovered store is in use.
      outcome.model().truncate(found);
      disk.losePowerAt(disk.operations() + random.nextInt(60));
      int synced = found;
      try {
        for (int i = 0; i < 8; i++) {
          if (SingleThreadedEngineDriver.write(
                  engine, List.of(outcome.model().next(random, engine, KEYS, 300)), Durability.SYNC)
              .stream()
              .noneMatch(CompletableFuture::isCompletedExceptionally)) {
            synced = outcome.model().size();
          }
          engine.flush();
          engine.compact();
        }
      } catch (IOException e) {
        assertThat(disk.isDead()).isTrue();
      }
      second = disk.afterPowerLoss();
      try (LsmEngine again =
          SingleThreadedEngineDriver.open(second, SingleThreadedEngineDriver.TINY)) {
        int foundAgain = StoreReferenceModel.count(again);
        assertThat(foundAgain)
            .as("seed %s, power lost at %s and again", seed, at)
            .isBetween(synced, outcome.model().size());
        StoreReferenceModel.check(again, outcome.model().after(foundAgain), -1, random, KEYS);
      }
    } catch (SimLsmDisk.PowerLoss e) {
      assertThat(second).isNotSameAs(disk); // closing the engine on the dead disk
    }
  }

  private static Outcome run(long seed, long powerLossAt, SimLsmDisk.SyncMode sync)
      throws IOException {
    var random = new Random(seed);
    SimLsmDisk disk =
        new SimLsmDisk(seed * 31 + powerLossAt, 1L << 30).losePowerAt(powerLossAt).syncing(sync);
    var model = new StoreReferenceModel();
    int synced = 0;
    int written = 0;
    try (LsmEngine engine =
        SingleThreadedEngineDriver.open(disk, SingleThreadedEngineDriver.TINY)) {
      for (int step = 0; step < 90; step++) {
        switch (random.nextInt(12)) {
          case 0, 1 -> engine.flush();
          case 2, 3 -> engine.compact();
          case 4 -> engine.prepare();
          default -> {
            List<WriteBatch> group = new ArrayList<>();
            for (int left = 1 + random.nextInt(3); left > 0; left--) {
              group.add(model.next(random, engine, KEYS, step % 20 == 0 ? 40_000 : 300));
            }
            // Alternate frequent and rare syncs, which make the log use different kinds of segment.
            boolean often = (step / 30 + seed) % 2 == 0;
            Durability durability =
                random.nextInt(often ? 3 : 16) < (often ? 2 : 1) ? Durability.SYNC : Durability.OS;
            List<CompletableFuture<Long>> done =
                SingleThreadedEngineDriver.write(engine, group, durability);
            if (done.stream().noneMatch(CompletableFuture::isCompletedExceptionally)) {
              written = model.size();
              synced = durability == Durability.SYNC ? written : synced;
            }
          }
        }
      }
    } catch (SimLsmDisk.PowerLoss e) {
      assertThat(disk.isDead()).isTrue();
    }
    return new Outcome(disk, model, synced, written);
  }
}
