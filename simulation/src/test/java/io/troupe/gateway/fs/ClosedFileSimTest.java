package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.SeededSimulationRunner;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs many seeds of {@link ClosedFileSim}. */
final class ClosedFileSimTest {
  private static final long SEEDS = 10_000;

  @Test
  void closedFilesSurviveAndReadsReturnOnlyWrittenBytes() {
    AtomicLong keptWrites = new AtomicLong();

    SeededSimulationRunner.each(
        SEEDS, seed -> keptWrites.addAndGet(run(seed, ClusterSimSafetyRules.ALL).keptWrites()));

    assertThat(keptWrites).hasPositiveValue();
  }

  /** In this seed, a client learns of a truncate while one part of its read is being resent. */
  @Test
  void aReadReturnsNoZerosBeyondAConcurrentTruncate() throws IOException {
    assertThat(run(2213, ClusterSimSafetyRules.ALL).keptWrites()).isPositive();
  }

  /** In this seed, a replay fills a part of a block whose other bytes another client has lost. */
  @Test
  void lostBytesBesideAReplayedWriteAreNoZeros() throws IOException {
    assertThat(run(5465, ClusterSimSafetyRules.ALL).keptWrites()).isPositive();
  }

  /** In this seed, a file is unlinked before the reply to its write has arrived. */
  @Test
  void theSizeOfDiscardedDataIsSentWithTheUnlink() throws IOException {
    assertThat(run(8889, ClusterSimSafetyRules.ALL).moments()).isPositive();
  }

  @Test
  void aSeedRepeatsItsRun() throws IOException {
    for (long seed = 1; seed <= 5; seed++) {
      assertThat(run(seed, ClusterSimSafetyRules.ALL))
          .isEqualTo(run(seed, ClusterSimSafetyRules.ALL));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "DATA_BEFORE_NAME, 40",
    "CLOSE_WAITS_IF_PUBLISHED, 1491",
    "KEEP_CLOSED_FILES, 27",
    "REPLAY_AFTER_EVICTION, 5",
    "CHECK_FOR_CONFLICTS, 31",
    "SET_CONFLICTS_ASIDE, 82",
    "DETECT_LOST_DATA, 129",
    "KEEP_UNTIL_DURABLE, 7",
    "SYNC_BATCHES, 113",
    "SYNC_NAMESPACE_CHANGES, 10"
  })
  void detectsADisabledRule(String rule, int firstSeed) throws IOException {
    ClusterSimSafetyRules.assertDetected(rule, firstSeed, ClosedFileSimTest::run);
  }

  private static ClosedFileSim.Counts run(long seed, ClusterSimSafetyRules rules)
      throws IOException {
    return new ClosedFileSim(seed, rules).run();
  }
}
