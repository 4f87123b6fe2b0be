package io.troupe.node.cli.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.replica.CodingStatus;
import io.troupe.node.cli.cluster.CodedSetsReport;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class CodingRunTest {
  private static final int SET = 22_001;
  private static final CodedSetsReport SILENT =
      new CodedSetsReport(Map.of(), Map.of(SET, "no master"), Map.of());

  private final CodingRun run = new CodingRun();

  private static CodedSetsReport report(long waiting, int open, int codedBelow, String... blocked) {
    return new CodedSetsReport(
        Map.of(
            SET,
            new CodingStatus(
                waiting,
                0,
                0,
                0,
                1,
                List.of(),
                open,
                codedBelow,
                Arrays.stream(blocked).findFirst())),
        Map.of(),
        Map.of());
  }

  @Test
  void keepsItsGoalThroughLaterWritesAndAFailover() {
    run.update(report(100, 7, 5), set -> true, Duration.ZERO);
    run.update(SILENT, set -> true, Duration.ofSeconds(30));
    run.update(report(40, 12, 0), set -> true, Duration.ofSeconds(31));

    assertThat(run.hasEnded()).isFalse();
    assertThat(run.goal(SET)).isEqualTo(8);
    assertThat(run.doneBytes()).isEqualTo(60);

    run.update(report(500, 20, 8), set -> true, Duration.ofSeconds(32));

    assertThat(run.hasEnded()).isTrue();
    assertThat(run.failure()).isEmpty();
  }

  @Test
  void reportsAFinishedSetThatMissesTheLastRound() {
    run.update(report(100, 7, 5), set -> true, Duration.ZERO);
    assertThat(run.withFinishedSets(SILENT)).isEqualTo(SILENT);
    CodedSetsReport finished = report(0, 8, 8);
    run.update(finished, set -> true, Duration.ofSeconds(1));
    run.update(SILENT, set -> true, Duration.ofSeconds(2));

    assertThat(run.withFinishedSets(SILENT)).isEqualTo(finished);
    run.update(SILENT, set -> true, Duration.ofMinutes(1));
    assertThat(run.withFinishedSets(SILENT)).as("an old answer is not reported").isEqualTo(SILENT);
  }

  @Test
  void failsOnlyWhenASetStaysBlocked() {
    run.update(report(100, 7, 5, "add an OSD"), set -> true, Duration.ZERO);
    run.update(report(100, 7, 5, "add an OSD"), set -> true, CodingRun.MAX_BLOCKED);
    assertThat(run.hasEnded()).isFalse();

    run.update(report(100, 7, 5, "add an OSD"), set -> true, CodingRun.MAX_BLOCKED.plusSeconds(1));

    assertThat(run.hasEnded()).isTrue();
    assertThat(run.failure()).contains("add an OSD");
  }

  @Test
  void outlastsBriefLossesOfTheQuorum() {
    run.update(report(100, 7, 5), set -> true, Duration.ZERO);

    for (int second = 1; second <= 100; second++) {
      boolean hasQuorum = second % 20 == 0;
      run.update(SILENT, set -> hasQuorum, Duration.ofSeconds(second));

      assertThat(run.hasEnded()).as("after %d s", second).isFalse();
    }
  }

  @Test
  void doesNotCountAFailoverAsTimeThatTheNewMasterWasBlocked() {
    run.update(report(100, 7, 5, "add an OSD"), set -> true, Duration.ZERO);
    run.update(SILENT, set -> true, Duration.ofSeconds(40));

    run.update(report(100, 8, 0, "add an OSD"), set -> true, Duration.ofSeconds(41));
    run.update(report(100, 8, 0, "add an OSD"), set -> true, Duration.ofSeconds(60));

    assertThat(run.hasEnded()).isFalse();
  }

  @Test
  void failsWhenASetNeverAnswers() {
    run.update(SILENT, set -> true, Duration.ZERO);
    assertThat(run.hasEnded()).isFalse();

    run.update(SILENT, set -> true, CodingRun.MAX_SILENCE.plusSeconds(1));

    assertThat(run.failure().orElseThrow()).contains("no master");
  }

  @Test
  void doesNotWaitLongForASetWithoutAQuorum() {
    run.update(SILENT, set -> false, Duration.ZERO);
    run.update(SILENT, set -> false, CodingRun.MAX_BLOCKED.plusSeconds(1));

    assertThat(run.failure()).isPresent();
  }
}
