package io.troupe.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.testkit.LogbackLoggers;
import io.troupe.testkit.SeededSimulationRunner;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Runs thousands of short random workloads of batches (some conditional or rejected), flushes,
 * compactions and checkpoints. Power loss or a disk error interrupts each at a random disk
 * operation, usually twice. Every acknowledged batch must survive, every other batch must be
 * atomic, and every directory that opens must be consistent. {@link StoreCrashPointTest} instead
 * covers every crash point of a few workloads.
 *
 * <p>{@code -Dseeds=} sets the number of seeds; {@code -Dseed=} replays one.
 */
class StoreCrashSimTest {

  private static final int KEYS = 24;
  private static final int STEPS = 40;
  private static final int SEEDS = 10_000;

  /** A checkpoint, and whether it was reported as complete. */
  private record CheckpointAttempt(SimLsmDisk disk, long sequence, boolean done) {}

  /** Silenced, because every run ends with a logged disk failure. */
  private static final Logger LOG = LogbackLoggers.of(Store.class);

  @BeforeAll
  static void disableLogging() {
    LOG.setLevel(Level.OFF);
  }

  @AfterAll
  static void restoreLogging() {
    LOG.setLevel(null);
  }

  @Test
  void batchesAreAtomicAcrossRandomCrashes() {
    SeededSimulationRunner.each(SEEDS, seed -> new Scenario(seed).run());
  }

  private static boolean isAcknowledged(CompletableFuture<Long> done) {
    return done.isDone() && !done.isCompletedExceptionally();
  }

  /** The simulation of one seed. */
  private static final class Scenario {
    private final Random random;
    private final StoreReferenceModel model = new StoreReferenceModel();
    private final List<CheckpointAttempt> copies = new ArrayList<>();
    private final StoreOptions options;
    private int synced;

    Scenario(long seed) {
      this.random = new Random(seed * 0x9e3779b97f4a7c15L);
      // Every other seed retains segments for log tails.
      this.options = SingleThreadedEngineDriver.TINY.withWalRetainBytes(seed % 2 * (128 << 10));
    }

    void run() throws IOException {
      SimLsmDisk disk = new SimLsmDisk(random.nextLong(), 1L << 30);
      boolean fails = random.nextInt(4) == 0;
      int at = random.nextInt(6 * STEPS);
      runUntilCrash(fails ? disk.failAt(at) : disk.losePowerAt(at));
      for (CheckpointAttempt checkpointAttempt : copies) {
        check(checkpointAttempt);
      }
      copies.clear();
      // After a disk error only the process restarts, so the page cache survives.
      SimLsmDisk second = fails ? disk.afterKill() : disk.afterPowerLoss();
      if (random.nextInt(3) > 0) {
        second.losePowerAt(random.nextInt(3 * STEPS));
      }
      runUntilCrash(second);
      for (CheckpointAttempt checkpointAttempt : copies) {
        check(checkpointAttempt);
      }
      try (LsmEngine engine = SingleThreadedEngineDriver.open(second.afterPowerLoss(), options)) {
        verifyRecovered(engine);
      }
    }

    /** Opens and verifies the store, then runs the workload until it ends or the disk fails. */
    private void runUntilCrash(SimLsmDisk disk) throws IOException {
      try (LsmEngine engine = SingleThreadedEngineDriver.open(disk, options)) {
        verifyRecovered(engine);
        for (int step = 0; step < STEPS; step++) {
          step(engine, disk, step);
        }
      } catch (SimLsmDisk.PowerLoss e) {
        assertThat(disk.isDead()).isTrue();
      } catch (IOException e) {
        assertThat(e).hasMessageContaining("injected");
      } catch (StoreException e) {
        if (!disk.hasFailed()) {
          assertThat(e).hasRootCauseInstanceOf(SimLsmDisk.PowerLoss.class);
        }
      }
    }

    /** Asserts that the store holds a prefix of the batches that includes all acknowledged ones. */
    private void verifyRecovered(LsmEngine engine) {
      int found = StoreReferenceModel.count(engine);
      assertThat(found).as("batches found").isBetween(synced, model.size());
      assertThat(engine.lastSequence()).isEqualTo(found);
      StoreReferenceModel.check(engine, model.after(found), -1, random, KEYS);
      model.truncate(found);
      synced = found;
    }

    private void step(LsmEngine engine, SimLsmDisk disk, int step) throws IOException {
      switch (random.nextInt(14)) {
        case 0, 1 -> engine.flush();
        case 2, 3 -> engine.compact();
        case 4 -> engine.prepare();
        case 5 -> engine.rotate();
        case 6 -> {
          if (random.nextInt(3) == 0) {
            copy(engine, disk);
          }
        }
        default -> write(engine, disk, step == STEPS / 2 ? 40_000 : 400);
      }
    }

    private void copy(LsmEngine engine, SimLsmDisk disk) throws IOException {
      SimLsmDisk target = disk.directory();
      copies.add(new CheckpointAttempt(target, 0, false));
      long sequence = engine.checkpoint(target, Optional.empty());
      copies.set(copies.size() - 1, new CheckpointAttempt(target, sequence, true));
    }

    private void write(LsmEngine engine, SimLsmDisk disk, int maxValue) throws IOException {
      List<WriteBatch> group = new ArrayList<>();
      List<Boolean> refused = new ArrayList<>();
      if (random.nextInt(3) == 0) {
        group.add(conditional(engine, model.next(random, engine, KEYS, maxValue), 0));
        refused.add(false);
      }
      // Large groups use a different insertion path.
      int batches = 1 + random.nextInt(random.nextInt(8) == 0 ? 24 : 3);
      for (int left = batches; left > 0; left--) {
        boolean refuse = random.nextInt(8) == 0;
        refused.add(refuse);
        group.add(
            refuse
                ? conditional(
                    engine,
                    new WriteBatch()
                        .put(engine.index("a"), StoreReferenceModel.key(1), new byte[] {66}),
                    1L << 40)
                : model.next(random, engine, KEYS, maxValue));
      }
      Durability durability = random.nextInt(3) > 0 ? Durability.SYNC : Durability.OS;
      List<CompletableFuture<Long>> done =
          SingleThreadedEngineDriver.write(engine, group, durability);
      boolean failed = engine.failure().isPresent() || disk.isDead();
      for (int i = 0; i < done.size() && !failed; i++) {
        assertThat(done.get(i).isCompletedExceptionally())
            .as("batch %s of a group was refused", i)
            .isEqualTo(refused.get(i));
      }
      // One acknowledgement counts for the group, even if power failed before the others.
      boolean acknowledged = done.stream().anyMatch(StoreCrashSimTest::isAcknowledged);
      if (acknowledged && durability == Durability.SYNC) {
        synced = model.size();
      }
    }

    /** Adds a precondition that holds only if {@code wrong} is 0. */
    private WriteBatch conditional(LsmEngine engine, WriteBatch batch, long wrong) {
      Index index =
          engine.index(
              StoreReferenceModel.NAMES.get(random.nextInt(StoreReferenceModel.NAMES.size())));
      byte[] key = StoreReferenceModel.key(random.nextInt(KEYS));
      return batch.expect(
          index,
          key,
          wrong + engine.getVersioned(index, key, -1).map(Versioned::sequence).orElse(0L));
    }

    private void check(CheckpointAttempt checkpointAttempt) throws IOException {
      SimLsmDisk found = checkpointAttempt.disk().afterPowerLoss();
      if (!checkpointAttempt.done() && found.list().isEmpty()) {
        return;
      }
      try (LsmEngine engine =
          SingleThreadedEngineDriver.open(found, SingleThreadedEngineDriver.TINY)) {
        int count = StoreReferenceModel.count(engine);
        if (checkpointAttempt.done()) {
          assertThat(count)
              .as("batches in a checkpoint")
              .isEqualTo((int) checkpointAttempt.sequence());
        }
        assertThat(count).isLessThanOrEqualTo(model.size());
        StoreReferenceModel.check(engine, model.after(count), -1, random, KEYS);
      } catch (IOException e) {
        assertThat(e).hasMessageContaining("not finished");
        assertThat(checkpointAttempt.done()).as("a checkpoint that was done").isFalse();
      }
    }
  }
}
