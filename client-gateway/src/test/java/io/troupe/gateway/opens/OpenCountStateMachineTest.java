package io.troupe.gateway.opens;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.volume.SessionOpenCount;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.SessionOpenCountFixtures;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class OpenCountStateMachineTest {
  private static final PartitionServerIncarnation FIRST =
      new PartitionServerIncarnation(new MasterEpoch(1), 7, 0);
  private static final PartitionServerIncarnation SECOND =
      new PartitionServerIncarnation(new MasterEpoch(1), 8, 0);

  private final OpenCountStateMachine opens = new OpenCountStateMachine();

  private OpenCountStateMachine.PendingOpen begin(long inode) {
    return opens.begin(OptionalLong.of(inode));
  }

  private void open(long inode) {
    opens.opened(begin(inode), inode);
  }

  /** Polls the Volume, which replies with that incarnation. */
  private void pollReturns(PartitionServerIncarnation incarnation) {
    assertThat(opens.beginPoll()).isTrue();
    opens.onIncarnation(incarnation);
  }

  private OpenCountStateMachine.Page page(SessionOpenCount... files) {
    OpenCountStateMachine.Page page = opens.nextPage().orElseThrow();
    assertThat(page.files()).containsExactlyInAnyOrder(files);
    return page;
  }

  private static List<Long> closing(Optional<OpenCountStateMachine.CloseBatch> sent) {
    return sent.orElseThrow().inodes();
  }

  private void assertNothingToReport() {
    assertThat(opens.nextPage()).isEmpty();
  }

  @Test
  void pollsOnlyWhileFilesAreOpen() {
    assertThat(opens.beginPoll()).isFalse();
    open(1);
    assertThat(opens.beginPoll()).isTrue();
    assertThat(opens.beginPoll()).as("while an answer is awaited").isFalse();
    opens.onIncarnation(FIRST);
    opens.onReported(page(SessionOpenCountFixtures.create(1, 1)));

    opens.onClosed(opens.close(List.of(1L)).orElseThrow());

    assertThat(opens.beginPoll()).isFalse();
  }

  @Test
  void unchangedIncarnationNeedsNoReport() {
    open(1);
    pollReturns(FIRST);
    opens.onReported(page(SessionOpenCountFixtures.create(1, 1)));
    open(1);

    pollReturns(FIRST);

    assertNothingToReport();
    open(2);
    pollReturns(SECOND);
    page(SessionOpenCountFixtures.create(1, 2), SessionOpenCountFixtures.create(2, 1));
  }

  @Test
  void reportsManyFilesOnePageAtATime() {
    int files = 2 * VolumeCommand.MAX_REOPENED + 1;
    for (int i = 0; i < files; i++) {
      open(i);
    }
    pollReturns(FIRST);
    List<SessionOpenCount> reported = new ArrayList<>();
    long round = 0;
    for (int size : List.of(VolumeCommand.MAX_REOPENED, VolumeCommand.MAX_REOPENED, 1)) {
      OpenCountStateMachine.Page page = opens.nextPage().orElseThrow();
      assertNothingToReport();
      assertThat(page.files()).hasSize(size);
      assertThat(page.round()).isGreaterThan(round);
      round = page.round();
      reported.addAll(page.files());
      opens.onReported(page);
    }
    assertNothingToReport();
    assertThat(reported).hasSize(files).doesNotHaveDuplicates();
  }

  @Test
  void unacknowledgedPageIsRepeatedInALaterRound() {
    open(1);
    pollReturns(FIRST);
    OpenCountStateMachine.Page page = page(SessionOpenCountFixtures.create(1, 1));
    opens.onReportFailed(page);

    OpenCountStateMachine.Page again = page(SessionOpenCountFixtures.create(1, 1));

    assertThat(again.round()).isGreaterThan(page.round());
    opens.onReported(page); // late
    assertNothingToReport();
    opens.onReported(again);
    assertThat(closing(opens.close(List.of(1L)))).containsExactly(1L);
  }

  @Test
  void closeWaitsUntilItsFileIsReported() {
    open(1);
    open(1);
    open(2);
    pollReturns(FIRST);
    OpenCountStateMachine.Page page =
        page(SessionOpenCountFixtures.create(1, 2), SessionOpenCountFixtures.create(2, 1));

    assertThat(opens.close(List.of(1L))).isEmpty();
    assertThat(opens.hasQueuedCloses()).isTrue();
    opens.onReportFailed(page);
    assertThat(opens.close(List.of(2L))).isEmpty();

    assertThat(
            closing(
                opens.onReported(
                    page(
                        SessionOpenCountFixtures.create(1, 2),
                        SessionOpenCountFixtures.create(2, 1)))))
        .containsExactly(1L, 2L);
    assertThat(opens.hasQueuedCloses()).isFalse();
  }

  @Test
  void fileIsNotReportedWhileItsCloseIsInFlight() {
    open(1);
    open(1);
    open(2);
    pollReturns(FIRST);
    opens.onReported(
        page(SessionOpenCountFixtures.create(1, 2), SessionOpenCountFixtures.create(2, 1)));
    OpenCountStateMachine.CloseBatch closes = opens.close(List.of(1L)).orElseThrow();
    pollReturns(SECOND);
    opens.onReported(page(SessionOpenCountFixtures.create(2, 1)));
    assertNothingToReport();

    opens.onClosed(closes);

    page(SessionOpenCountFixtures.create(1, 1));
  }

  @Test
  void openThatSpansARestartIsReported() {
    OpenCountStateMachine.PendingOpen before = begin(1);
    pollReturns(FIRST);
    opens.opened(before, 1);
    opens.onReported(page(SessionOpenCountFixtures.create(1, 1)));

    open(1);
    assertNothingToReport();
  }

  @Test
  void openConcurrentWithAReportIsReportedAgain() {
    open(1);
    pollReturns(FIRST);
    opens.onReported(page(SessionOpenCountFixtures.create(1, 1)));
    pollReturns(SECOND);
    OpenCountStateMachine.Page page = page(SessionOpenCountFixtures.create(1, 1));
    OpenCountStateMachine.PendingOpen known = begin(1);
    OpenCountStateMachine.PendingOpen created = opens.begin(OptionalLong.empty());
    opens.onReported(page);
    opens.opened(known, 1);
    OpenCountStateMachine.Page second = page(SessionOpenCountFixtures.create(1, 2));
    opens.onReported(second);
    opens.opened(created, 1);

    opens.onReported(page(SessionOpenCountFixtures.create(1, 3)));

    assertNothingToReport();
  }

  @Test
  void staleIncarnationIsPolledAgain() {
    open(1);
    pollReturns(FIRST);
    OpenCountStateMachine.Page page = page(SessionOpenCountFixtures.create(1, 1));
    opens.onReportStale(page);
    assertNothingToReport();

    pollReturns(SECOND);

    assertThat(page(SessionOpenCountFixtures.create(1, 1)).incarnation()).isEqualTo(SECOND);
  }

  @Test
  void ignoresAcknowledgementsOfAnOldIncarnation() {
    open(1);
    pollReturns(FIRST);
    OpenCountStateMachine.Page page = page(SessionOpenCountFixtures.create(1, 1));
    pollReturns(SECOND);

    assertThat(opens.close(List.of(1L))).isEmpty();
    opens.onReported(page);

    assertThat(closing(opens.onReported(page(SessionOpenCountFixtures.create(1, 1)))))
        .containsExactly(1L);
  }

  @Test
  void closeIsResentWithTheSameNumberUntilAcknowledged() {
    open(1);
    open(1);
    pollReturns(FIRST);
    opens.onReported(page(SessionOpenCountFixtures.create(1, 2)));
    OpenCountStateMachine.CloseBatch one = opens.close(List.of(1L)).orElseThrow();
    OpenCountStateMachine.CloseBatch other = opens.close(List.of(1L)).orElseThrow();
    assertThat(opens.takeResends()).isEmpty();

    opens.onCloseFailed(one);
    opens.onClosed(other);

    assertThat(opens.takeResends()).containsExactly(one);
    assertThat(opens.takeResends()).as("on its way").isEmpty();
    opens.onClosed(one);
    opens.onCloseFailed(one); // late
    assertThat(opens.takeResends()).isEmpty();
    assertThat(opens.beginPoll()).isFalse();
  }

  @Test
  void staleCloseIsResentToTheNewIncarnation() {
    open(1);
    pollReturns(FIRST);
    opens.onReported(page(SessionOpenCountFixtures.create(1, 1)));
    OpenCountStateMachine.CloseBatch closes = opens.close(List.of(1L)).orElseThrow();
    opens.onCloseStale(closes);
    assertThat(opens.takeResends()).isEmpty();

    pollReturns(SECOND);

    assertThat(opens.takeResends())
        .containsExactly(
            new OpenCountStateMachine.CloseBatch(SECOND, closes.number(), closes.inodes()));
  }

  @Test
  void strayCloseDoesNotCancelALaterOpen() {
    open(1);
    pollReturns(FIRST);
    opens.onReported(page(SessionOpenCountFixtures.create(1, 1)));
    OpenCountStateMachine.CloseBatch closes = opens.close(List.of(1L)).orElseThrow();
    opens.onCloseFailed(closes);
    pollReturns(SECOND);
    assertThat(opens.takeResends()).hasSize(1);

    open(1); // the Volume may apply the stray close to this open
    assertNothingToReport();
    opens.onClosed(closes);

    opens.onReported(page(SessionOpenCountFixtures.create(1, 1)));
    open(1);
    assertNothingToReport();
  }

  @Test
  void sessionResetReportsAllOpensToTheSameIncarnation() {
    open(1);
    pollReturns(FIRST);
    opens.onReported(page(SessionOpenCountFixtures.create(1, 1)));
    assertThat(opens.isReportComplete()).isTrue();

    opens.resetSession();

    assertThat(opens.isReportComplete()).isFalse();
    pollReturns(FIRST);
    OpenCountStateMachine.Page page = page(SessionOpenCountFixtures.create(1, 1));
    assertThat(opens.isReportComplete()).isFalse();
    opens.onReported(page);
    assertThat(opens.isReportComplete()).isTrue();
  }

  @Test
  void lockClaimIsReportedAgainAndEndsWithTheLastClose() {
    open(1);
    open(1);
    open(2);
    pollReturns(FIRST);
    opens.onReported(
        page(SessionOpenCountFixtures.create(1, 2), SessionOpenCountFixtures.create(2, 1)));
    OpenCountStateMachine.ClaimContext claimContext = opens.beginLockClaim(1);
    assertThat(opens.hasLockClaim(1)).isFalse();
    assertThat(opens.onLockClaimReply(1, true, claimContext)).isTrue();
    assertThat(opens.onLockClaimReply(2, false, opens.beginLockClaim(2))).isTrue();
    opens.onClosed(opens.close(List.of(1L)).orElseThrow());
    assertThat(opens.hasLockClaim(1)).isTrue();

    pollReturns(SECOND);

    assertThat(opens.hasLockClaim(1)).as("until this one says so").isFalse();
    opens.onReported(
        page(
            SessionOpenCountFixtures.create(1, 1, true),
            SessionOpenCountFixtures.create(2, 1, false)));
    opens.onClosed(opens.close(List.of(1L)).orElseThrow());
    open(1);
    pollReturns(FIRST);
    page(
        SessionOpenCountFixtures.create(1, 1, false), SessionOpenCountFixtures.create(2, 1, false));
  }

  /**
   * Otherwise the client might take the locks of another client that the new Volume does not know
   * yet.
   */
  @Test
  void ungrantedLockClaimIsNotReported() {
    open(1);
    pollReturns(FIRST);
    opens.onReported(page(SessionOpenCountFixtures.create(1, 1)));
    OpenCountStateMachine.ClaimContext claimContext = opens.beginLockClaim(1);

    pollReturns(SECOND);

    opens.onReported(page(SessionOpenCountFixtures.create(1, 1, false)));
    assertThat(opens.onLockClaimReply(1, true, claimContext))
        .as("an answer of the one before")
        .isFalse();
    assertThat(opens.hasLockClaim(1)).isFalse();
    assertThat(opens.onLockClaimReply(1, true, opens.beginLockClaim(1))).isTrue();
    assertThat(opens.hasLockClaim(1)).isTrue();
  }

  /** The reply granted the claim to the former session, with which it ends. */
  @Test
  void lockClaimIsRepeatedAfterASessionReset() {
    open(1);
    pollReturns(FIRST);
    opens.onReported(page(SessionOpenCountFixtures.create(1, 1)));
    OpenCountStateMachine.ClaimContext claimContext = opens.beginLockClaim(1);

    opens.resetSession();
    pollReturns(FIRST);

    opens.onReported(page(SessionOpenCountFixtures.create(1, 1, false)));
    assertThat(opens.onLockClaimReply(1, true, claimContext)).isFalse();
    assertThat(opens.hasLockClaim(1)).isFalse();
  }

  @Test
  void closesInFlightStayWithinTheDeduplicationWindow() {
    for (int i = 0; i < 100; i++) {
      open(i);
    }
    pollReturns(FIRST);
    opens.onReported(opens.nextPage().orElseThrow());
    OpenCountStateMachine.CloseBatch first = opens.close(List.of(0L)).orElseThrow();
    long last = 0;
    for (long i = 1; i < 100; i++) {
      last = opens.close(List.of(i)).map(OpenCountStateMachine.CloseBatch::number).orElse(last);
    }
    assertThat(last - first.number()).isLessThan(64);
    assertThat(opens.hasQueuedCloses()).isTrue();

    assertThat(opens.onClosed(first).orElseThrow().inodes()).hasSizeGreaterThan(50);
    assertThat(opens.hasQueuedCloses()).isFalse();
  }
}
