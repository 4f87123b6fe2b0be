package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.LongTest;
import io.troupe.testkit.SeededSimulationRunner;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs many seeds of {@link ClusterSim}. */
final class ClusterSimTest {
  private static final long SEEDS = 10_000;

  @Test
  void mountsStayCoherentAndKeepWhatWasSynced() {
    AtomicLong fsyncs = new AtomicLong();

    SeededSimulationRunner.each(
        SEEDS, seed -> fsyncs.addAndGet(run(seed, ClusterSimSafetyRules.ALL).fsyncs()));

    assertThat(fsyncs).hasPositiveValue();
  }

  @Test
  void theSegmentIndexStaysCorrectAndFreesNoLiveBlock() {
    SeededSimulationRunner.each(
        120,
        seed -> {
          ClusterSim cluster = new ClusterSim(seed, ClusterSimSafetyRules.ALL);
          cluster.indexSegments();
          cluster.run();
        });
  }

  @Test
  void aSeedRepeatsItsRun() throws IOException {
    for (long seed = 1; seed <= 10; seed++) {
      assertThat(run(seed, ClusterSimSafetyRules.ALL))
          .isEqualTo(run(seed, ClusterSimSafetyRules.ALL));
    }
  }

  /** Other workloads and simulators detect the rules whose faults need rarer interleavings. */
  @LongTest
  @ParameterizedTest
  @CsvSource({
    "COMPARE_INCARNATIONS, OSD_CRASHES, 1",
    "FLUSH_IN_TURN, OSD_CRASHES, 1",
    "SYNC_REWRITES, OSD_CRASHES, 196",
    "REMEMBER_WHAT_IS_LEFT, OSD_CRASHES, 1",
    "LOG_UNSYNCED_WRITES, TAKE_OVER, 1",
    "KEEP_NEWER, OSD_CRASHES, 1",
    "FIRST_TIME_COUNTS, OSD_CRASHES, 1",
    "KEEP_CUTS, OSD_CRASHES, 1",
    "FILL_MEMBERS, REPLICA_SETS, 1",
    "SYNC_COPIES, REPLICA_SETS, 1",
    "COMPARE_INCARNATIONS_OF_COPIES, REPLICA_SETS, 1",
    "WAIT_FOR_A_MAJORITY, REPLICA_SETS, 1",
    "CHANGES_WAIT, CACHED_ATTRIBUTES, 1",
    "WAIT_FOR_EARLIER_RECALLS, CACHED_ATTRIBUTES, 1",
    "MIND_RECALLS_UNDER_WAY, CACHED_ATTRIBUTES, 1",
    "RECALL_ALL_AT_BEGIN, CONTENDED_NAMES, 1",
    "ASK_THE_WRITER, CONTENDED_NAMES, 1",
    "READS_WAIT, CONTENDED_NAMES, 1",
    "READS_WAIT_FOR_THE_BATCH, CONTENDED_NAMES, 1",
    "SHORTEN_TERMS, CONTENDED_NAMES, 1",
    "HAND_BACK, CONTENDED_NAMES, 1",
    "HAND_OVER, CONTENDED_NAMES, 1",
    "MIND_OWN_CHANGES, CONTENDED_NAMES, 1",
    "FORGET_EARLIER_TERMS, CONTENDED_NAMES, 1",
    "END_WITH_THE_TERM, CONTENDED_NAMES, 1",
    "LOOKUPS_ASK_THE_WRITER, CONTENDED_NAMES, 1",
    "CHANGES_ASK_THE_WRITER, CONTENDED_NAMES, 1",
    "MIND_DEFERRED, CONTENDED_NAMES, 1",
    "DEFERRED_FIRST, CONTENDED_NAMES, 1",
    "REQUIRE_SOLE_OPENER, OSD_CRASHES, 123",
    "ORDER_OVERLAPPING_WRITES, OSD_CRASHES, 1",
    "DRAIN_BEFORE_READ, OSD_CRASHES, 1",
    "DRAIN_BEFORE_CHANGE, OSD_CRASHES, 471",
    "DRAIN_BEFORE_SYNC, OSD_CRASHES, 1",
    "DRAIN_BEFORE_RECALL, OSD_CRASHES, 243",
    "DATA_BEFORE_NAME, NONE, 1",
    "DEADLINE_WITHIN_TERM, SILENT_WRITERS, 584",
    "VERIFY_AFTER_LOST_TERM, SILENT_WRITERS, 388",
    "RECOVER_JOURNAL, NEW_FILES, 1",
    "WAIT_FOR_SIZE_RECOVERY, DYING_LOGGERS, 1",
    "WAIT_FOR_CLAIMS, SILENT_CLAIMANTS, 1",
    "RECORD_CLAIMS, SILENT_CLAIMANTS, 96"
  })
  void detectsADisabledRule(String rule, SimScenarioFocus focus, int firstSeed) throws IOException {
    ClusterSimSafetyRules.assertDetected(rule, firstSeed, (n, rules) -> run(focus.seed(n), rules));
  }

  private static ClusterSim.Counts run(long seed, ClusterSimSafetyRules rules) throws IOException {
    return new ClusterSim(seed, rules).run();
  }
}
