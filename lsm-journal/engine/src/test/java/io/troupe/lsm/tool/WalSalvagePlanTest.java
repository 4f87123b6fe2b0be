package io.troupe.lsm.tool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.troupe.lsm.wal.WalSalvageScanner;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The rules of {@link WalSalvagePlan}. */
class WalSalvagePlanTest {

  private static WalSalvagePlan plan(List<WalSalvagePlan.Segment> segments, long covered) {
    return WalSalvagePlan.of(segments, covered, 0);
  }

  @Test
  void reportsGapUpToRecordedLogEnd() {
    List<WalSalvagePlan.Segment> segments = List.of(segment(3, frame(5, 2, 4, 5)));

    assertThat(WalSalvagePlan.of(segments, 4, 6).gaps()).isEmpty();
    WalSalvagePlan cut = WalSalvagePlan.of(segments, 4, 9);
    assertThat(cut.gaps()).containsExactly(new WalSalvagePlan.Gap(3, 100, 7, 9));
    assertThat(cut.end()).isEqualTo(9);
    assertThat(WalSalvagePlan.of(List.of(), 4, 9).gaps())
        .containsExactly(new WalSalvagePlan.Gap(0, 0, 5, 9));
  }

  @Test
  void replaysIntactLogCompletely() {
    WalSalvagePlan plan =
        plan(
            List.of(
                segment(1, frame(1, 2, 0, 1), frame(3, 1, 2, 1)), segment(2, frame(4, 1, 3, 4))),
            0);

    assertThat(used(plan)).containsExactly(1L, 3L, 4L);
    assertThat(plan.gaps()).isEmpty();
    assertThat(plan.end()).isEqualTo(4);
  }

  @Test
  void flushedBatchesAreNotLost() {
    WalSalvagePlan plan = plan(List.of(segment(3, frame(8, 3, 7, 8), frame(11, 1, 10, 8))), 9);

    assertThat(plan.gaps()).isEmpty();
    assertThat(used(plan)).containsExactly(8L, 11L);
  }

  @Test
  void reportsDurableGapAndReplaysLaterFrames() {
    WalSalvagePlan plan = plan(List.of(segment(1, frame(1, 1, 0, 1), frame(4, 1, 3, 1))), 0);

    assertThat(used(plan)).containsExactly(1L, 4L);
    assertThat(plan.gaps()).containsExactly(new WalSalvagePlan.Gap(1, 100, 2, 3));
  }

  @Test
  void unsyncedGapIsTornTail() {
    WalSalvagePlan plan = plan(List.of(segment(1, frame(1, 1, 0, 1), frame(3, 1, 1, 1))), 0);

    assertThat(used(plan)).containsExactly(1L);
    assertThat(plan.gaps()).isEmpty();
    assertThat(plan.end()).isEqualTo(1);
  }

  @Test
  void reassignedNumbersComeFromLaterSegment() {
    WalSalvagePlan plan =
        plan(
            List.of(
                segment(1, frame(1, 1, 0, 1), frame(3, 1, 1, 1)), segment(2, frame(2, 2, 1, 2))),
            0);

    assertThat(plan.used())
        .extracting(
            WalSalvagePlan.SelectedFrame::segment, selectedFrame -> selectedFrame.frame().first())
        .containsExactly(tuple(1L, 1L), tuple(2L, 2L));
    assertThat(plan.gaps()).isEmpty();
  }

  @Test
  void laterSegmentProvesEarlierGapsWereDurable() {
    WalSalvagePlan plan =
        plan(
            List.of(
                segment(1, frame(1, 1, 0, 1), frame(3, 1, 1, 1)), segment(2, frame(5, 1, 4, 5))),
            0);

    assertThat(used(plan)).containsExactly(1L, 3L, 5L);
    assertThat(plan.gaps())
        .containsExactly(
            new WalSalvagePlan.Gap(1, 100, 2, 2), new WalSalvagePlan.Gap(1, 100, 4, 4));
  }

  @Test
  void ignoresFramesOfAnotherEpoch() {
    var foreign = new WalSalvageScanner.Frame(200, 3, 1, 9, 1, 7, true);
    WalSalvagePlan plan =
        plan(List.of(new WalSalvagePlan.Segment(1, 100, List.of(frame(1, 1, 0, 1), foreign))), 0);

    assertThat(used(plan)).containsExactly(1L);
  }

  @Test
  void theSealShowsThatTheLastFrameIsLost() {
    WalSalvagePlan plan = plan(List.of(segment(1, frame(1, 1, 0, 1), frame(4, 0, 3, 1))), 0);

    assertThat(plan.gaps()).containsExactly(new WalSalvagePlan.Gap(1, 100, 2, 3));
    assertThat(plan.end()).isEqualTo(3);
  }

  @Test
  void reportsGapBeforeFirstSegment() {
    WalSalvagePlan plan = plan(List.of(segment(5, frame(9, 1, 8, 9))), 6);

    assertThat(plan.gaps())
        .extracting(WalSalvagePlan.Gap::from, WalSalvagePlan.Gap::through)
        .hasSize(1);
    assertThat(plan.gaps().getFirst().from()).isEqualTo(7);
    assertThat(plan.gaps().getFirst().through()).isEqualTo(8);
  }

  @Test
  void laterSegmentWinsEvenOverIntactFrames() {
    WalSalvagePlan plan =
        plan(
            List.of(
                segment(1, frame(1, 1, 0, 1), frame(2, 1, 1, 1), frame(3, 1, 2, 1)),
                segment(2, frame(3, 1, 2, 3), frame(4, 1, 3, 3))),
            0);

    assertThat(plan.used())
        .extracting(
            WalSalvagePlan.SelectedFrame::segment, selectedFrame -> selectedFrame.frame().first())
        .containsExactly(tuple(1L, 1L), tuple(1L, 2L), tuple(2L, 3L), tuple(2L, 4L));
  }

  /** A discarded torn tail must not substitute for frames that were written and lost later. */
  @Test
  void usesRecordedSegmentStart() {
    WalSalvagePlan plan =
        plan(
            List.of(
                segment(1, frame(1, 1, 0, 1), frame(2, 2, 1, 1)),
                new WalSalvagePlan.Segment(2, 300, List.of(frame(4, 1, 3, 2)))),
            0);

    assertThat(plan.used())
        .extracting(
            WalSalvagePlan.SelectedFrame::segment, selectedFrame -> selectedFrame.frame().first())
        .containsExactly(tuple(1L, 1L), tuple(2L, 4L));
    assertThat(plan.gaps()).containsExactly(new WalSalvagePlan.Gap(2, 300, 2, 3));
  }

  @Test
  void newSegmentProvesPreviousWasDurable() {
    WalSalvagePlan plan =
        plan(
            List.of(
                new WalSalvagePlan.Segment(1, 200, List.of(frame(1, 1, 0, 1))),
                new WalSalvagePlan.Segment(2, 300, List.of(frame(4, 1, 0, 4)))),
            0);

    assertThat(used(plan)).containsExactly(1L, 4L);
    assertThat(plan.gaps()).containsExactly(new WalSalvagePlan.Gap(1, 200, 2, 3));
  }

  @Test
  void noBatchIsAppliedTwice() {
    WalSalvagePlan plan =
        plan(
            List.of(
                segment(1, frame(1, 2, 0, 1), frame(2, 1, 1, 1), frame(3, 1, 2, 1)),
                segment(2, frame(4, 1, 3, 4), frame(5, 0, 4, 4))),
            0);

    assertThat(used(plan)).containsExactly(1L, 3L, 4L); // the empty seal frame is skipped too
    assertThat(plan.end()).isEqualTo(4);
  }

  @Test
  void reportsOnlyUnflushedPartOfGap() {
    WalSalvagePlan.Segment gap = segment(1, frame(1, 1, 0, 1), frame(5, 1, 4, 1));

    assertThat(plan(List.of(gap), 4).gaps()).isEmpty();
    assertThat(used(plan(List.of(gap), 4))).containsExactly(1L, 5L);
    assertThat(plan(List.of(gap), 3).gaps()).containsExactly(new WalSalvagePlan.Gap(1, 100, 4, 4));
  }

  @Test
  void ignoresFramesAfterTornTailEvenIfGapWasFlushed() {
    WalSalvagePlan plan = plan(List.of(segment(1, frame(1, 1, 0, 1), frame(5, 1, 1, 1))), 4);

    assertThat(used(plan)).containsExactly(1L);
    assertThat(plan.gaps()).isEmpty();
    assertThat(plan.end()).isEqualTo(4);
  }

  private static List<Long> used(WalSalvagePlan plan) {
    List<Long> used = new ArrayList<>();
    plan.used().forEach(selectedFrame -> used.add(selectedFrame.frame().first()));
    return used;
  }

  private static WalSalvagePlan.Segment segment(long number, WalSalvageScanner.Frame... frames) {
    return new WalSalvagePlan.Segment(number, 100, List.of(frames));
  }

  private static WalSalvageScanner.Frame frame(long first, int count, long durable, long start) {
    return new WalSalvageScanner.Frame(
        (int) (4096 + 100 * first), first, count, durable, start, 0, false);
  }
}
