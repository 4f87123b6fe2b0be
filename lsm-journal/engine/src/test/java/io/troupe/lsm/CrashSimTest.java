package io.troupe.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.troupe.lsm.disk.SimDisk;
import io.troupe.testkit.Loggers;
import io.troupe.testkit.Seeds;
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
 * atomic, and every directory that opens must be consistent. {@link CrashTest} instead covers every
 * crash point of a few workloads.
 *
 * <p>{@code -Dseeds=} sets the number of seeds; {@code -Dseed=} replays one.
 */
class CrashSimTest {

  private static final int KEYS = 24;
  private static final int STEPS = 40;
  private static final int SEEDS = 10_000;

  /** A checkpoint, and whether it was reported as complete. */
  private record Copy(SimDisk disk, long sequence, boolean done) {}

  /** Silenced, because every run ends with a logged disk failure. */
  private static final Logger LOG = Loggers.of(Store.class);

  @BeforeAll
  static void quiet() {
    LOG.setLevel(Level.OFF);
  }

  @AfterAll
  static void loud() {
    LOG.setLevel(null);
  }

  @Test
  void everyBatchIsWholeOrAbsentInThousandsOfLives() {
    Seeds.each(SEEDS, seed -> new Life(seed).run());
  }

  private static boolean isAcknowledged(CompletableFuture<Long> done) {
    return done.isDone() && !done.isCompletedExceptionally();
  }

  /** The simulation of one seed. */
  private static final class Life {
    private final Random random;
    private final Model model = new Model();
    private final List<Copy> copies = new ArrayList<>();
    private final StoreOptions options;
    private int synced;

    Life(long seed) {
      this.random = new Random(seed * 0x9e3779b97f4a7c15L);
      // Every other seed retains segments for log tails.
      this.options = EngineRun.TINY.withWalRetainBytes(seed % 2 * (128 << 10));
    }

    void run() throws IOException {
      SimDisk disk = new SimDisk(random.nextLong(), 1L << 30);
      boolean fails = random.nextInt(4) == 0;
      int at = random.nextInt(6 * STEPS);
      live(fails ? disk.failAt(at) : disk.losePowerAt(at));
      for (Copy copy : copies) {
        check(copy);
      }
      copies.clear();
      // After a disk error only the process restarts, so the page cache survives.
      SimDisk second = fails ? disk.afterKill() : disk.afterPowerLoss();
      if (random.nextInt(3) > 0) {
        second.losePowerAt(random.nextInt(3 * STEPS));
      }
      live(second);
      for (Copy copy : copies) {
        check(copy);
      }
      try (Engine engine = EngineRun.open(second.afterPowerLoss(), options)) {
        take(engine);
      }
    }

    /** Opens and verifies the store, then runs the workload until it ends or the disk fails. */
    private void live(SimDisk disk) throws IOException {
      try (Engine engine = EngineRun.open(disk, options)) {
        take(engine);
        for (int step = 0; step < STEPS; step++) {
          step(engine, disk, step);
        }
      } catch (SimDisk.PowerLoss e) {
        assertThat(disk.isDead()).isTrue();
      } catch (IOException e) {
        assertThat(e).hasMessageContaining("injected");
      } catch (StoreException e) {
        if (!disk.hasFailed()) {
          assertThat(e).hasRootCauseInstanceOf(SimDisk.PowerLoss.class);
        }
      }
    }

    /** Asserts that the store holds a prefix of the batches that includes all acknowledged ones. */
    private void take(Engine engine) {
      int found = Model.count(engine);
      assertThat(found).as("batches found").isBetween(synced, model.size());
      assertThat(engine.lastSequence()).isEqualTo(found);
      Model.check(engine, model.after(found), -1, random, KEYS);
      model.cut(found);
      synced = found;
    }

    private void step(Engine engine, SimDisk disk, int step) throws IOException {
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

    private void copy(Engine engine, SimDisk disk) throws IOException {
      SimDisk target = disk.directory();
      copies.add(new Copy(target, 0, false));
      long sequence = engine.checkpoint(target, Optional.empty());
      copies.set(copies.size() - 1, new Copy(target, sequence, true));
    }

    private void write(Engine engine, SimDisk disk, int maxValue) throws IOException {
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
                    new WriteBatch().put(engine.index("a"), Model.key(1), new byte[] {66}),
                    1L << 40)
                : model.next(random, engine, KEYS, maxValue));
      }
      Durability durability = random.nextInt(3) > 0 ? Durability.SYNC : Durability.OS;
      List<CompletableFuture<Long>> done = EngineRun.write(engine, group, durability);
      boolean failed = engine.failure().isPresent() || disk.isDead();
      for (int i = 0; i < done.size() && !failed; i++) {
        assertThat(done.get(i).isCompletedExceptionally())
            .as("batch %s of a group was refused", i)
            .isEqualTo(refused.get(i));
      }
      // One acknowledgement counts for the group, even if power failed before the others.
      boolean told = done.stream().anyMatch(CrashSimTest::isAcknowledged);
      if (told && durability == Durability.SYNC) {
        synced = model.size();
      }
    }

    /** Adds a precondition that holds only if {@code wrong} is 0. */
    private WriteBatch conditional(Engine engine, WriteBatch batch, long wrong) {
      Index index = engine.index(Model.NAMES.get(random.nextInt(Model.NAMES.size())));
      byte[] key = Model.key(random.nextInt(KEYS));
      return batch.expect(
          index,
          key,
          wrong + engine.getVersioned(index, key, -1).map(Versioned::sequence).orElse(0L));
    }

    private void check(Copy copy) throws IOException {
      SimDisk found = copy.disk().afterPowerLoss();
      if (!copy.done() && found.list().isEmpty()) {
        return;
      }
      try (Engine engine = EngineRun.open(found, EngineRun.TINY)) {
        int count = Model.count(engine);
        if (copy.done()) {
          assertThat(count).as("batches in a checkpoint").isEqualTo((int) copy.sequence());
        }
        assertThat(count).isLessThanOrEqualTo(model.size());
        Model.check(engine, model.after(count), -1, random, KEYS);
      } catch (IOException e) {
        assertThat(e).hasMessageContaining("not finished");
        assertThat(copy.done()).as("a checkpoint that was done").isFalse();
      }
    }
  }
}
