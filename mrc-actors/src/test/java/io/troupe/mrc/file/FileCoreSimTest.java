package io.troupe.mrc.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.mrc.MrcNodeFixture;
import io.troupe.testkit.SeededSimulationRunner;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A File finishes or ends its stored work without a caller. */
final class FileCoreSimTest {
  private static final int SEEDS = 16;

  /** More events than the truncate and the migration need together without faults. */
  private static final int STEPS = 80;

  @TempDir static Path dir;
  @AutoClose private static MrcNodeFixture node;

  @BeforeAll
  static void start() {
    node = MrcNodeFixture.start(dir);
  }

  @BeforeEach
  void drain() {
    node.draining(FileCoreSim.SOURCE, FileCoreSim.TARGET);
  }

  @Test
  void acceptedWorkSurvivesACrashOrPassivationAtEveryStep() {
    SeededSimulationRunner.each(
        SEEDS,
        seed -> {
          for (int steps = 0; steps < STEPS; steps++) {
            FileCoreSim crashed = afterSteps(seed, steps);
            crashed.crash();
            assertFinishes(crashed);

            FileCoreSim passivated = afterSteps(seed, steps);
            passivated.passivate();
            for (int i = 0; i < STEPS && passivated.isRunning(); i++) {
              passivated.step();
            }
            assertThat(passivated.isRunning()).isFalse();
            assertThat(passivated.isAnswered).isTrue();
            assertFinishes(passivated);
          }
          assertFinishes(afterSteps(seed, STEPS));
        });
  }

  @Test
  void stalledMigrationBacksOffAndEnds() {
    FileCoreSim sim = migrating();
    sim.areOsdsDown = true;

    sim.runFor(Duration.ofMinutes(11));

    assertThat(sim.hasWork()).isFalse();
    assertThat(sim.hasMigrated()).isFalse();
    assertThat(sim.osdRequests).isLessThan(40);
  }

  @Test
  void migrationOutlastsARebootOfItsOsd() {
    FileCoreSim sim = migrating();
    sim.areOsdsDown = true;
    sim.runFor(Duration.ofMinutes(9));

    sim.areOsdsDown = false;

    assertFinishes(sim);
  }

  @Test
  void deletionEndsTheMigration() {
    FileCoreSim sim = migrating();
    sim.isDeleted = true;

    sim.runFor(Duration.ofSeconds(2));

    assertThat(sim.hasWork()).isFalse();
  }

  @Test
  void cancelledDrainEndsTheMigration() {
    FileCoreSim sim = migrating();
    node.online(FileCoreSim.SOURCE, FileCoreSim.TARGET);
    node.upgraded();

    sim.runFor(Duration.ofSeconds(2));

    assertThat(sim.hasWork()).isFalse();
    assertThat(sim.hasMigrated()).isFalse();
  }

  private static FileCoreSim migrating() {
    FileCoreSim sim = new FileCoreSim(node.system(), 0);
    sim.requestMigration();
    sim.runFor(Duration.ofSeconds(2));
    assertThat(sim.isAccepted).isTrue();
    assertThat(sim.stored.migration()).hasValue(1);
    return sim;
  }

  private static FileCoreSim afterSteps(long seed, int steps) {
    FileCoreSim sim = new FileCoreSim(node.system(), seed);
    sim.faultRate = 0.1 * (int) (seed % 4);
    sim.requestMigration();
    for (int i = 0; i < steps; i++) {
      sim.step();
    }
    return sim;
  }

  private static void assertFinishes(FileCoreSim sim) {
    sim.runFor(Duration.ofSeconds(15));
    sim.faultRate = 0;
    sim.runFor(Duration.ofMinutes(1));
    assertThat(sim.hasWork()).as("work is left in %s", sim.stored).isFalse();
    assertThat(sim.hasMigrated() || !sim.isAccepted).as("an accepted migration ends").isTrue();
  }
}
