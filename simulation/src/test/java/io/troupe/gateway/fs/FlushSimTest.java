package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.gateway.content.Rules;
import io.troupe.osd.store.SimSet;
import io.troupe.testkit.Seeds;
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

  private static final int ALL_OSDS = SimCluster.STRIPING.width();

  @Test
  void whatWasSyncedIsThereWhateverHappens() {
    run(SEEDS_OF_ONE_COPY, false);
  }

  @Test
  void whatWasSyncedIsThereWhateverHappensToSets() {
    run(SEEDS_OF_SETS, true);
  }

  private static void run(long seeds, boolean hasSets) {
    Totals totals = new Totals();
    Seeds.each(
        seeds,
        seed -> {
          int sets = !hasSets ? 0 : seed % 7 == 0 ? ALL_OSDS : 1;
          FlushSim sim = new FlushSim(seed, Rules.ALL, seed % 2 == 0, "", sets);
          sim.stops = true;
          sim.isLate = seed % 3 == 0;
          sim.isBrief = seed % SEEDS_PER_LONG_RUN != 0;
          sim.run();
          totals.add(sim);
        });
    System.out.printf(
        "%s: %,d seeds, %,d steps, %,d flushes that succeeded%n",
        hasSets ? "sets" : "one copy", totals.runs, totals.steps, totals.synced);
    if (hasSets) {
      System.out.printf(
          "sets: %s, %,d seeds in which no call may fail%n", totals.ofSets, totals.calm);
    }
    assertThat(totals.synced).isGreaterThan(2 * totals.runs);
  }

  private static final class Totals {
    final Map<SimSet.Event, Integer> ofSets = new EnumMap<>(SimSet.Event.class);
    long runs;
    long calm;
    long steps;
    long synced;

    synchronized void add(FlushSim sim) {
      runs++;
      calm += sim.isCalm ? 1 : 0;
      steps += sim.steps;
      synced += sim.synced;
      for (SimSet.Event event : SimSet.Event.values()) {
        sim.sets.forEach(set -> ofSets.merge(event, set.count(event), Integer::sum));
      }
    }
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "LOG_UNSYNCED_WRITES")
  void aRuleThatIsLeftOutIsMissed(Rules.Rule rule) {
    requireMissed(rule.name(), knownToFail(rule), seed -> without(rule, seed, 0).run());
  }

  /**
   * Each row has the first seed to try. The two rules about background syncs are omitted, because a
   * set has the data on a majority when it replies.
   */
  @ParameterizedTest
  @CsvSource({
    "COMPARE_INCARNATIONS, 4",
    "SYNC_AGAIN, 5432",
    "TELL_WRITES_OF_A_LOSS, 345",
    "COUNT_WRITES_OF_THEIR_EPOCH, 2491",
    "WAIT_FOR_TRUNCATE, 3040",
    "FLUSH_IN_TURN, 84",
    "SYNC_REWRITES, 761"
  })
  void aRuleOfClientsThatIsLeftOutIsMissedOverSets(Rules.Rule rule, long first) throws IOException {
    new FlushSim(first, Rules.ALL, rule == Rules.Rule.SYNC_REWRITES, "", ALL_OSDS).run();

    requireMissed(rule.name(), first, seed -> without(rule, seed, ALL_OSDS).run());
  }

  @Test
  void aSizeIsReportedAgainAfterAnMrcOutageOverSets() {
    int seeds = 20;

    Seeds.Run correct =
        seed -> new FlushSim(seed, Rules.ALL, false, "", ALL_OSDS).runWithMrcOutage();
    Seeds.Run faulty = seed -> without(Rules.Rule.REPORT_AGAIN, seed, ALL_OSDS).runWithMrcOutage();

    assertThat(Seeds.anyFails(seeds, correct)).as("with all rules").isFalse();
    assertThat(Seeds.anyFails(seeds, faulty)).as("without REPORT_AGAIN").isTrue();
  }

  private static FlushSim without(Rules.Rule rule, long seed, int sets) throws IOException {
    return new FlushSim(seed, Rules.without(rule), rule == Rules.Rule.SYNC_REWRITES, "", sets);
  }

  /** Disables the rules by which an OSD keeps a replay from overwriting newer data. */
  @ParameterizedTest
  @ValueSource(strings = {"KEEP_NEWER", "FIRST_TIME_COUNTS", "KEEP_CUTS"})
  void oldBytesComeOverNewerOnesWhereAnOsdLeavesARuleOut(String rule) {
    requireMissed(rule, 1, seed -> new FlushSim(seed, Rules.ALL, true, rule, 0).run());
  }

  @ParameterizedTest
  @EnumSource(SimSet.Rule.class)
  void aRuleOfSetsThatIsLeftOutIsMissed(SimSet.Rule rule) throws IOException {
    long first = rule == SimSet.Rule.LEAVE_WHEN_FILLED ? 173 : 2;
    new FlushSim(first, Rules.ALL, true, "", 1).run();

    requireMissed(
        rule.name(), first, seed -> new FlushSim(seed, Rules.ALL, true, rule.name(), 1).run());
  }

  private static void requireMissed(String rule, long firstSeed, Seeds.Run run) {
    assertThat(Seeds.anyFails(firstSeed, SEEDS_WITHOUT_A_RULE, run))
        .as("without the rule: " + rule)
        .isTrue();
  }

  /** Returns the first seed to try, since only one in hundreds or thousands detects the fault. */
  private static long knownToFail(Rules.Rule rule) {
    return switch (rule) {
      case COMPARE_INCARNATIONS -> 9;
      case SYNC_AGAIN -> 895;
      case TELL_WRITES_OF_A_LOSS -> 841;
      case COUNT_WRITES_OF_THEIR_EPOCH -> 288;
      case WAIT_FOR_TRUNCATE -> 3003;
      case REPORT_AGAIN -> 5283;
      case FLUSH_IN_TURN -> 7;
      case SYNC_FOR_OTHERS -> 645;
      case REMEMBER_WHAT_IS_LEFT -> 3748;
      case SYNC_REWRITES -> 478;
      case LOG_UNSYNCED_WRITES -> throw new AssertionError("only ClusterSim has takeovers");
    };
  }
}
