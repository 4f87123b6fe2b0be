package io.troupe.fuse.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class KernelFileSizeLowerBoundTest {
  private static final int WRITER = 7;
  private static final int READER = 8;

  private final KernelFileSizeLowerBound bound = new KernelFileSizeLowerBound();

  private static Attributes file(long size, int truncateEpoch) {
    return new Attributes(
            2, 0100644, 1, 0, 0, 0, 0, 0, FileTime.EPOCH, FileTime.EPOCH, FileTime.EPOCH)
        .withSize(size, truncateEpoch);
  }

  @BeforeEach
  void open() {
    bound.reset(file(10, 0));
  }

  @Test
  void aLocalWriteCostsARaiseOnlyForAnotherThreadsStat() {
    bound.written(WRITER, 10, 20, true);

    assertThat(bound.needsRaise(file(20, 0), READER, false, 0)).isFalse();
    assertThat(bound.needsRaise(file(20, 0), READER, true, 0)).isTrue();
    assertThat(bound.nextRaise().dropsPages()).isFalse();
    assertThat(bound.needsRaise(file(20, 0), WRITER, true, 0)).isFalse();
  }

  @Test
  void remoteGrowthDropsPagesAndIsRaisedOnce() {
    assertThat(bound.needsRaise(file(20, 0), READER, false, 0)).isTrue();
    KernelFileSizeLowerBound.Raise raise = bound.nextRaise();
    assertThat(raise.dropsPages()).isTrue();
    assertThat(bound.begin(raise)).isEqualTo(20);
    bound.finish(raise);

    assertThat(bound.needsRaise(file(20, 0), READER, true, 0)).isFalse();
  }

  @Test
  void aTruncateCancelsEarlierRaises() {
    assertThat(bound.needsRaise(file(20, 0), READER, true, 0)).isTrue();
    KernelFileSizeLowerBound.Raise raise = bound.nextRaise();

    bound.reset(file(0, 1));

    assertThat(bound.begin(raise)).isZero();
    bound.finish(raise);
    assertThat(bound.needsRaise(file(30, 0), READER, true, 0)).isFalse();
    assertThat(bound.needsRaise(file(5, 1), READER, true, 0)).isTrue();
    assertThat(bound.nextRaise().sizeBytes()).isEqualTo(5);
  }

  @Test
  void aRaiseDoesNotHideARemoteChmodOrTruncate() {
    Attributes restricted = file(20, 0).withMode(0100600);
    long later = KernelFileSizeLowerBound.PAUSE_NANOS;

    assertThat(bound.needsRaise(restricted, READER, true, 0)).isFalse();
    assertThat(bound.needsRaise(restricted, READER, true, later)).isTrue();
    assertThat(bound.needsRaise(restricted.withSize(5, 1), READER, true, later)).isFalse();
  }

  @Test
  void aLookupReportsNoUnfinishedAppendUnlessAStatHas() {
    bound.limitEntries(10);
    assertThat(bound.entrySize(20)).isEqualTo(10);

    assertThat(bound.needsRaise(file(20, 0), READER, true, 0)).isTrue();
    assertThat(bound.begin(bound.nextRaise())).isEqualTo(20);
    assertThat(bound.entrySize(20)).isEqualTo(20);
  }

  @Test
  void aBufferedTruncateCancelsRaisesWithinItsEpoch() {
    bound.written(WRITER, 10, 300, true);
    assertThat(bound.needsRaise(file(300, 0), READER, true, 0)).isTrue();
    KernelFileSizeLowerBound.Raise raise = bound.nextRaise();
    FileTime later = new FileTime(1, 0);
    Attributes truncated = file(100, 0).withTimes(later, later, later);

    bound.reset(truncated);

    assertThat(bound.begin(raise)).isZero();
    assertThat(bound.needsRaise(file(300, 0), READER, true, 0)).isFalse();
    assertThat(bound.needsRaise(truncated.withSize(150, 0), WRITER, true, 0)).isTrue();
    assertThat(bound.nextRaise().sizeBytes()).isEqualTo(150);
  }
}
