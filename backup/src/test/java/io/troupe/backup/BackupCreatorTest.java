package io.troupe.backup;

import static io.troupe.backup.BackupFixture.MIB;
import static io.troupe.backup.BackupFixture.randomBytes;
import static io.troupe.backup.MemoryVolume.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.backup.catalog.Catalog;
import io.troupe.backup.catalog.LeafCache;
import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.catalog.Share;
import io.troupe.backup.create.BackupCreator;
import io.troupe.backup.create.BackupOptions;
import io.troupe.backup.destination.DestinationFullException;
import io.troupe.backup.repository.RepositoryLock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BackupCreatorTest {
  private final MemoryVolume volume = BackupFixture.sampleVolume();
  private final MemoryDestination destination = new MemoryDestination();
  private final BackupFixture backups = new BackupFixture(volume, destination);

  @Test
  void keepsTheTreeAndTheSettings() {
    Manifest manifest = backups.backUp().manifest().orElseThrow();

    assertThat(backups.tree("latest")).isEqualTo(volume.tree());
    assertThat(backups.find("1")).isEqualTo(manifest);
    assertThat(manifest.volume()).isEqualTo(MemoryVolume.DESCRIPTION);
    assertThat(manifest.inodes()).isEqualTo(46);
    assertThat(destination.bytesIn("packs")).isEqualTo(manifest.addedBytes()).isLessThan(20_000);
    assertThat(destination.list("checkpoints")).isEmpty();
    assertThat(destination.list("locks")).isEmpty();
  }

  @Test
  void readsAndStoresOnlyTheChangedChunk() {
    long large = volume.addFile(ROOT, "large", randomBytes(1, 8 * MIB));
    Manifest first = backups.backUp().manifest().orElseThrow();
    volume.write(large, 3 * MIB + 5, new byte[] {1, 2});
    volume.readBytes.set(0);

    Manifest second = backups.backUp().manifest().orElseThrow();

    assertThat(volume.readBytes).hasValue(MIB);
    assertThat(second.addedBytes()).isLessThan(MIB + 8_000);
    assertThat(second.leaves().stream().filter(leaf -> !first.leaves().contains(leaf)))
        .hasSizeBetween(1, 3);
    assertThat(backups.tree("2")).isEqualTo(volume.tree());
  }

  @Test
  void storesNothingIfNothingHasChanged() {
    backups.backUp();
    assertThat(backups.backUp().addedBytes()).isZero();
  }

  @Test
  void keepsOnlyItsNewestSnapshot() {
    Futures.await(volume.create("backup-other-1", SnapshotInfo.Origin.BACKUP));
    backups.backUp();
    backups.backUp();

    assertThat(volume.snapshotNames())
        .containsExactly("backup-other-1", "backup-" + backups.repository().id() + "-2");
  }

  @Test
  void storesNoDataAgainWhenTheBaseSnapshotIsGone() {
    volume.addFile(ROOT, "large", randomBytes(1, 3 * MIB));
    Futures.await(volume.remove(backups.backUp().snapshot().name()));
    volume.unlink(ROOT, "sparse");

    BackupCreator.Outcome second = backups.backUp();

    assertThat(second.isIncremental()).isFalse();
    assertThat(second.addedBytes()).isLessThan(10_000);
    assertThat(backups.tree("2")).isEqualTo(volume.tree());
  }

  @Test
  void findsDataFarBeyondTheOldEnd() {
    long file = volume.addFile(ROOT, "grows", randomBytes(1, 100));
    backups.backUp();
    volume.write(file, 258 * MIB, new byte[] {7});
    volume.readBytes.set(0);

    Catalog catalog =
        new Catalog(
            backups.backUp().manifest().orElseThrow().shares(),
            new LeafCache(backups.repository()));

    assertThat(volume.readBytes).hasValue(MIB + 1);
    assertThat(catalog.chunk(file, 0).orElseThrow().contentBytes()).isEqualTo(MIB);
    assertThat(backups.repository().read(catalog.chunk(file, 258).orElseThrow()))
        .containsExactly(7);
  }

  @Test
  void completesWithTheLastShareAndChangesTheirNumberWithoutReading() {
    assertThat(backups.backUp(new Share(3, 3)).missingShares())
        .containsExactly(new Share(1, 3), new Share(2, 3));
    Map<String, String> expected = volume.tree();
    volume.unlink(ROOT, "sparse");
    assertThat(backups.backUp(new Share(1, 3)).manifest()).isEmpty();
    assertThat(backups.backUp(new Share(2, 3)).manifest()).isPresent();
    assertThat(backups.tree("1")).isEqualTo(expected);
    volume.readBytes.set(0);

    backups.backUp(new Share(1, 2));
    backups.backUp(new Share(2, 2));

    assertThat(volume.readBytes).hasValue(0);
    assertThat(backups.tree("2")).isEqualTo(volume.tree());
  }

  @Test
  void sharesMayStartTogetherInANewDestination() {
    MemoryDestination fresh = new MemoryDestination();
    try (TaskGroup machines = new TaskGroup(4)) {
      IntStream.rangeClosed(1, 4)
          .forEach(
              k ->
                  machines.start(
                      1, () -> new BackupFixture(volume, fresh).backUp(new Share(k, 4))));
      machines.awaitAll();
    }

    assertThat(new BackupFixture(volume, fresh).tree("1")).isEqualTo(volume.tree());
  }

  @Test
  void continuesWithinAFileAfterTheDestinationWasFull() {
    volume.addFile(ROOT, "large", randomBytes(1, 12 * MIB));
    BackupOptions options = BackupFixture.options(Share.WHOLE, Duration.ZERO);
    for (int runs = 1; destination.list("manifests").isEmpty(); runs++) {
      destination.failAfter(23);
      volume.readBytes.set(0);
      try {
        assertThat(backups.backUp(options).isResumed()).isTrue();
      } catch (DestinationFullException e) {
        assertThat(e).hasMessageStartingWith("DEST is full; earlier backups are intact");
        assertThat(runs).isLessThan(100);
      }
    }

    assertThat(volume.readBytes).hasValueLessThan(12 * MIB);
    assertThat(backups.tree("1")).isEqualTo(volume.tree());
  }

  @Test
  void aFullBackupReplacesADamagedPack() {
    volume.addFile(ROOT, "large", randomBytes(1, MIB));
    backups.backUp();
    destination.flipBit(destination.largestPack());

    backups.backUp(new BackupOptions(Share.WHOLE, true));

    assertThat(backups.tree("2")).isEqualTo(volume.tree());
  }

  @Test
  void readsNoDataWhenOnlyAccessTimesHaveChanged() {
    long read = volume.addFile(ROOT, "read", randomBytes(1, 5_000));
    long written = volume.addFile(ROOT, "written", randomBytes(2, 700));
    backups.backUp();
    volume.touchAccessTime(read);
    volume.touchAccessTime(written);
    volume.write(written, 5, new byte[] {1, 2, 3});
    volume.readBytes.set(0);

    backups.backUp();

    assertThat(volume.readBytes).hasValue(700);
    assertThat(backups.tree("2")).isEqualTo(volume.tree());
  }

  @Test
  void findsBackupsByNameNumberAndTime() {
    backups.backUp();
    backups.backUp();

    assertThat(
            Stream.of(
                    "2030-01-01T120000Z-1",
                    "1",
                    "2030-01-01",
                    "2030-01-02 11:59",
                    "2030-01-02T12:30+01:00")
                .map(backups::find))
        .allMatch(m -> m.sequence() == 1);
    assertThat(Stream.of("latest", "2", "2030-01-02", "2030-01-02T12:00:00Z").map(backups::find))
        .allMatch(m -> m.sequence() == 2);
    assertThatThrownBy(() -> backups.find("2029-12-31"))
        .hasMessageContaining("no backup from before");
    assertThatThrownBy(() -> backups.find("2031-01-01T120000Z-1"))
        .hasMessageContaining("no backup named");
  }

  @Test
  void aFullBackupDoesNotUseAShareThatWasNotFull() {
    backups.backUp(new Share(1, 2));
    backups.backUp(new Share(2, 2));
    backups.backUp(new Share(1, 2));
    destination.list("packs").forEach(pack -> destination.delete(pack.name()));

    assertThat(backups.backUp(new BackupOptions(new Share(2, 2), true)).missingShares())
        .containsExactly(new Share(1, 2));
    backups.backUp(new BackupOptions(new Share(1, 2), true));

    assertThat(backups.tree("2")).isEqualTo(volume.tree());
  }

  @Test
  void theLastShareOfAMuchEarlierBackupMakesAnotherOne() {
    Instant first = backups.backUp(new Share(1, 2)).snapshot().created().toInstant();
    volume.unlink(ROOT, "sparse");

    backups.backUp(
        BackupFixture.options(new Share(2, 2), Duration.ofHours(1)),
        InstantSource.fixed(first.plus(Duration.ofDays(1))),
        _ -> {});

    assertThat(backups.tree("1")).containsKey("/sparse");
    assertThat(backups.tree("latest")).isEqualTo(volume.tree());
  }

  @Test
  void sharesThatAreRunAgainIncludeLaterChanges() {
    backups.backUp(new Share(1, 2));
    volume.unlink(ROOT, "sparse");

    backups.backUp(new Share(1, 2));
    backups.backUp(new Share(2, 2));

    assertThat(backups.tree("latest")).isEqualTo(volume.tree());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRunAfterAFailureAtAnyStepIncludesLaterChanges(boolean isFull) {
    for (int steps = 0; steps < 5; steps++) {
      destination.failAfter(steps);
      volume.addFile(ROOT, "before" + steps, randomBytes(steps, 100));
      assertThatThrownBy(backups::backUp).isInstanceOf(DestinationFullException.class);
      destination.failAfter(Long.MAX_VALUE);
      volume.addFile(ROOT, "after" + steps, randomBytes(steps, 200));

      BackupCreator.Outcome outcome = backups.backUp(new BackupOptions(Share.WHOLE, isFull));

      assertThat(backups.tree(outcome.manifest().orElseThrow().name())).isEqualTo(volume.tree());
      assertThat(volume.snapshotNames()).containsExactly(outcome.snapshot().name());
      // The fourth step writes the checkpoint.
      assertThat(outcome.isResumed()).isEqualTo(steps == 4 && !isFull);
    }
  }

  @Test
  void aCopyOfTheDestinationGetsItsOwnSnapshot() {
    backups.backUp();
    BackupFixture otherDisk = new BackupFixture(volume, destination.copy());

    for (int day = 2; day <= 3; day++) {
      backups.backUp();
      volume.addFile(ROOT, "day" + day, randomBytes(day, 100));
      otherDisk.backUp();

      assertThat(otherDisk.tree(Integer.toString(day))).isEqualTo(volume.tree());
    }
    assertThat(volume.snapshotNames()).hasSize(1);
  }

  @Test
  void waitsForAPrune() {
    List<String> notices = new ArrayList<>();
    RepositoryLock prune =
        RepositoryLock.acquire(destination, RepositoryLock.Operation.PRUNE, BackupFixture.CLOCK);

    backups.backUp(
        new BackupOptions(Share.WHOLE, false),
        BackupFixture.CLOCK,
        notice -> {
          notices.add(notice);
          assertThat(volume.snapshotNames()).isEmpty();
          prune.close();
        });

    assertThat(notices)
        .singleElement()
        .asString()
        .startsWith("DEST is locked by troupe backup prune");
    assertThat(backups.tree("1")).isEqualTo(volume.tree());
  }
}
