package io.troupe.gateway.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.volume.AttributesAndLayout;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class FileWriteStateTest {
  private static final OsdId OSD = new OsdId(new UUID(1, 1));
  private static final FileTime LATER = new FileTime(50, 0);

  /** The time of a clock that is slightly ahead. */
  private static final FileTime SOON = new FileTime(51, 0);

  private final FileWriteState known =
      new FileWriteState(
          new AttributesAndLayout(
              stored(100, 3),
              Optional.of(
                  new ReplicaLocationList(
                      1, List.of(new ReplicaLocation(new StripingPolicy(4096, 1), List.of(OSD))))),
              Optional.empty()),
          FlushSafetyRules.ALL);

  private void write(int epoch, long endOffset) {
    FileWriteState.Target t = new FileWriteState.Target(known.target().xlocs(), epoch, true, 0);
    known.beginWrite(List.of(OSD), endOffset);
    assertThat(known.endWrite(t, endOffset, true, LATER)).isTrue();
  }

  private static Attributes stored(long size, int epoch) {
    FileTime t = new FileTime(10, 0);
    return new Attributes(9, 0100644, 1, 0, 0, 0, size, epoch, t, t, t);
  }

  @Test
  void ownWritesShowBeforeDuringAndAfterTheirReport() {
    write(3, 500);
    assertThat(known.overlay(stored(100, 3)).sizeBytes()).isEqualTo(500);

    FileWriteState.SizeReport report = known.takeReport(false);
    assertThat(known.overlay(stored(100, 3)).sizeBytes()).isEqualTo(500);
    assertThat(known.overlay(stored(100, 3)).mtime()).isEqualTo(LATER);

    known.onReported(report, new DirtyFileSizeFlag.Lease(0, 0, stored(500, 3)));
    assertThat(known.overlay(stored(100, 3)).sizeBytes()).isEqualTo(500);
  }

  @Test
  void writeIsNewerThanTheMrcCtimeDespiteClockSkew() {
    Attributes touched = stored(100, 3).withTimes(new FileTime(5, 0), new FileTime(5, 0), SOON);
    known.onTimesSet(touched, known.writesDone());

    write(3, 100);

    assertThat(known.takeReport(false).mtime()).isGreaterThan(SOON).isLessThan(new FileTime(52, 0));
  }

  @Test
  void writeIgnoresACtimeFarInTheFuture() {
    known.overlay(stored(100, 3).withTimes(LATER, LATER, new FileTime(5_000, 0)));

    write(3, 100);

    assertThat(known.takeReport(false).mtime()).isEqualTo(LATER);
  }

  @Test
  void aTruncateOfANewerEpochWins() {
    write(3, 500);

    assertThat(known.overlay(stored(20, 4)).sizeBytes()).isEqualTo(20);
    assertThat(known.hasReport()).isFalse();
    assertThat(known.overlay(stored(100, 3)).sizeBytes()).isEqualTo(20);
  }

  @Test
  void aWriteOfAnOlderEpochExtendsNothing() {
    known.overlay(stored(20, 4));

    write(3, 500);

    assertThat(known.sizeBytes()).isEqualTo(20);
  }

  @Test
  void failedSyncAndReportStayPending() {
    write(3, 500);
    Map<OsdId, UnsyncedWriteSummary> unsynced = known.takeUnsynced();
    FileWriteState.SizeReport report = known.takeReport(false);
    assertThat(known.isClean()).isTrue();

    unsynced.forEach(known::markUnsynced);
    known.onReportFailed(report);

    assertThat(known.takeUnsynced()).containsOnlyKeys(OSD);
    assertThat(known.hasReport()).isTrue();
    assertThat(known.takeReport(false).sizeBytes()).isEqualTo(500);
  }

  @Test
  void writeAcknowledgedDuringAFlushBelongsToTheNext() {
    known.beginWrite(List.of(OSD), 1);
    known.takeUnsynced();

    known.acknowledged(OSD, 5);

    assertThat(known.takeUnsynced()).containsEntry(OSD, UnsyncedWriteSummary.acknowledgedBy(5));
  }

  @Test
  void growthWithoutANewCtimeCountsAsAChange() {
    known.applyAttributes(stored(100, 3));
    assertThat(known.observedChanges()).isZero();

    known.applyAttributes(stored(200, 3));
    known.applyAttributes(stored(200, 3));

    assertThat(known.observedChanges()).isEqualTo(1);
  }
}
