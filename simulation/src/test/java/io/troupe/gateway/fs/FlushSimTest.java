package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.gateway.data.FlushSafetyRules;
import io.troupe.osd.replica.SimOsd;
import io.troupe.osd.store.SimReplicaSet;
import io.troupe.testkit.SeededSimulationRunner;
import java.io.IOException;
import java.util.EnumMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks the guarantees of a flush with many seeds of {@link FlushSim}, on single OSDs and on
 * replica sets.
 */
final class FlushSimTest {
  /** 10,000 in total; {@code -Dseeds=} overrides each count. */
  private static final long SEEDS_OF_ONE_COPY = 7_000;

  private static final long SEEDS_OF_SETS = 3_000;

  /** One seed in so many is a long run; the others are brief. */
  private static final int SEEDS_PER_LONG_RUN = 5;

  private static final long SEEDS_WITHOUT_A_RULE = 5_000;

  private static final int ALL_OSDS = FakeSingleFileCluster.STRIPING.width();

  @Test
  void syncedDataSurvivesAllFaults() {
    run(SEEDS_OF_ONE_COPY, false);
  }

  @Test
  void syncedDataSurvivesAllReplicaSetFaults() {
    run(SEEDS_OF_SETS, true);
  }

  private static void run(long seeds, boolean hasSets) {
    Totals totals = new Totals();
    SeededSimulationRunner.each(
        seeds,
        seed -> {
          int sets = !hasSets ? 0 : seed % 7 == 0 ? ALL_OSDS : 1;
          FlushSim sim = new FlushSim(seed, FlushSafetyRules.ALL, seed % 2 == 0, "", sets);
          sim.hasCleanRestarts = true;
          sim.expiresReplayWindow = seed % 3 == 0;
          sim.isBrief = seed % SEEDS_PER_LONG_RUN != 0;
          sim.run();
          totals.add(sim);
        });
    System.out.printf(
        "%s: %,d seeds, %,d steps, %,d flushes that succeeded%n",
        hasSets ? "sets" : "one copy", totals.runs, totals.steps, totals.synced);
    if (hasSets) {
      System.out.printf(
          "sets: %s, %,d seeds in which no call may fail%n", totals.ofSets, totals.failoverOnly);
    }
    assertThat(totals.synced).isGreaterThan(2 * totals.runs);
  }

  private static final class Totals {
    final Map<SimReplicaSet.Event, Integer> ofSets = new EnumMap<>(SimReplicaSet.Event.class);
    long runs;
    long failoverOnly;
    long steps;
    long synced;

    synchronized void add(FlushSim sim) {
      runs++;
      failoverOnly += sim.isFailoverOnly ? 1 : 0;
      steps += sim.steps;
      synced += sim.synced;
      for (SimReplicaSet.Event event : SimReplicaSet.Event.values()) {
        sim.sets.forEach(set -> ofSets.merge(event, set.count(event), Integer::sum));
      }
    }
  }

  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {
        "LOG_UNSYNCED_WRITES",
        "REPORT_AGAIN",
        "SYNC_AGAIN",
        "SYNC_FOR_OTHERS",
        "DETECT_LOST_DATA",
        "ANNOUNCE_HOLES",
        "CHECK_FOR_TRUNCATES"
      })
  void detectsADisabledClientRule(FlushSafetyRules.Rule rule) {
    assertDetected(rule.name(), knownToFail(rule), seed -> without(rule, seed, 0).run());
  }

  /**
   * Each row has the first seed to try. The two rules about background syncs are omitted, because a
   * set has the data on a majority when it replies.
   */
  @ParameterizedTest
  @CsvSource({
    "COMPARE_INCARNATIONS, 4",
    "TELL_WRITES_OF_A_LOSS, 376",
    "COUNT_WRITES_OF_THEIR_EPOCH, 3699",
    "WAIT_FOR_TRUNCATE, 3040",
    "FLUSH_IN_TURN, 84",
    "SYNC_REWRITES, 824"
  })
  void detectsADisabledClientRuleWithReplicaSets(FlushSafetyRules.Rule rule, long first)
      throws IOException {
    new FlushSim(
            first, FlushSafetyRules.ALL, rule == FlushSafetyRules.Rule.SYNC_REWRITES, "", ALL_OSDS)
        .run();

    assertDetected(rule.name(), first, seed -> without(rule, seed, ALL_OSDS).run());
  }

  /** Random faults too rarely last long enough to expose this rule. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSizeIsReportedAgainAfterAnMrcOutage(boolean isReplicated) {
    int sets = isReplicated ? ALL_OSDS : 0;
    int seeds = 20;

    SeededSimulationRunner.Run correct =
        seed -> new FlushSim(seed, FlushSafetyRules.ALL, false, "", sets).runWithMrcOutage();
    SeededSimulationRunner.Run faulty =
        seed -> without(FlushSafetyRules.Rule.REPORT_AGAIN, seed, sets).runWithMrcOutage();

    assertThat(SeededSimulationRunner.anyFails(seeds, correct)).as("with all rules").isFalse();
    assertThat(SeededSimulationRunner.anyFails(seeds, faulty)).as("without REPORT_AGAIN").isTrue();
  }

  /** Fewer than one in a thousand random runs exposes this rule. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void writesStayUnsyncedAfterAFailedSync(boolean isReplicated) {
    int sets = isReplicated ? ALL_OSDS : 0;
    int seeds = 20;

    SeededSimulationRunner.Run correct =
        seed -> new FlushSim(seed, FlushSafetyRules.ALL, false, "", sets).runWithFailedSync();
    SeededSimulationRunner.Run faulty =
        seed -> without(FlushSafetyRules.Rule.SYNC_AGAIN, seed, sets).runWithFailedSync();

    assertThat(SeededSimulationRunner.anyFails(seeds, correct)).as("with all rules").isFalse();
    assertThat(SeededSimulationRunner.anyFails(seeds, faulty)).as("without SYNC_AGAIN").isTrue();
  }

  /** Only a writer that dies after its close leaves its data to another client's fsync. */
  @Test
  void anFsyncCoversWhatADeadClientHasClosed() {
    int seeds = 20;

    assertThat(SeededSimulationRunner.anyFails(seeds, seed -> syncForDeadWriter(seed, "")))
        .as("with all rules")
        .isFalse();
    assertThat(
            SeededSimulationRunner.anyFails(
                seeds, seed -> syncForDeadWriter(seed, "SYNC_FOR_OTHERS")))
        .as("without SYNC_FOR_OTHERS")
        .isTrue();
  }

  private static void syncForDeadWriter(long seed, String disabledRule) throws IOException {
    ScriptedClusterSim run =
        new ScriptedClusterSim(
            seed, true, new ClusterSimSafetyRules(disabledRule), ClusterSimSettings.DEFAULT);
    ScriptedClusterSim.File writer = run.open(run.cluster.mounts.getLast());
    writer.store(1);
    run.await(writer.write(2)).orThrow();
    run.await(writer.close()).orThrow();
    writer.mount.losePower(1_000, () -> {});

    ScriptedClusterSim.File other = run.open(run.second);
    run.await(other.fsync()).orThrow();
    run.cluster.osds.forEach(SimOsd::losePower);

    assertThat(run.await(other.read()).orThrow()).isEqualTo(2);
  }

  private static FlushSim without(FlushSafetyRules.Rule rule, long seed, int sets)
      throws IOException {
    return new FlushSim(
        seed,
        FlushSafetyRules.without(rule),
        rule == FlushSafetyRules.Rule.SYNC_REWRITES
            || rule == FlushSafetyRules.Rule.KEEP_UNTIL_DURABLE,
        "",
        sets);
  }

  /** Disables the rules by which an OSD keeps a replay from overwriting newer data. */
  @ParameterizedTest
  @ValueSource(strings = {"KEEP_NEWER", "FIRST_TIME_COUNTS", "KEEP_CUTS"})
  void detectsADisabledReplayOrderRule(String rule) {
    assertDetected(rule, 1, seed -> new FlushSim(seed, FlushSafetyRules.ALL, true, rule, 0).run());
  }

  @ParameterizedTest
  @EnumSource(SimReplicaSet.Rule.class)
  void detectsADisabledReplicaSetRule(SimReplicaSet.Rule rule) throws IOException {
    long first = rule == SimReplicaSet.Rule.LEAVE_WHEN_FILLED ? 173 : 2;
    new FlushSim(first, FlushSafetyRules.ALL, true, "", 1).run();

    assertDetected(
        rule.name(),
        first,
        seed -> new FlushSim(seed, FlushSafetyRules.ALL, true, rule.name(), 1).run());
  }

  private static void assertDetected(String rule, long firstSeed, SeededSimulationRunner.Run run) {
    assertThat(SeededSimulationRunner.anyFails(firstSeed, SEEDS_WITHOUT_A_RULE, run))
        .as("without the rule: " + rule)
        .isTrue();
  }

  /** Returns the first seed to try, since only one in hundreds or thousands detects the fault. */
  private static long knownToFail(FlushSafetyRules.Rule rule) {
    return switch (rule) {
      case COMPARE_INCARNATIONS -> 9;

      case TELL_WRITES_OF_A_LOSS -> 886;
      case COUNT_WRITES_OF_THEIR_EPOCH -> 481;
      case WAIT_FOR_TRUNCATE -> 3003;
      case REPORT_AGAIN, SYNC_AGAIN, SYNC_FOR_OTHERS ->
          throw new AssertionError("has a scripted test");
      case FLUSH_IN_TURN -> 7;

      case REMEMBER_WHAT_IS_LEFT -> 3748;
      case SYNC_REWRITES -> 629;
      case KEEP_UNTIL_DURABLE -> 1;
      case DETECT_LOST_DATA, ANNOUNCE_HOLES, CHECK_FOR_TRUNCATES ->
          throw new AssertionError("needs the real MRC of ClusterSim");
      case LOG_UNSYNCED_WRITES -> throw new AssertionError("only ClusterSim has takeovers");
    };
  }
}
