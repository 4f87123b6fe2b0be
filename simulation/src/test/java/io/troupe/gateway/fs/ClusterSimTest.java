package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.LongTest;
import io.troupe.testkit.Seeds;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs many seeds of {@link ClusterSim}. */
final class ClusterSimTest {
  /** By disabled rule, where the search for a failing seed would be long. */
  private static final Map<String, Integer> KNOWN_TO_FAIL =
      Map.of(
          "SYNC_FOR_OTHERS",
          84,
          "SYNC_REWRITES",
          196,
          "REQUIRE_SOLE_OPENER",
          123,
          "DRAIN_BEFORE_CHANGE",
          260,
          "DRAIN_BEFORE_RECALL",
          155);

  private static final long SEEDS = 10_000;

  @Test
  void mountsStayCoherentAndKeepWhatWasSynced() {
    AtomicLong fsyncs = new AtomicLong();

    Seeds.each(SEEDS, seed -> fsyncs.addAndGet(run(seed, SafetyRules.ALL).fsyncs()));

    assertThat(fsyncs).hasPositiveValue();
  }

  @Test
  void aSeedRepeatsItsRun() throws IOException {
    for (long seed = 1; seed <= 10; seed++) {
      assertThat(run(seed, SafetyRules.ALL)).isEqualTo(run(seed, SafetyRules.ALL));
    }
  }

  /** The simulators of the parts also detect the rules whose faults need rarer interleavings. */
  @LongTest
  @ParameterizedTest
  @CsvSource({
    "COMPARE_INCARNATIONS, OSD_CRASHES",
    "FLUSH_IN_TURN, OSD_CRASHES",
    "SYNC_FOR_OTHERS, OSD_CRASHES",
    "SYNC_REWRITES, OSD_CRASHES",
    "REMEMBER_WHAT_IS_LEFT, OSD_CRASHES",
    "KEEP_NEWER, OSD_CRASHES",
    "FIRST_TIME_COUNTS, OSD_CRASHES",
    "KEEP_CUTS, OSD_CRASHES",
    "FILL_MEMBERS, REPLICA_SETS",
    "SYNC_COPIES, REPLICA_SETS",
    "COMPARE_INCARNATIONS_OF_COPIES, REPLICA_SETS",
    "WAIT_FOR_A_MAJORITY, REPLICA_SETS",
    "CHANGES_WAIT, CACHED_ATTRIBUTES",
    "WAIT_FOR_EARLIER_RECALLS, CACHED_ATTRIBUTES",
    "MIND_RECALLS_UNDER_WAY, CACHED_ATTRIBUTES",
    "RECALL_ALL_AT_BEGIN, CONTENDED_NAMES",
    "ASK_THE_WRITER, CONTENDED_NAMES",
    "READS_WAIT, CONTENDED_NAMES",
    "READS_WAIT_FOR_THE_BATCH, CONTENDED_NAMES",
    "SHORTEN_TERMS, CONTENDED_NAMES",
    "HAND_BACK, CONTENDED_NAMES",
    "HAND_OVER, CONTENDED_NAMES",
    "MIND_OWN_CHANGES, CONTENDED_NAMES",
    "FORGET_EARLIER_TERMS, CONTENDED_NAMES",
    "END_WITH_THE_TERM, CONTENDED_NAMES",
    "LOOKUPS_ASK_THE_WRITER, CONTENDED_NAMES",
    "CHANGES_ASK_THE_WRITER, CONTENDED_NAMES",
    "MIND_DEFERRED, CONTENDED_NAMES",
    "DEFERRED_FIRST, CONTENDED_NAMES",
    "REQUIRE_SOLE_OPENER, OSD_CRASHES",
    "ORDER_OVERLAPPING_WRITES, OSD_CRASHES",
    "DRAIN_BEFORE_READ, OSD_CRASHES",
    "DRAIN_BEFORE_CHANGE, OSD_CRASHES",
    "DRAIN_BEFORE_SYNC, OSD_CRASHES",
    "DRAIN_BEFORE_RECALL, OSD_CRASHES",
    "DATA_BEFORE_NAME, NONE",
    "DEADLINE_WITHIN_TERM, SILENT_WRITERS",
    "VERIFY_AFTER_LOST_TERM, SILENT_WRITERS",
    "RECOVER_JOURNAL, NEW_FILES",
    "WAIT_FOR_SIZE_RECOVERY, DYING_LOGGERS"
  })
  void detectsADisabledRule(String rule, Focus focus) {
    SafetyRules rules = new SafetyRules(rule);

    assertThat(
            Seeds.anyFails(
                KNOWN_TO_FAIL.getOrDefault(rule, 1), 5_000, n -> run(focus.seed(n), rules)))
        .isTrue();
  }

  private static ClusterSim.Counts run(long seed, SafetyRules rules) throws IOException {
    return new ClusterSim(seed, rules).run();
  }
}
