package io.troupe.backup;

import static io.troupe.backup.BackupFixture.MIB;
import static io.troupe.backup.BackupFixture.randomBytes;
import static io.troupe.backup.MemoryVolume.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.snapshot.RetentionPolicy;
import io.troupe.backup.catalog.Leaf;
import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.catalog.Share;
import io.troupe.backup.create.BackupOptions;
import io.troupe.backup.destination.Destination;
import io.troupe.backup.destination.DestinationFullException;
import io.troupe.backup.destination.S3RetryPolicy;
import io.troupe.backup.maintenance.BackupPruner;
import io.troupe.backup.maintenance.BackupVerifier;
import io.troupe.backup.mount.BackupFileSystem;
import io.troupe.backup.repository.BlobRef;
import io.troupe.backup.repository.FileFault;
import io.troupe.backup.repository.RepositoryLock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class MaintenanceTest {
  private final MemoryVolume volume = BackupFixture.sampleVolume();
  private final MemoryDestination destination = new MemoryDestination();
  private final BackupFixture backups = new BackupFixture(volume, destination);

  /** Makes two backups, of which the second uses a tenth of the first one's data. */
  private void backUpAndDeleteMost() {
    IntStream.range(0, 100).forEach(i -> volume.addFile(ROOT, "f" + i, randomBytes(i, 30_000)));
    backups.backUp();
    IntStream.range(0, 100).filter(i -> i % 10 != 0).forEach(i -> volume.unlink(ROOT, "f" + i));
    backups.backUp();
  }

  @Test
  void pruneRepacksSparsePacksAndLaterBackupsBuildOnThem() {
    backUpAndDeleteMost();
    long before = destination.bytesIn("packs");

    BackupPruner.Outcome outcome = backups.prune("1");

    assertThat(outcome.removed()).containsExactly("2030-01-01T120000Z-1");
    assertThat(destination.bytesIn("packs"))
        .isLessThan(330_000)
        .isEqualTo(before - outcome.freedBytes());
    assertThat(destination.list("manifests")).hasSize(1);
    assertThat(backups.backUp().addedBytes()).isZero();
    assertThat(backups.tree("3")).isEqualTo(volume.tree());
  }

  @Test
  void pruneSurvivesACrashAtEveryStep() {
    backUpAndDeleteMost();
    volume.unlink(ROOT, "f0");
    backups.backUp();
    Map<String, String> second = backups.tree("2");
    boolean isDone = false;

    for (int steps = 0; !isDone; steps++) {
      MemoryDestination copy = destination.copy();
      BackupFixture crashed = new BackupFixture(volume, copy);
      copy.failAfter(steps);
      try {
        crashed.prune("2");
        isDone = true;
      } catch (DestinationFullException e) {
        copy.failAfter(Long.MAX_VALUE);
      }
      assertThat(crashed.verify().problems()).isEmpty();
      assertThat(crashed.tree("2")).isEqualTo(second);
      crashed.prune("2");
      assertThat(crashed.tree("3")).isEqualTo(volume.tree());
      assertThat(copy.bytesIn("packs")).isLessThan(660_000);
    }
  }

  @Test
  void aMountFollowsARepack() {
    backUpAndDeleteMost();
    BackupFileSystem fs = backups.mount();
    Attributes latest = Futures.await(fs.lookup(ROOT, Name.of("latest")));
    Attributes top =
        Futures.await(fs.lookup(ROOT, Name.of(Futures.await(fs.readLink(latest.inode())))));

    backups.prune("1");

    assertThat(BackupFixture.tree(fs, top)).isEqualTo(volume.tree());
    assertThat(Futures.join(fs.unlink(top.inode(), Name.of("hard"))))
        .isEqualTo(Result.failed(Errno.EROFS));
  }

  @Test
  void verifyNamesADamagedPackAndOnlyTheBackupsThatUseTheDamagedBlob() {
    volume.addFile(ROOT, "large", randomBytes(1, MIB));
    backups.backUp();
    backups.backUp();
    volume.unlink(ROOT, "large");
    backups.backUp();
    String pack = destination.largestPack();

    destination.flipBit(pack);

    assertThat(backups.verify().problems())
        .containsExactly(
            new BackupVerifier.Problem(
                pack,
                FileFault.DAMAGED,
                List.of(backups.find("1").name(), backups.find("2").name())));
    assertThatThrownBy(() -> backups.tree("1"))
        .hasMessage(
            "EIO: "
                + pack
                + " in DEST is damaged; troupe backup verify lists the affected backups");
    assertThat(backups.tree("3")).isEqualTo(volume.tree());
  }

  @Test
  void verifyFindsEveryMissingTruncatedOrDamagedFile() {
    volume.addFile(ROOT, "large", randomBytes(1, 3 * MIB));
    backups.backUp();

    for (Destination.StoredFile file :
        Stream.concat(destination.list("packs").stream(), destination.list("manifests").stream())
            .toList()) {
      MemoryDestination copy = destination.copy();
      BackupFixture damaged = new BackupFixture(volume, copy);
      copy.flipBit(file.name());
      assertThat(damaged.verify().problems())
          .extracting(BackupVerifier.Problem::file)
          .containsExactly(file.name());
      copy.files.put(
          file.name(), destination.read(file.name(), 0, (int) file.sizeBytes() - 1).orElseThrow());
      assertThat(damaged.verify().problems())
          .extracting(BackupVerifier.Problem::file)
          .containsExactly(file.name());
      if (file.name().startsWith("packs")) {
        copy.delete(file.name());
        assertThat(damaged.verify().problems())
            .containsExactly(
                new BackupVerifier.Problem(
                    file.name(), FileFault.MISSING, List.of(backups.find("1").name())));
      }
    }
  }

  @Test
  void verifyFailsIfALeafWasUnreadableOnlyAtFirst() {
    BlobRef leaf = backups.backUp().manifest().orElseThrow().leaves().getFirst().blob();
    FaultyDestination disk = new FaultyDestination(destination);
    disk.badSectors.put(leaf.pack().file(), leaf.offset());
    disk.failedReadsLeft.set(2); // the range, and then the leaf alone

    assertThat(new BackupFixture(volume, disk).verify().problems())
        .extracting(BackupVerifier.Problem::file)
        .containsExactly(leaf.pack().file());
  }

  @Test
  void pruneDeletesNothingIfARemainingCatalogIsDamaged() {
    backups.backUp();
    volume.unlink(ROOT, "hard");
    Manifest first = backups.find("1");
    Leaf leaf =
        backups.backUp().manifest().orElseThrow().leaves().stream()
            .filter(l -> !first.leaves().contains(l))
            .findAny()
            .orElseThrow();
    destination.delete(leaf.blob().pack().file());
    Set<String> before = Set.copyOf(destination.files.keySet());

    assertThatThrownBy(() -> backups.prune("1")).hasMessageStartingWith("the prune has stopped");

    assertThat(destination.files.keySet()).isEqualTo(before);
  }

  @Test
  void pruneKeepsTheLastWholeBackupUnlessItIsForced() {
    backups.backUp();
    Map<String, String> first = volume.tree();
    volume.addFile(ROOT, "new", randomBytes(1, MIB));
    backups.backUp();
    destination.delete(destination.largestPack());
    BackupPruner dryRun = new BackupPruner(backups.repository(), new Progress());

    assertThatThrownBy(() -> backups.prune("1")).hasMessageContaining("which is missing");
    assertThatThrownBy(() -> dryRun.expiredNames(RetentionPolicy.parse("1"), false))
        .hasMessageContaining("which is missing");
    assertThat(dryRun.expiredNames(RetentionPolicy.parse("1"), true)).hasSize(1);

    assertThat(backups.tree("1")).isEqualTo(first);
    assertThat(backups.prune("1", true).removed()).hasSize(1);
  }

  @Test
  void pruneKeepsAWholeBackupBetweenExpiredOnesThatShareDamage() {
    volume.addFile(ROOT, "large", randomBytes(1, MIB));
    backups.backUp();
    String pack = destination.largestPack();
    destination.flipBit(pack);
    backups.backUp(new BackupOptions(Share.WHOLE, true, Duration.ofHours(1), 2 * MIB, 1024, false));
    FaultyDestination disk = new FaultyDestination(destination);
    disk.badSectors.put("manifests/0000000002-000000", 0);
    new BackupFixture(volume, disk).backUp();
    backups.backUp();

    assertThatThrownBy(() -> backups.prune("2")).hasMessageContaining("needs " + pack);
    assertThatThrownBy(() -> backups.prune("1")).hasMessageContaining("needs " + pack);

    assertThat(backups.tree("2")).isEqualTo(volume.tree());
  }

  @Test
  void pruneDoesNotRetryAnUnreadableLeafForEachChunk() {
    int files = 100;
    for (int i = 0; i < files; i++) {
      volume.addFile(ROOT, "f" + i, randomBytes(i, 10_000));
    }
    BackupOptions full =
        new BackupOptions(Share.WHOLE, true, Duration.ofHours(1), 2 * MIB, MIB, false);
    backups.backUp(full);
    FaultyDestination disk = new FaultyDestination(destination);
    destination
        .list("packs")
        .forEach(pack -> disk.badSectors.put(pack.name(), (int) pack.sizeBytes() / 2));
    backups.backUp(full);

    assertThat(new BackupFixture(volume, disk).prune("1").removed()).hasSize(1);

    assertThat(Long.MAX_VALUE - disk.failedReadsLeft.get())
        .as("failed reads")
        .isBetween(1L, files / 2L);
  }

  @Test
  void aDestinationWithoutManifestsIsNeitherIntactNorSwept() {
    backups.backUp();
    destination.files.keySet().removeIf(name -> name.startsWith("manifests/"));
    Set<String> before = Set.copyOf(destination.files.keySet());

    assertThatThrownBy(backups::verify).hasMessageContaining("holds no complete backup");
    assertThatThrownBy(() -> backups.prune("1")).hasMessageContaining("no complete backup");

    assertThat(destination.files.keySet()).isEqualTo(before);
  }

  @Test
  void pruneRepacksANearlyFullDestinationInSmallerRounds() {
    IntStream.range(0, 300).forEach(i -> volume.addFile(ROOT, "f" + i, randomBytes(i, 30_000)));
    backups.backUp();
    IntStream.range(0, 300).filter(i -> i % 4 != 0).forEach(i -> volume.unlink(ROOT, "f" + i));
    backups.backUp();
    FaultyDestination disk = new FaultyDestination(destination);
    BackupFixture full = new BackupFixture(volume, disk);

    disk.leaveFree(0);
    assertThatThrownBy(() -> full.prune("1")).hasMessageContaining("no room to repack");
    assertThat(full.tree("2")).isEqualTo(volume.tree());

    disk.leaveFree(700_000);
    full.prune("1");
    assertThat(destination.bytesIn("packs")).isLessThan(2_400_000);
    assertThat(full.tree("2")).isEqualTo(volume.tree());
  }

  @Test
  void aDamagedManifestHidesOnlyItsOwnTimes() {
    IntStream.range(0, 3).forEach(_ -> backups.backUp());

    destination.flipBit("manifests/0000000003-000000");

    assertThat(backups.find("2030-01-01").sequence()).isEqualTo(1);
    assertThatThrownBy(() -> backups.find("2030-01-02")).hasMessageContaining("is damaged");
  }

  @Test
  void aMountListsADirectoryWhoseFilesArePartlyLost() {
    long many = volume.addDirectory(ROOT, "many");
    IntStream.range(0, 90).forEach(i -> volume.addFile(many, "f" + i, randomBytes(i, 10)));
    List<Leaf> leaves = backups.backUp().manifest().orElseThrow().leaves();
    FaultyDestination disk = new FaultyDestination(destination);
    BlobRef last =
        leaves.stream()
            .filter(
                leaf ->
                    leaf.inodes() > 5
                        && (leaf.firstKey().inode() ^ many) >> 40 != 0
                        && leaf.firstKey().inode() != ROOT)
            .toList()
            .getLast()
            .blob();
    disk.badSectors.put(last.pack().file(), last.offset());
    BackupFileSystem fs = new BackupFixture(volume, disk).mount();
    long top = Futures.await(fs.lookup(ROOT, Name.of(backups.find("1").name()))).inode();
    long directory = Futures.await(fs.lookup(top, Name.of("many"))).inode();

    List<DirectoryEntry> entries = Futures.await(fs.readDirectory(directory, 0, 100)).entries();

    assertThat(entries)
        .hasSize(90)
        .map(entry -> Futures.join(fs.open(entry.attributes().inode(), false)))
        .hasAtLeastOneElementOfType(Result.Ok.class)
        .hasAtLeastOneElementOfType(Result.Failed.class);
  }

  @Test
  void pruneAndCreateExcludeEachOther() {
    try (var _ =
        RepositoryLock.acquire(destination, RepositoryLock.Operation.PRUNE, BackupFixture.CLOCK)) {
      assertThatThrownBy(
              () ->
                  RepositoryLock.acquire(
                      destination, RepositoryLock.Operation.CREATE, BackupFixture.CLOCK))
          .hasMessageStartingWith("DEST is locked by troupe backup prune");
    }
    try (var _ =
        RepositoryLock.acquire(destination, RepositoryLock.Operation.CREATE, BackupFixture.CLOCK)) {
      assertThatThrownBy(() -> backups.prune("1"))
          .hasMessageStartingWith("DEST is locked by troupe backup create");
      backups.backUp();
    }
    assertThat(destination.list("locks")).isEmpty();
  }

  @Test
  void anExpiredLockStopsItsHolderAndNobodyElse() {
    AtomicReference<Instant> now = new AtomicReference<>(Instant.parse("2020-01-01T00:00:00Z"));
    try (RepositoryLock lock =
        RepositoryLock.acquire(
            destination,
            RepositoryLock.Operation.CREATE,
            () -> Objects.requireNonNull(now.get()))) {
      lock.checkHeld();
      now.set(Instant.parse("2020-01-01T00:02:00Z").plus(S3RetryPolicy.JOB_LIMIT));
      lock.checkHeld();
      now.set(Instant.parse("2020-01-01T00:17:00Z"));

      assertThatThrownBy(lock::checkHeld).hasMessageContaining("could not be renewed");
      backups.prune("1");
      assertThat(destination.list("locks")).isEmpty();
    }
  }
}
