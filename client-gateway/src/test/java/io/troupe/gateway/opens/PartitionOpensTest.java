package io.troupe.gateway.opens;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.Epoch;
import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.OpenCount;
import io.troupe.actors.volume.VolumeCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class PartitionOpensTest {
  private static final Incarnation FIRST = new Incarnation(new Epoch(1), 7);
  private static final Incarnation SECOND = new Incarnation(new Epoch(1), 8);

  private final PartitionOpens opens = new PartitionOpens();

  private PartitionOpens.Opening begin(long inode) {
    return opens.begin(OptionalLong.of(inode));
  }

  private void open(long inode) {
    opens.opened(begin(inode), inode);
  }

  /** Polls the Volume, which replies with that incarnation. */
  private void begunAnew(Incarnation incarnation) {
    assertThat(opens.asks()).isTrue();
    opens.answered(incarnation);
  }

  private PartitionOpens.Page page(OpenCount... files) {
    PartitionOpens.Page page = opens.nextPage().orElseThrow();
    assertThat(page.files()).containsExactlyInAnyOrder(files);
    return page;
  }

  private static List<Long> closing(Optional<PartitionOpens.Closing> sent) {
    return sent.orElseThrow().inodes();
  }

  private void nothingToTell() {
    assertThat(opens.nextPage()).isEmpty();
  }

  @Test
  void nothingIsAskedWhereNothingIsOpen() {
    assertThat(opens.asks()).isFalse();
    open(1);
    assertThat(opens.asks()).isTrue();
    assertThat(opens.asks()).as("while an answer is awaited").isFalse();
    opens.answered(FIRST);
    opens.told(page(new OpenCount(1, 1)));

    opens.closed(opens.close(List.of(1L)).orElseThrow());

    assertThat(opens.asks()).isFalse();
  }

  @Test
  void theSameIncarnationIsToldNothing() {
    open(1);
    begunAnew(FIRST);
    opens.told(page(new OpenCount(1, 1)));
    open(1);

    begunAnew(FIRST);

    nothingToTell();
    open(2);
    begunAnew(SECOND);
    page(new OpenCount(1, 2), new OpenCount(2, 1));
  }

  @Test
  void manyFilesAreToldInPagesOneAfterTheOther() {
    int files = 2 * VolumeCommand.MAX_REOPENED + 1;
    for (int i = 0; i < files; i++) {
      open(i);
    }
    begunAnew(FIRST);
    List<OpenCount> told = new ArrayList<>();
    long round = 0;
    for (int size : List.of(VolumeCommand.MAX_REOPENED, VolumeCommand.MAX_REOPENED, 1)) {
      PartitionOpens.Page page = opens.nextPage().orElseThrow();
      nothingToTell();
      assertThat(page.files()).hasSize(size);
      assertThat(page.round()).isGreaterThan(round);
      round = page.round();
      told.addAll(page.files());
      opens.told(page);
    }
    nothingToTell();
    assertThat(told).hasSize(files).doesNotHaveDuplicates();
  }

  @Test
  void whatNobodyAcknowledgedIsToldAgainInALaterRound() {
    open(1);
    begunAnew(FIRST);
    PartitionOpens.Page page = page(new OpenCount(1, 1));
    opens.notTold(page);

    PartitionOpens.Page again = page(new OpenCount(1, 1));

    assertThat(again.round()).isGreaterThan(page.round());
    opens.told(page); // late
    nothingToTell();
    opens.told(again);
    assertThat(closing(opens.close(List.of(1L)))).containsExactly(1L);
  }

  @Test
  void aCloseWaitsUntilItsFileWasTold() {
    open(1);
    open(1);
    open(2);
    begunAnew(FIRST);
    PartitionOpens.Page page = page(new OpenCount(1, 2), new OpenCount(2, 1));

    assertThat(opens.close(List.of(1L))).isEmpty();
    assertThat(opens.holdsBack()).isTrue();
    opens.notTold(page);
    assertThat(opens.close(List.of(2L))).isEmpty();

    assertThat(closing(opens.told(page(new OpenCount(1, 2), new OpenCount(2, 1)))))
        .containsExactly(1L, 2L);
    assertThat(opens.holdsBack()).isFalse();
  }

  @Test
  void aFileIsNotToldWhileACloseOfItIsUnderWay() {
    open(1);
    open(1);
    open(2);
    begunAnew(FIRST);
    opens.told(page(new OpenCount(1, 2), new OpenCount(2, 1)));
    PartitionOpens.Closing closes = opens.close(List.of(1L)).orElseThrow();
    begunAnew(SECOND);
    opens.told(page(new OpenCount(2, 1)));
    nothingToTell();

    opens.closed(closes);

    page(new OpenCount(1, 1));
  }

  @Test
  void anOpenThatMayHaveBeenSeenBeforeIsToldOnceMore() {
    PartitionOpens.Opening before = begin(1);
    begunAnew(FIRST);
    opens.opened(before, 1);
    opens.told(page(new OpenCount(1, 1)));

    open(1);
    nothingToTell();
  }

  @Test
  void anOpenThatWhatIsToldMayHaveSwallowedIsToldOnceMore() {
    open(1);
    begunAnew(FIRST);
    opens.told(page(new OpenCount(1, 1)));
    begunAnew(SECOND);
    PartitionOpens.Page page = page(new OpenCount(1, 1));
    PartitionOpens.Opening known = begin(1);
    PartitionOpens.Opening created = opens.begin(OptionalLong.empty());
    opens.told(page);
    opens.opened(known, 1);
    PartitionOpens.Page second = page(new OpenCount(1, 2));
    opens.told(second);
    opens.opened(created, 1);

    opens.told(page(new OpenCount(1, 3)));

    nothingToTell();
  }

  @Test
  void anIncarnationThatIsNoMoreIsAskedForAnew() {
    open(1);
    begunAnew(FIRST);
    PartitionOpens.Page page = page(new OpenCount(1, 1));
    opens.stale(page);
    nothingToTell();

    begunAnew(SECOND);

    assertThat(page(new OpenCount(1, 1)).incarnation()).isEqualTo(SECOND);
  }

  @Test
  void whatIsAcknowledgedByAnIncarnationThatIsNoMoreDoesNotCount() {
    open(1);
    begunAnew(FIRST);
    PartitionOpens.Page page = page(new OpenCount(1, 1));
    begunAnew(SECOND);

    assertThat(opens.close(List.of(1L))).isEmpty();
    opens.told(page);

    assertThat(closing(opens.told(page(new OpenCount(1, 1))))).containsExactly(1L);
  }

  @Test
  void aCloseIsSentUnderItsNumberUntilItIsAnswered() {
    open(1);
    open(1);
    begunAnew(FIRST);
    opens.told(page(new OpenCount(1, 2)));
    PartitionOpens.Closing one = opens.close(List.of(1L)).orElseThrow();
    PartitionOpens.Closing other = opens.close(List.of(1L)).orElseThrow();
    assertThat(opens.again()).isEmpty();

    opens.notClosed(one);
    opens.closed(other);

    assertThat(opens.again()).containsExactly(one);
    assertThat(opens.again()).as("on its way").isEmpty();
    opens.closed(one);
    opens.notClosed(one); // late
    assertThat(opens.again()).isEmpty();
    assertThat(opens.asks()).isFalse();
  }

  @Test
  void aCloseThatComesToAnotherIncarnationIsSentToThat() {
    open(1);
    begunAnew(FIRST);
    opens.told(page(new OpenCount(1, 1)));
    PartitionOpens.Closing closes = opens.close(List.of(1L)).orElseThrow();
    opens.staleCloses(closes);
    assertThat(opens.again()).isEmpty();

    begunAnew(SECOND);

    assertThat(opens.again())
        .containsExactly(new PartitionOpens.Closing(SECOND, closes.number(), closes.inodes()));
  }

  @Test
  void aStrayCloseTakesNoLaterOpenAway() {
    open(1);
    begunAnew(FIRST);
    opens.told(page(new OpenCount(1, 1)));
    PartitionOpens.Closing closes = opens.close(List.of(1L)).orElseThrow();
    opens.notClosed(closes);
    begunAnew(SECOND);
    assertThat(opens.again()).hasSize(1);

    open(1); // the Volume may apply the stray close to this open
    nothingToTell();
    opens.closed(closes);

    opens.told(page(new OpenCount(1, 1)));
    open(1);
    nothingToTell();
  }

  @Test
  void whoHasForgottenThisClientIsToldAllWithoutHavingBegunAnew() {
    open(1);
    begunAnew(FIRST);
    opens.told(page(new OpenCount(1, 1)));
    assertThat(opens.hasTold()).isTrue();

    opens.unknownAgain();

    assertThat(opens.hasTold()).isFalse();
    begunAnew(FIRST);
    PartitionOpens.Page page = page(new OpenCount(1, 1));
    assertThat(opens.hasTold()).isFalse();
    opens.told(page);
    assertThat(opens.hasTold()).isTrue();
  }

  @Test
  void whoseLocksThisClientTellsIsToldAgainAndEndsWithTheLastClose() {
    open(1);
    open(1);
    open(2);
    begunAnew(FIRST);
    opens.told(page(new OpenCount(1, 2), new OpenCount(2, 1)));
    PartitionOpens.Asked asked = opens.claimsLocks(1);
    assertThat(opens.hasLocks(1)).isFalse();
    assertThat(opens.locksAnswered(1, true, asked)).isTrue();
    assertThat(opens.locksAnswered(2, false, opens.claimsLocks(2))).isTrue();
    opens.closed(opens.close(List.of(1L)).orElseThrow());
    assertThat(opens.hasLocks(1)).isTrue();

    begunAnew(SECOND);

    assertThat(opens.hasLocks(1)).as("until this one says so").isFalse();
    opens.told(page(new OpenCount(1, 1, true), new OpenCount(2, 1, false)));
    opens.closed(opens.close(List.of(1L)).orElseThrow());
    open(1);
    begunAnew(FIRST);
    page(new OpenCount(1, 1, false), new OpenCount(2, 1, false));
  }

  /**
   * Otherwise the client might take the locks of another client that the new Volume does not know
   * yet.
   */
  @Test
  void whoHasOnlyAskedForLocksIsNotToldToHaveThem() {
    open(1);
    begunAnew(FIRST);
    opens.told(page(new OpenCount(1, 1)));
    PartitionOpens.Asked asked = opens.claimsLocks(1);

    begunAnew(SECOND);

    opens.told(page(new OpenCount(1, 1, false)));
    assertThat(opens.locksAnswered(1, true, asked)).as("an answer of the one before").isFalse();
    assertThat(opens.hasLocks(1)).isFalse();
    assertThat(opens.locksAnswered(1, true, opens.claimsLocks(1))).isTrue();
    assertThat(opens.hasLocks(1)).isTrue();
  }

  /** The reply granted the claim to the former session, with which it ends. */
  @Test
  void whoHasGotAnotherNameAsksForLocksAgain() {
    open(1);
    begunAnew(FIRST);
    opens.told(page(new OpenCount(1, 1)));
    PartitionOpens.Asked asked = opens.claimsLocks(1);

    opens.unknownAgain();
    begunAnew(FIRST);

    opens.told(page(new OpenCount(1, 1, false)));
    assertThat(opens.locksAnswered(1, true, asked)).isFalse();
    assertThat(opens.hasLocks(1)).isFalse();
  }

  @Test
  void noMoreClosesAreUnderWayThanAVolumeCanTellApart() {
    for (int i = 0; i < 100; i++) {
      open(i);
    }
    begunAnew(FIRST);
    opens.told(opens.nextPage().orElseThrow());
    PartitionOpens.Closing first = opens.close(List.of(0L)).orElseThrow();
    long last = 0;
    for (long i = 1; i < 100; i++) {
      last = opens.close(List.of(i)).map(PartitionOpens.Closing::number).orElse(last);
    }
    assertThat(last - first.number()).isLessThan(64);
    assertThat(opens.holdsBack()).isTrue();

    assertThat(opens.closed(first).orElseThrow().inodes()).hasSizeGreaterThan(50);
    assertThat(opens.holdsBack()).isFalse();
  }
}
