package io.troupe.backup;

import static io.troupe.backup.BackupFixture.MIB;
import static io.troupe.backup.BackupFixture.randomBytes;
import static io.troupe.backup.MemoryVolume.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.backup.catalog.Share;
import io.troupe.backup.create.BackupCreator;
import io.troupe.backup.destination.Destination;
import io.troupe.backup.destination.DestinationFullException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Makes backups while the volume or the destination is damaged. */
final class BackupOfDamageTest {
  private final MemoryVolume volume = BackupFixture.sampleVolume();
  private final MemoryDestination destination = new MemoryDestination();
  private final BackupFixture backups = new BackupFixture(volume, destination);

  @Test
  void anUnreadableBlockCostsOnlyItsFileAndIsReadAgain() {
    long directory = volume.addDirectory(ROOT, "videos");
    long large = volume.addFile(directory, "large", randomBytes(1, 6 * MIB));
    long small = volume.addFile(ROOT, "small", randomBytes(2, 100));
    volume.link(small, directory, "link");
    volume.badBytes.put(large, 2L * MIB + 7);
    volume.badBytes.put(small, 7L);

    assertThat(backups.backUp().unreadablePaths())
        .containsExactly("/small", "/videos/large", "/videos/link");
    assertThatThrownBy(() -> backups.tree("1")).hasMessageStartingWith("EIO");
    assertThat(backups.verify().problems()).isNotEmpty();
    volume.badBytes.remove(small);
    assertThat(backups.backUp().unreadablePaths()).containsExactly("/videos/large");
    volume.badBytes.remove(large);
    volume.readBytes.set(0);

    assertThat(backups.backUp().unreadablePaths()).isEmpty();
    assertThat(volume.readBytes).hasValue(MIB);
    assertThat(backups.tree("3")).isEqualTo(volume.tree());
  }

  @Test
  void backupsAreWholeOnceTheDamagedFilesAreDeletedOrShortened() {
    long shortened = volume.addFile(ROOT, "shortened", randomBytes(1, 3 * MIB));
    volume.badBytes.put(shortened, 2L * MIB);
    volume.badBytes.put(volume.addFile(ROOT, "deleted", randomBytes(2, MIB)), 0L);
    backups.backUp();
    volume.unlink(ROOT, "deleted");
    volume.setContent(shortened, randomBytes(1, MIB + 5));

    assertThat(backups.backUp().unreadablePaths()).isEmpty();
    assertThat(backups.tree("2")).isEqualTo(volume.tree());
  }

  @Test
  void aPruneKeepsTheLastWholeCopyOfAnUnreadableFile() {
    long file = volume.addFile(ROOT, "file", randomBytes(1, 100));
    backups.backUp();
    backups.backUp();
    volume.write(file, 0, new byte[] {1, 2, 3});
    volume.badBytes.put(file, 0L);
    backups.backUp();
    backups.backUp();
    List<String> others = List.of(backups.find("1").name(), backups.find("3").name());

    assertThat(backups.prune("1").removed()).containsExactlyInAnyOrderElementsOf(others);

    volume.badBytes.clear();
    backups.backUp();
    assertThat(backups.prune("1").kept()).isEqualTo(1);
  }

  @Test
  void theOldestSnapshotIsThatOfTheLastWholeBackup() {
    String whole = backups.backUp().snapshot().name();
    volume.badBytes.put(volume.addFile(ROOT, "bad", randomBytes(1, 100)), 0L);
    backups.backUp();

    String partial = backups.backUp().snapshot().name();
    assertThat(volume.snapshotNames()).containsExactly(whole, partial);

    volume.unlink(ROOT, "bad");
    BackupCreator.Outcome next = backups.backUp();
    assertThat(next.isIncremental()).isTrue();
    assertThat(volume.snapshotNames()).containsExactly(next.snapshot().name());
  }

  @Test
  void theLastShareNamesTheUnreadableFilesOfAllShares() {
    for (int i = 0; i < 6; i++) {
      volume.badBytes.put(volume.addFile(ROOT, "bad" + i, randomBytes(i, 100)), 0L);
    }

    assertThat(backups.backUp(new Share(1, 2)).unreadablePaths()).hasSizeBetween(1, 5);
    assertThat(backups.backUp(new Share(2, 2)).unreadablePaths()).hasSize(6);
  }

  @Test
  void aBackupThatMissesAClientIsNoFullSuccess() {
    volume.silentClients = List.of("laptop (does not respond)");
    assertThat(backups.backUp().lacksNothing()).isFalse();

    volume.silentClients = List.of();
    assertThat(backups.backUp().lacksNothing()).isTrue();
  }

  @Test
  void readsAFileWhoseObjectsCannotBeListed() {
    long file = volume.addFile(ROOT, "large", randomBytes(1, 6 * MIB));
    volume.unlistable.add(file);

    assertThat(backups.backUp().unreadablePaths()).isEmpty();
    assertThat(backups.tree("1")).isEqualTo(volume.tree());
  }

  @Test
  void anOutageEndsTheRunWithoutABackup() {
    volume.badBytes.put(volume.addFile(ROOT, "away", randomBytes(1, 100)), 0L);
    volume.isOffline = true;

    assertThatThrownBy(backups::backUp).hasMessageContaining("an OSD is offline");
    assertThat(destination.list("manifests")).isEmpty();
  }

  @Test
  void filesOnAnOfflineOsdCanBeSkippedWithoutMissingTheirChanges() {
    long away = volume.addFile(ROOT, "away", Arrays.copyOf(randomBytes(1, MIB), 4 * MIB));
    backups.backUp();
    volume.write(away, 2 * MIB, new byte[] {1, 2, 3});
    volume.setContent(away, Arrays.copyOf(volume.content(away), 3 * MIB - 1));
    volume.addFile(ROOT, "new", randomBytes(2, 100));
    volume.offlineFiles.add(away);
    assertThatThrownBy(backups::backUp).hasMessageContaining("--skip-offline");
    volume.readBytes.set(0);

    BackupCreator.Outcome outcome =
        backups.backUp(
            BackupFixture.options(Share.WHOLE, Duration.ofHours(1)).withSkipsOffline(true));

    assertThat(outcome.unreadablePaths()).containsExactly("/away");
    assertThat(volume.readBytes).hasValue(100);
    volume.offlineFiles.clear();
    assertThat(backups.backUp().lacksNothing()).isTrue();
    assertThat(backups.tree("latest")).isEqualTo(volume.tree());
  }

  @Test
  void aBackupIsWholeWhicheverFileOfThePreviousOneIsMissingOrShort() {
    List<BiConsumer<MemoryDestination, String>> faults =
        List.of(
            MemoryDestination::delete,
            (store, name) ->
                store.files.compute(name, (_, bytes) -> Arrays.copyOf(bytes, bytes.length - 1)));
    for (BiConsumer<MemoryDestination, String> fault : faults) {
      for (int victim = 0, count = 1; victim < count; victim++) {
        MemoryVolume source = BackupFixture.sampleVolume();
        MemoryDestination store = new MemoryDestination();
        BackupFixture damaged = new BackupFixture(source, store);
        long large = source.addFile(ROOT, "large", randomBytes(1, 3 * MIB));
        damaged.backUp();
        List<Destination.StoredFile> files =
            Stream.concat(store.list("packs").stream(), store.list("manifests").stream()).toList();
        count = files.size();
        fault.accept(store, files.get(victim).name());
        source.write(large, MIB + 5, new byte[] {1, 2});

        BackupCreator.Outcome outcome = damaged.backUp(new Share(1, 2));
        assertThat(outcome.unreadablePaths()).isEmpty();
        outcome = damaged.backUp(new Share(2, 2));

        assertThat(damaged.tree(outcome.manifest().orElseThrow().name())).isEqualTo(source.tree());
      }
    }
  }

  @Test
  void writesNothingIntoTheMountPointOfAnUnmountedDisk() {
    destination.files.clear();

    assertThatThrownBy(backups::backUp).hasMessageStartingWith("DEST has disappeared");
    assertThat(destination.files).isEmpty();
  }

  @Test
  void failsIfTheConfigIsLostDuringTheBackup() {
    InstantSource losing =
        () -> {
          if (!volume.snapshotNames().isEmpty()) {
            destination.files.remove("config");
          }
          return BackupFixture.CLOCK.instant();
        };

    assertThatThrownBy(
            () ->
                backups.backUp(
                    BackupFixture.options(Share.WHOLE, Duration.ofHours(1)), losing, _ -> {}))
        .hasMessageStartingWith("DEST has disappeared");
    assertThat(destination.list("manifests")).isEmpty();
  }

  @Test
  void readsOnlyTheDataOfALostPackAgain() {
    volume.addFile(ROOT, "large", randomBytes(1, 8 * MIB));
    backups.backUp();
    destination.delete(destination.largestPack());
    volume.readBytes.set(0);

    assertThat(backups.backUp().isIncremental()).isTrue();

    assertThat(volume.readBytes).hasValueBetween(MIB, 4 * MIB);
    assertThat(backups.tree("2")).isEqualTo(volume.tree());
  }

  @Test
  void doesNotContinueFromACheckpointThatHasLostAPack() {
    volume.addFile(ROOT, "large", randomBytes(1, 4 * MIB));
    destination.failAfter(20);
    assertThatThrownBy(() -> backups.backUp(BackupFixture.options(Share.WHOLE, Duration.ZERO)))
        .isInstanceOf(DestinationFullException.class);
    destination.failAfter(Long.MAX_VALUE);
    destination.list("packs").forEach(pack -> destination.delete(pack.name()));

    assertThat(backups.backUp().isResumed()).isFalse();
    assertThat(backups.tree("1")).isEqualTo(volume.tree());
  }

  @Test
  void aFinishedShareThatHasLostAPackMustRunAgain() {
    backups.backUp(new Share(1, 2));
    destination.list("packs").forEach(pack -> destination.delete(pack.name()));

    assertThat(backups.backUp(new Share(2, 2)).missingShares()).containsExactly(new Share(1, 2));
    backups.backUp(new Share(1, 2));

    assertThat(backups.tree("1")).isEqualTo(volume.tree());
  }
}
