package io.troupe.osd.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.stream.ObjectRequest;
import io.troupe.osd.replica.WriteSequenceTracker.MissingPart;
import io.troupe.osd.replica.WriteSequenceTracker.ReplayDecision;
import io.troupe.osd.store.WriteSequenceNumberGenerator;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests which replays are accepted after an OSD has lost unsynced writes. */
final class WriteSequenceTrackerTest {
  /** What release 0.2 stores in {@link #loseWriteThenTruncateAndAppend}. */
  private static final String RELEASE_0_2_RECORD =
      "0100000000000000020000000000000000"
          + "0100000000000003eb00000000000003ed"
          + "0002"
          + "0000000000000064000000000000009600000000000003ed00000000000003ed01"
          + "00000000000000967fffffffffffffff00000000000003ec00000000000003ec02";

  private Instant now = Instant.EPOCH;
  private final WriteSequenceNumberGenerator writeSequencer =
      new WriteSequenceNumberGenerator(1000, true, () -> now);
  private Optional<byte[]> committed = Optional.empty();
  private long incarnation;
  private WriteSequenceTracker file = begin();

  private WriteSequenceTracker begin() {
    return WriteSequenceTrackerFixtures.create(committed, ++incarnation, true, writeSequencer);
  }

  private void sync() {
    committed = Optional.of(file.encode());
  }

  private void crash() {
    file = begin();
  }

  private static ObjectRequest.Rewrite lost(long rank) {
    return new ObjectRequest.Rewrite(rank, rank, false);
  }

  private ReplayDecision checkReplay(long rank, int offset, int length) {
    return file.checkReplay(lost(rank), 0, offset, length);
  }

  private static ReplayDecision missing(MissingPart... parts) {
    return new ReplayDecision.Missing(List.of(parts));
  }

  @Test
  void decodesTheUnwrittenBytesOfACommitAlone() {
    var tracker =
        WriteSequenceTrackerFixtures.create(
            Optional.empty(), 1, true, new WriteSequenceNumberGenerator(1, true, () -> now));
    var unused = tracker.written(0, 0, 100, false);
    tracker.truncated(60, 4096);
    Optional<byte[]> commit = Optional.of(tracker.encode());

    assertThat(WriteSequenceTracker.unwrittenIn(commit, true).first(0)).isEqualTo(60);
    assertThat(WriteSequenceTracker.unwrittenIn(commit, false).first(0))
        .isEqualTo(UnwrittenBytes.NONE);
  }

  @Test
  void committedWriteIsPresentAndUncommittedWriteIsMissing() {
    long first = file.written(0, 0, 100, false);
    sync();
    long second = file.written(0, 50, 100, false);
    crash();

    assertThat(checkReplay(first, 0, 100)).isEqualTo(new ReplayDecision.AlreadyApplied());
    assertThat(checkReplay(second, 50, 100)).isEqualTo(missing(new MissingPart(50, 100)));
  }

  @Test
  void lostWriteIsNotTakenForAppliedAfterRanksWentBackwards() {
    long lost = file.written(0, 0, 100, false);

    var restored = new WriteSequenceNumberGenerator(10, true, () -> now);
    file = WriteSequenceTrackerFixtures.create(committed, ++incarnation, true, restored);

    assertThat(checkReplay(lost, 0, 100)).isInstanceOf(ReplayDecision.Refused.class);
  }

  @Test
  void replayDoesNotOverwriteNewerData() {
    long old = file.written(0, 0, 100, false);
    crash();
    file.written(0, 40, 20, false);

    assertThat(checkReplay(old, 0, 100))
        .isEqualTo(missing(new MissingPart(0, 40), new MissingPart(60, 40)));
  }

  @Test
  void newerLostWriteWinsInAnyReplayOrder() {
    long old = file.written(0, 0, 100, false);
    long newer = file.written(0, 50, 100, false);
    crash();
    file.replayed(lost(newer), 0, List.of(new MissingPart(50, 100)));

    assertThat(checkReplay(old, 0, 100)).isEqualTo(missing(new MissingPart(0, 50)));
    file.replayed(lost(old), 0, List.of(new MissingPart(0, 50)));
    assertThat(checkReplay(newer, 50, 100)).isEqualTo(missing());
  }

  @Test
  void theOrderSurvivesFurtherLosses() {
    long old = file.written(0, 0, 100, false);
    long newer = file.written(0, 0, 100, false);
    crash();
    long again = file.replayed(lost(old), 0, List.of(new MissingPart(0, 100)));
    sync();
    crash();

    assertThat(file.checkReplay(new ObjectRequest.Rewrite(again, old, false), 0, 0, 100))
        .isEqualTo(new ReplayDecision.AlreadyApplied());
    assertThat(checkReplay(newer, 0, 100)).isEqualTo(missing(new MissingPart(0, 100)));
    file.written(0, 0, 50, false);
    sync();
    crash();
    assertThat(checkReplay(newer, 0, 100)).isEqualTo(missing(new MissingPart(50, 50)));
  }

  @Test
  void adjacentRangesMergeInAnyWriteOrder() {
    long old = file.written(0, 0, 100, false);
    crash();
    for (int i = WriteSequenceTracker.MAX_RANGES + 1; i > 0; i--) {
      file.written(0, i, 1, false);
    }

    assertThat(checkReplay(old, 0, 100)).isEqualTo(missing(new MissingPart(0, 1)));
  }

  @Test
  void sequentialWritesAfterATruncateMerge() {
    long old = file.written(0, 0, 100, false);
    crash();
    file.truncated(100, 1 << 20);
    for (int i = 0; i <= WriteSequenceTracker.MAX_RANGES; i++) {
      file.written(0, 100 + i, 1, false);
    }

    assertThat(checkReplay(old, 0, 100)).isEqualTo(missing(new MissingPart(0, 100)));
  }

  @Test
  void sequentialOverwritesOfAnEarlierIncarnationMerge() {
    file.written(0, 0, 1 << 20, false);
    sync();
    long old = file.written(0, 0, 100, false);
    crash();
    for (int i = 0; i <= WriteSequenceTracker.MAX_RANGES; i++) {
      file.written(0, 50 + i, 1, false);
    }

    assertThat(checkReplay(old, 0, 100)).isEqualTo(missing(new MissingPart(0, 50)));
  }

  @Test
  void truncatedDataIsNotReplayed() {
    long old = file.written(0, 0, 4096, false);
    long behind = file.written(1, 0, 4096, false);
    crash();
    file.truncated(100, 4096);

    assertThat(checkReplay(old, 0, 4096)).isEqualTo(missing(new MissingPart(0, 100)));
    assertThat(file.checkReplay(lost(behind), 1, 0, 4096)).isEqualTo(missing());
  }

  @Test
  void appendAfterTruncateDoesNotConflictWithReplay() {
    long old = file.written(0, 0, 4096, true);
    crash();
    file.truncated(100, 4096);
    file.truncated(8192, 4096); // the file was made longer
    sync();
    for (int i = 0; i < 2; i++) {
      file.written(0, 100, 50, true);

      assertThat(checkReplay(old, 0, 4096)).isEqualTo(missing(new MissingPart(0, 100)));
      assertThat(checkReplay(old, 100, 50)).isEqualTo(missing());
      crash();
    }
  }

  /** Returns the rank of the lost write. */
  private long loseWriteThenTruncateAndAppend() {
    long old = file.written(0, 0, 4096, true);
    crash();
    file.truncated(100, 4096);
    file.written(0, 100, 50, true);
    sync();
    return old;
  }

  @Test
  void truncateSurvivesAnAppendAndFurtherRestarts() {
    long old = loseWriteThenTruncateAndAppend();

    for (int i = 0; i < 4; i++) {
      incarnation += i % 2; // clean restarts and crashes alternate
      file = WriteSequenceTrackerFixtures.create(committed, incarnation, true, writeSequencer);

      assertThat(checkReplay(old, 0, 4096)).isEqualTo(missing(new MissingPart(0, 100)));
      assertThat(checkReplay(old, 100, 50)).isEqualTo(missing());
      sync();
    }
  }

  @Test
  void storedTruncateShortensOnlyEarlierWrites() {
    long first = loseWriteThenTruncateAndAppend();
    long second = file.written(0, 150, 1000, true);
    crash();
    file.truncated(200, 4096);
    file.written(0, 200, 50, true);
    sync();
    long third = file.written(0, 250, 50, true);
    crash();

    assertThat(checkReplay(first, 0, 4096)).isEqualTo(missing(new MissingPart(0, 100)));
    assertThat(checkReplay(second, 150, 1000)).isEqualTo(missing(new MissingPart(150, 50)));
    assertThat(checkReplay(third, 250, 50)).isEqualTo(missing(new MissingPart(250, 50)));
  }

  @Test
  void storedTruncatesExpireWithTheRanges() {
    int emptyBytes = file.encode().length;
    file.truncated(0, 4096);
    now = now.plusSeconds(WriteSequenceTracker.RETENTION_SECONDS + 1);

    assertThat(file.encode()).hasSize(emptyBytes);
  }

  @Test
  void storesOnlyTheNewestTruncates() {
    long old = file.written(0, 0, 4096, false);
    crash();
    for (int size = 1; size <= 1000; size++) {
      file.truncated(size, 4096);
      file.written(0, size, 1, true);
    }
    sync();
    crash();

    assertThat(committed.orElseThrow()).hasSizeLessThan(700);
    assertThat(checkReplay(old, 990, 10)).isEqualTo(missing());
    assertThat(checkReplay(old, 0, 4096)).isInstanceOf(ReplayDecision.Refused.class);
  }

  @Test
  void readsTheRecordOfRelease02() {
    long old = loseWriteThenTruncateAndAppend();
    committed = Optional.of(HexFormat.of().parseHex(RELEASE_0_2_RECORD));
    crash();
    file.written(0, 150, 50, true);

    assertThat(checkReplay(old, 0, 100)).isEqualTo(missing(new MissingPart(0, 100)));
    assertThat(checkReplay(old, 100, 50)).isInstanceOf(ReplayDecision.Refused.class);
    assertThat(checkReplay(old, 150, 50)).isEqualTo(missing());
  }

  /** Release 0.2 stops reading after the last range. */
  @Test
  void onlyAppendsToTheRecordOfRelease02() {
    var unused = loseWriteThenTruncateAndAppend();

    assertThat(HexFormat.of().formatHex(committed.orElseThrow()))
        .isEqualTo(
            RELEASE_0_2_RECORD
                + "01000000000000006400000000000003ec"
                + "00000000000000960100000000000000000064");
  }

  @Test
  void refusesAppendWhoseRangeWasReassigned() {
    long appended = file.written(0, 0, 100, true);
    crash();
    file.written(0, 0, 50, true);

    assertThat(checkReplay(appended, 0, 100)).isInstanceOf(ReplayDecision.Refused.class);
  }

  @Test
  void acceptsAppendOverItsOwnEarlierAttempt() {
    file.written(0, 0, 100, true); // the reply was lost
    sync();
    long second = file.written(0, 0, 100, true);
    crash();

    assertThat(file.checkReplay(new ObjectRequest.Rewrite(second, second, true), 0, 0, 100))
        .isEqualTo(missing(new MissingPart(0, 100)));
  }

  @Test
  void replayedAppendStillCountsAsAppend() {
    long first = file.written(0, 0, 100, true);
    crash();
    long second = file.written(0, 0, 50, true);
    crash();
    file.replayed(
        new ObjectRequest.Rewrite(second, second, true), 0, List.of(new MissingPart(0, 50)));

    assertThat(checkReplay(first, 0, 100)).isInstanceOf(ReplayDecision.Refused.class);
  }

  @Test
  void refusesReplayAfterTooManyRanges() {
    long old = file.written(0, 0, 1, false);
    crash();
    for (int i = 0; i <= WriteSequenceTracker.MAX_RANGES; i++) {
      file.written(i, 8, 1, false);
    }
    assertThat(checkReplay(old, 0, 1)).isInstanceOf(ReplayDecision.Refused.class);
    sync();
    long later = file.written(0, 0, 1, false);
    crash();

    assertThat(checkReplay(old, 0, 1)).isInstanceOf(ReplayDecision.Refused.class);
    assertThat(checkReplay(later, 0, 1)).isEqualTo(missing(new MissingPart(0, 1)));
  }

  @Test
  void acceptsReplayOfManySmallWrites() {
    List<Long> lost = new ArrayList<>();
    for (int i = 0; i < 20_000; i++) {
      lost.add(file.written(i % 100, i / 100 * 8192, 4096, false));
    }
    crash();

    for (int i = 0; i < lost.size(); i++) {
      MissingPart part = new MissingPart(i / 100 * 8192, 4096);
      assertThat(file.checkReplay(lost(lost.get(i)), i % 100, part.offset(), 4096))
          .isEqualTo(missing(part));
      file.replayed(lost(lost.get(i)), i % 100, List.of(part));
    }
  }

  @Test
  void refusesLateReplayOnlyIfOthersHaveWritten() {
    long old = file.written(0, 0, 100, false);
    crash();
    now = now.plusSeconds(WriteSequenceTracker.RETENTION_SECONDS + 1);

    assertThat(checkReplay(old, 0, 100)).isEqualTo(missing(new MissingPart(0, 100)));
    file.written(1, 0, 100, false);
    sync();
    assertThat(checkReplay(old, 0, 100)).isInstanceOf(ReplayDecision.Refused.class);
  }

  @Test
  void refusesAmbiguousReplayWithinMergedRanges() {
    List<Long> lost = new ArrayList<>();
    for (int i = 0; i < 1000; i++) {
      lost.add(file.written(0, i * 100, 100, false));
    }
    crash();
    for (int i = 0; i < 999; i++) {
      file.replayed(lost(lost.get(i)), 0, List.of(new MissingPart(i * 100, 100)));
    }
    sync();
    crash();

    assertThat(checkReplay(lost.get(999), 99_900, 100))
        .isEqualTo(missing(new MissingPart(99_900, 100)));
    assertThat(checkReplay(lost.get(500), 50_000, 100)).isInstanceOf(ReplayDecision.Refused.class);
  }

  @Test
  void unrecordedStartIsOrderedBetweenItsNeighbours() {
    long old = file.written(0, 0, 100, false);
    file =
        WriteSequenceTrackerFixtures.create(
            committed,
            ++incarnation,
            true,
            new WriteSequenceNumberGenerator(5000, false, () -> now));
    file.written(0, 50, 50, false);
    assertThat(checkReplay(old, 0, 100)).isEqualTo(missing(new MissingPart(0, 50)));
    assertThat(file.replayed(lost(old), 0, List.of(new MissingPart(0, 50)))).isEqualTo(old);
    sync();
    WriteSequenceNumberGenerator next = new WriteSequenceNumberGenerator(5001, true, () -> now);
    file = WriteSequenceTrackerFixtures.create(committed, ++incarnation, true, next);
    assertThat(checkReplay(old, 0, 100)).isEqualTo(missing());
    long later = file.written(0, 0, 100, false);
    file = WriteSequenceTrackerFixtures.create(committed, ++incarnation, true, next);

    assertThat(checkReplay(later, 0, 100)).isEqualTo(missing(new MissingPart(0, 100)));
  }

  @Test
  void refusesReplayIfTheIndexIsIncomplete() {
    long old = file.written(0, 0, 1, false);
    file = WriteSequenceTrackerFixtures.create(committed, ++incarnation, false, writeSequencer);

    assertThat(checkReplay(old, 0, 1)).isInstanceOf(ReplayDecision.Refused.class);
  }

  @Test
  void cleanRestartContinuesTheCommittedSpan() {
    long first = file.written(0, 0, 100, false);
    sync();
    file = WriteSequenceTrackerFixtures.create(committed, incarnation, true, writeSequencer);
    long second = file.written(0, 0, 50, false);
    sync();
    crash();

    assertThat(checkReplay(first, 0, 100)).isEqualTo(new ReplayDecision.AlreadyApplied());
    assertThat(checkReplay(second, 0, 50)).isEqualTo(new ReplayDecision.AlreadyApplied());
  }
}
