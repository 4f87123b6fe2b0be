package io.troupe.osd.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.stream.ObjectRequest;
import io.troupe.osd.replica.Ranks.Part;
import io.troupe.osd.replica.Ranks.Verdict;
import io.troupe.osd.store.Ranking;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests which replays are accepted after an OSD has lost unsynced writes. */
final class RanksTest {
  private Instant now = Instant.EPOCH;
  private final Ranking ranking = new Ranking(1000, true, () -> now);
  private Optional<byte[]> committed = Optional.empty();
  private long incarnation;
  private Ranks file = begin();

  private Ranks begin() {
    return new Ranks(committed, ++incarnation, true, ranking);
  }

  private void sync() {
    committed = Optional.of(file.note());
  }

  private void crash() {
    file = begin();
  }

  private static ObjectRequest.Rewrite lost(long rank) {
    return new ObjectRequest.Rewrite(rank, rank, false);
  }

  private Verdict look(long rank, int offset, int length) {
    return file.look(lost(rank), 0, offset, length);
  }

  private static Verdict missing(Part... parts) {
    return new Verdict.Missing(List.of(parts));
  }

  @Test
  void whatACommitHasIsThereAndWhatItHasNotIsMissing() {
    long first = file.written(0, 0, 100, false);
    sync();
    long second = file.written(0, 50, 100, false);
    crash();

    assertThat(look(first, 0, 100)).isEqualTo(new Verdict.There());
    assertThat(look(second, 50, 100)).isEqualTo(missing(new Part(50, 100)));
  }

  @Test
  void oldBytesDoNotComeOverNewerOnes() {
    long old = file.written(0, 0, 100, false);
    crash();
    file.written(0, 40, 20, false);

    assertThat(look(old, 0, 100)).isEqualTo(missing(new Part(0, 40), new Part(60, 40)));
  }

  @Test
  void ofTwoThatWereLostTheNewerOneStandsWhoeverComesFirst() {
    long old = file.written(0, 0, 100, false);
    long newer = file.written(0, 50, 100, false);
    crash();
    file.rewritten(lost(newer), 0, List.of(new Part(50, 100)));

    assertThat(look(old, 0, 100)).isEqualTo(missing(new Part(0, 50)));
    file.rewritten(lost(old), 0, List.of(new Part(0, 50)));
    assertThat(look(newer, 50, 100)).isEqualTo(missing());
  }

  @Test
  void theOrderSurvivesFurtherLosses() {
    long old = file.written(0, 0, 100, false);
    long newer = file.written(0, 0, 100, false);
    crash();
    long again = file.rewritten(lost(old), 0, List.of(new Part(0, 100)));
    sync();
    crash();

    assertThat(file.look(new ObjectRequest.Rewrite(again, old, false), 0, 0, 100))
        .isEqualTo(new Verdict.There());
    assertThat(look(newer, 0, 100)).isEqualTo(missing(new Part(0, 100)));
    file.written(0, 0, 50, false);
    sync();
    crash();
    assertThat(look(newer, 0, 100)).isEqualTo(missing(new Part(50, 50)));
  }

  @Test
  void neighboursTakeRoomForOneInWhateverOrderTheyAreWritten() {
    long old = file.written(0, 0, 100, false);
    crash();
    for (int i = Ranks.MAX_RANGES + 1; i > 0; i--) {
      file.written(0, i, 1, false);
    }

    assertThat(look(old, 0, 100)).isEqualTo(missing(new Part(0, 1)));
  }

  @Test
  void whatWasCutOffStaysAway() {
    long old = file.written(0, 0, 4096, false);
    long behind = file.written(1, 0, 4096, false);
    crash();
    file.cut(100, 4096);

    assertThat(look(old, 0, 4096)).isEqualTo(missing(new Part(0, 100)));
    assertThat(file.look(lost(behind), 1, 0, 4096)).isEqualTo(missing());
  }

  @Test
  void whatIsAppendedBehindACutTakesNobodysPlace() {
    long old = file.written(0, 0, 4096, true);
    crash();
    file.cut(100, 4096);
    file.cut(8192, 4096); // the file was made longer
    sync();
    for (int i = 0; i < 2; i++) {
      file.written(0, 100, 50, true);

      assertThat(look(old, 0, 4096)).isEqualTo(missing(new Part(0, 100)));
      assertThat(look(old, 100, 50)).isEqualTo(missing());
      crash();
    }
  }

  @Test
  void whoseAppendHasItsPlaceTakenIsToldThatItIsLost() {
    long appended = file.written(0, 0, 100, true);
    crash();
    file.written(0, 0, 50, true);

    assertThat(look(appended, 0, 100)).isInstanceOf(Verdict.Refused.class);
  }

  @Test
  void whoseAppendHasItsPlaceFromAnEarlierAttemptIsNotRefused() {
    file.written(0, 0, 100, true); // the reply was lost
    sync();
    long second = file.written(0, 0, 100, true);
    crash();

    assertThat(file.look(new ObjectRequest.Rewrite(second, second, true), 0, 0, 100))
        .isEqualTo(missing(new Part(0, 100)));
  }

  @Test
  void whatWasAppendedStaysAnAppendWhenItIsWrittenAgain() {
    long first = file.written(0, 0, 100, true);
    crash();
    long second = file.written(0, 0, 50, true);
    crash();
    file.rewritten(new ObjectRequest.Rewrite(second, second, true), 0, List.of(new Part(0, 50)));

    assertThat(look(first, 0, 100)).isInstanceOf(Verdict.Refused.class);
  }

  @Test
  void whereMoreWasWrittenThanIsRememberedLostWritesAreRefused() {
    long old = file.written(0, 0, 1, false);
    crash();
    for (int i = 0; i <= Ranks.MAX_RANGES; i++) {
      file.written(i, 8, 1, false);
    }
    assertThat(look(old, 0, 1)).isInstanceOf(Verdict.Refused.class);
    sync();
    long later = file.written(0, 0, 1, false);
    crash();

    assertThat(look(old, 0, 1)).isInstanceOf(Verdict.Refused.class);
    assertThat(look(later, 0, 1)).isEqualTo(missing(new Part(0, 1)));
  }

  @Test
  void whatManySmallWritesWereLostIsAllTakenAgain() {
    List<Long> lost = new ArrayList<>();
    for (int i = 0; i < 20_000; i++) {
      lost.add(file.written(i % 100, i / 100 * 8192, 4096, false));
    }
    crash();

    for (int i = 0; i < lost.size(); i++) {
      Part part = new Part(i / 100 * 8192, 4096);
      assertThat(file.look(lost(lost.get(i)), i % 100, part.offset(), 4096))
          .isEqualTo(missing(part));
      file.rewritten(lost(lost.get(i)), i % 100, List.of(part));
    }
  }

  @Test
  void whoIsLateIsRefusedWhereOthersWriteAndTakenWhereNobodyDoes() {
    long old = file.written(0, 0, 100, false);
    crash();
    now = now.plusSeconds(Ranks.REMEMBERED_SECONDS + 1);

    assertThat(look(old, 0, 100)).isEqualTo(missing(new Part(0, 100)));
    file.written(1, 0, 100, false);
    sync();
    assertThat(look(old, 0, 100)).isInstanceOf(Verdict.Refused.class);
  }

  @Test
  void neighboursAreNotedAsOneAndWhatIsAmbiguousThenIsRefused() {
    List<Long> lost = new ArrayList<>();
    for (int i = 0; i < 1000; i++) {
      lost.add(file.written(0, i * 100, 100, false));
    }
    crash();
    for (int i = 0; i < 999; i++) {
      file.rewritten(lost(lost.get(i)), 0, List.of(new Part(i * 100, 100)));
    }
    sync();
    crash();

    assertThat(look(lost.get(999), 99_900, 100)).isEqualTo(missing(new Part(99_900, 100)));
    assertThat(look(lost.get(500), 50_000, 100)).isInstanceOf(Verdict.Refused.class);
  }

  @Test
  void aStartThatCouldNotBeNotedIsNewerThanThoseBeforeAndOlderThanTheNext() {
    long old = file.written(0, 0, 100, false);
    file = new Ranks(committed, ++incarnation, true, new Ranking(5000, false, () -> now));
    file.written(0, 50, 50, false);
    assertThat(look(old, 0, 100)).isEqualTo(missing(new Part(0, 50)));
    assertThat(file.rewritten(lost(old), 0, List.of(new Part(0, 50)))).isZero();
    sync();
    Ranking next = new Ranking(5001, true, () -> now);
    file = new Ranks(committed, ++incarnation, true, next);
    long later = file.written(0, 0, 100, false);
    file = new Ranks(committed, ++incarnation, true, next);

    assertThat(look(later, 0, 100)).isEqualTo(missing(new Part(0, 100)));
  }

  @Test
  void whereTheIndexHasGapsNothingIsKnown() {
    long old = file.written(0, 0, 1, false);
    file = new Ranks(committed, ++incarnation, false, ranking);

    assertThat(look(old, 0, 1)).isInstanceOf(Verdict.Refused.class);
  }

  @Test
  void aReplicaThatEndsInOrderGoesOn() {
    long first = file.written(0, 0, 100, false);
    sync();
    file = new Ranks(committed, incarnation, true, ranking);
    long second = file.written(0, 0, 50, false);
    sync();
    crash();

    assertThat(look(first, 0, 100)).isEqualTo(new Verdict.There());
    assertThat(look(second, 0, 50)).isEqualTo(new Verdict.There());
  }
}
