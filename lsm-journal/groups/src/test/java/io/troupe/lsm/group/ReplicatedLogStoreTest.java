package io.troupe.lsm.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.lsm.Durability;
import io.troupe.lsm.SimLsmStore;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import io.troupe.lsm.replicated.VoterConfiguration;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplicatedLogStoreTest {

  private static final VoterConfiguration FIRST = VoterConfiguration.of(new GroupMemberId("a"));
  private static final VoterConfiguration SECOND =
      VoterConfiguration.of(new GroupMemberId("a"), new GroupMemberId("größe"));

  private final SimLsmDisk disk = new SimLsmDisk(1, 1 << 30);
  private SimLsmStore store = open(disk);
  private ReplicatedLogStore log = new ReplicatedLogStore(store, new ReplicationGroupId(5));

  private static SimLsmStore open(SimLsmDisk disk) {
    try {
      return SimLsmStore.open(disk);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @BeforeEach
  void create() {
    log.create(FIRST);
  }

  private void commit(Consumer<WriteBatch> fill) {
    var batch = new WriteBatch();
    fill.accept(batch);
    store.commitAndWait(batch, Durability.SYNC);
  }

  private static ReplicatedLogEntry entry(long epoch, long index) {
    return new ReplicatedLogEntry(
        epoch, index, new ReplicatedLogEntry.Batch(new byte[(int) index]));
  }

  private ReplicatedLogStartupState restart() {
    store = open(disk.afterPowerLoss());
    log = new ReplicatedLogStore(store, new ReplicationGroupId(5));
    return load();
  }

  private ReplicatedLogStartupState load() {
    return log.load(new LogSizeTracker(new LogRetentionLimits(100, 100)));
  }

  @Test
  void loadsPromiseAppliedPositionAndLogSummary() {
    commit(
        batch -> {
          log.promise(batch, 8);
          log.put(batch, entry(3, 1));
          log.put(batch, new ReplicatedLogEntry(3, 2, new ReplicatedLogEntry.Members(SECOND)));
          log.put(batch, new ReplicatedLogEntry(4, 3, new ReplicatedLogEntry.Barrier()));
          log.put(batch, entry(4, 4));
        });
    commit(
        batch -> log.applied(batch, new LogPositionWithMembership(new LogPosition(3, 2), SECOND)));

    ReplicatedLogStartupState loaded = restart();

    assertThat(loaded.promised()).isEqualTo(8);
    assertThat(loaded.applied())
        .isEqualTo(new LogPositionWithMembership(new LogPosition(3, 2), SECOND));
    assertThat(loaded.logSummary().last()).isEqualTo(new LogPosition(4, 4));
    assertThat(loaded.logSummary().membership()).isEqualTo(SECOND);
    assertThat(loaded.installing()).isEmpty();
  }

  @Test
  void truncateRemovesTailAndDropRemovesHead() {
    commit(batch -> List.of(1, 2, 3, 4, 5, 6).forEach(i -> log.put(batch, entry(1, i))));
    commit(
        batch -> {
          log.truncate(batch, 4);
          log.put(batch, entry(2, 4));
        });
    commit(
        batch -> {
          log.applied(batch, new LogPositionWithMembership(new LogPosition(2, 4), FIRST));
          log.drop(batch, new LogPositionWithMembership(new LogPosition(1, 2), FIRST));
        });

    ReplicatedLogStartupState loaded = restart();

    assertThat(loaded.logSummary().base()).isEqualTo(new LogPosition(1, 2));
    assertThat(loaded.logSummary().last()).isEqualTo(new LogPosition(2, 4));
    try (Snapshot now = store.snapshot()) {
      assertThat(log.read(now, 3, 9, 1 << 20)).hasSize(2);
      assertThat(log.read(now, 3, 9, 1)).hasSize(1);
      assertThat(log.read(now, 2, 9, 1 << 20)).isEmpty();
    }
  }

  @Test
  void groupsOfAStoreDoNotSeeEachOther() {
    var before = new ReplicatedLogStore(store, new ReplicationGroupId(4));
    var after = new ReplicatedLogStore(store, new ReplicationGroupId(6));
    before.create(SECOND);
    after.create(SECOND);
    commit(batch -> before.put(batch, entry(1, 1)));
    commit(batch -> after.put(batch, entry(1, 1)));
    commit(batch -> log.truncate(batch, 0));
    commit(batch -> log.drop(batch, new LogPositionWithMembership(LogPosition.START, FIRST)));

    assertThat(
            before.load(new LogSizeTracker(new LogRetentionLimits(1, 1))).logSummary().lastIndex())
        .isEqualTo(1);
    assertThat(
            after.load(new LogSizeTracker(new LogRetentionLimits(1, 1))).logSummary().lastIndex())
        .isEqualTo(1);
    assertThat(load().logSummary().lastIndex()).isZero();
  }

  @Test
  void loadRejectsLogGapAndUnknownGroup() {
    commit(
        batch -> {
          log.put(batch, entry(1, 1));
          log.put(batch, entry(1, 3));
        });

    assertThatThrownBy(this::load)
        .isInstanceOf(StoreException.class)
        .hasMessageContaining("entry 3 follows 1");
    assertThatThrownBy(
            () ->
                new ReplicatedLogStore(store, new ReplicationGroupId(77))
                    .load(new LogSizeTracker(new LogRetentionLimits(1, 1))))
        .hasMessageContaining("not created");
  }

  /** Entries 1 to 6 were written; a repair has dropped one of them. */
  @ParameterizedTest
  @CsvSource({
    // lost, applied, base afterwards, last afterwards
    "2, 4, 4, 6",
    "4, 2, 2, 3",
    "6, 6, 6, 6",
    "6, 4, 0, 5"
  })
  void salvageKeepsTheAppliedStateAndTheEntriesThatContinueIt(
      long lost, long applied, long base, long last) {
    commit(
        batch -> {
          LongStream.rangeClosed(1, 6)
              .filter(index -> index != lost)
              .forEach(index -> log.put(batch, entry(1, index)));
          log.applied(batch, new LogPositionWithMembership(new LogPosition(1, applied), FIRST));
        });

    log.salvage();

    ReplicatedLogStartupState loaded = restart();
    assertThat(loaded.applied().index()).isEqualTo(applied);
    assertThat(loaded.logSummary().base().index()).isEqualTo(base);
    assertThat(loaded.logSummary().lastIndex()).isEqualTo(last);
  }

  @ParameterizedTest
  @CsvSource({"2, true", "4, false", "6, false"})
  void salvageKeepsOnlyTheMarkerOfAnUnfinishedInstallation(long applied, boolean isKept) {
    commit(
        batch -> {
          log.markInstalling(batch, new LogPositionWithMembership(new LogPosition(1, 4), FIRST));
          log.applied(batch, new LogPositionWithMembership(new LogPosition(1, applied), FIRST));
        });

    log.salvage();

    assertThat(restart().installing().isPresent()).isEqualTo(isKept);
  }

  @ParameterizedTest
  @CsvSource({"1", "2"})
  void refusesTheMarkerOfAFinishedInstallation(long marker) {
    commit(
        batch -> {
          List.of(entry(1, 1), entry(1, 2)).forEach(entry -> log.put(batch, entry));
          log.markInstalling(
              batch, new LogPositionWithMembership(new LogPosition(1, marker), FIRST));
          log.applied(batch, new LogPositionWithMembership(new LogPosition(1, 2), FIRST));
        });

    assertThatThrownBy(this::load).hasMessageContaining("not newer than the last applied entry");
  }

  @Test
  void salvageDropsEntriesWhoseTruncationWasLost() {
    commit(batch -> List.of(entry(2, 1), entry(1, 2)).forEach(entry -> log.put(batch, entry)));

    log.salvage();

    assertThat(restart().logSummary().last()).isEqualTo(new LogPosition(2, 1));
  }

  @Test
  void sizeTrackerChoosesTrimPoint() {
    var sizes = new LogSizeTracker(new LogRetentionLimits(16, 1 << 20));
    for (int i = 1; i <= 16; i++) {
      sizes.add(i, 10);
    }
    assertThat(sizes.droppable(16)).isZero();
    for (int i = 17; i <= 40; i++) {
      sizes.add(i, 10);
    }
    assertThat(sizes.droppable(20)).isBetween(12L, 14L);
    sizes.drop(12);
    assertThat(sizes.droppable(20)).isZero();
    sizes.truncate(21);
    assertThat(sizes.droppable(1000)).isZero();
  }

  @Test
  void sizeTrackerForgetsThePartOfABucketThatWasDropped() {
    var sizes = new LogSizeTracker(new LogRetentionLimits(100_000, 64 << 20));
    for (int i = 1; i <= 40; i++) {
      sizes.add(i, 64 << 10);
    }
    assertThat(sizes.isWorthTrimming(15)).isFalse();
    assertThat(sizes.isWorthTrimming(16)).isTrue();

    sizes.drop(16);

    assertThat(sizes.bytes()).isEqualTo(24 * (64 << 10));
    assertThat(sizes.isWorthTrimming(31)).isFalse();
    assertThat(sizes.isWorthTrimming(32)).isTrue();
  }
}
