package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.Errno;
import io.troupe.lsm.StoreException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Write sequence numbers increase across all starts of a store. */
final class WriteSequenceNumberGeneratorTest {
  private final SimSegmentDisk disk = new SimSegmentDisk(1);
  private Instant now = Instant.parse("2027-03-01T00:00:00Z");

  private WriteSequenceNumberGenerator start() throws IOException {
    return WriteSequenceNumberGenerator.begin(disk, () -> now);
  }

  @Test
  void ranksIncreaseAlthoughTheClockGoesBack() throws IOException {
    long before = start().next();
    now = now.minus(Duration.ofDays(100));
    WriteSequenceNumberGenerator next = start();

    assertThat(next.next()).isGreaterThan(before + 1_000_000_000);
    assertThat(next.isUnique(next.next())).isTrue();
  }

  @Test
  void aClockThatIsWrongByAHundredYearsLeavesRoomForLaterStarts() throws IOException {
    long before = start().next();
    now = Instant.parse("2127-03-01T00:00:00Z");
    long wrong = start().next();
    now = Instant.parse("2027-03-02T00:00:00Z");

    assertThat(wrong).isGreaterThan(before);
    assertThat(start().next()).isGreaterThan(wrong);
  }

  @Test
  void restoredDiskDoesNotReuseRanks() throws IOException {
    start();
    byte[] copy = disk.readNote("starts").orElseThrow();
    now = now.plus(Duration.ofMinutes(5));
    long original = start().next();
    disk.writeNote("starts", copy);
    now = now.plus(Duration.ofMinutes(5));

    assertThat(start().next()).isGreaterThan(original);
  }

  @Test
  void ranksIncreaseAfterTheStartCounterIsDamaged() throws IOException {
    long before = start().next();
    disk.writeNote("starts", new byte[] {1, 2, 3});
    now = now.minus(Duration.ofDays(2));

    assertThat(start().next()).isGreaterThan(before);
  }

  @Test
  void unrecordedStartKeepsTheOrderAndDisablesReplay() throws IOException {
    long before = start().next();
    disk.inject(SimSegmentDisk.Fault.NO_SPACE, 0);
    WriteSequenceNumberGenerator unnoted = start();
    long between = unnoted.next();

    assertThat(unnoted.isUnique(between)).isFalse();
    assertThat(unnoted.rankForClient(between)).isZero();
    assertThat(between).isGreaterThan(before);
    assertThat(start().next()).isGreaterThan(between);
  }

  @Test
  void recordsTheStartOnceTheDiskHasSpace() throws IOException {
    disk.refuseStartRecord(true);
    WriteSequenceNumberGenerator sequencer = start();
    now = now.plusSeconds(1);
    sequencer.retryStartRecord();
    long shared = sequencer.next();

    disk.refuseStartRecord(false);
    now = now.plusSeconds(1);
    sequencer.retryStartRecord();

    assertThat(sequencer.rankForClient(shared)).isZero();
    assertThat(sequencer.rankForClient(sequencer.next()))
        .isGreaterThan(shared)
        .isLessThan(start().next());
  }

  static List<Exception> refusalsOfASetsLog() {
    return List.of(
        new NotReplicaSetMasterException("the set"),
        new StoreException(StoreException.Kind.OVERLOADED, "busy"));
  }

  @ParameterizedTest
  @MethodSource("refusalsOfASetsLog")
  void aStartThatASetsLogRefusesFailsWithEbusyAndIsRetried(Exception refusal) throws IOException {
    disk.refuseNextNote(refusal);

    assertThatThrownBy(this::start)
        .isInstanceOfSatisfying(
            IOException.class,
            e -> assertThat(ObjectStoreException.errnoOf(e)).isEqualTo(Errno.EBUSY));
    WriteSequenceNumberGenerator retried = start();
    assertThat(retried.rankForClient(retried.next())).isPositive();
  }
}
