package io.troupe.backup;

import static io.troupe.backup.MemoryVolume.ROOT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.backup.repository.Repository;
import io.troupe.backup.repository.RepositoryLock;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

final class RepositoryTest {
  private final MemoryDestination destination = new MemoryDestination();

  @Test
  void encryptsEverythingAndNeedsTheRightPassword() {
    MemoryVolume volume = new MemoryVolume();
    volume.addFile(ROOT, "secret", "secret".getBytes(UTF_8));
    new BackupFixture(volume, Repository.openOrCreate(destination, Optional.of("right"), "v"))
        .backUp();

    assertThat(destination.files.values())
        .noneMatch(
            bytes ->
                new String(bytes, StandardCharsets.ISO_8859_1).matches("(?s).*(secret|home).*"));
    assertThatThrownBy(() -> Repository.openOrCreate(destination, Optional.of("wrong"), "v"))
        .hasMessage("wrong password for DEST; check the file given with --password-file");
    assertThatThrownBy(() -> Repository.open(destination, Optional.empty()))
        .hasMessageStartingWith("DEST is encrypted");
    BackupFixture reopened =
        new BackupFixture(volume, Repository.open(destination, Optional.of("right")));
    assertThat(reopened.tree("1")).isEqualTo(volume.tree());
    destination.flipBit(destination.largestPack());
    assertThat(reopened.verify().problems()).hasSize(1);
  }

  @Test
  void refusesAPasswordWithoutEncryptionAndAnotherVolume() {
    Repository.openOrCreate(destination, Optional.empty(), "v");

    assertThatThrownBy(() -> Repository.openOrCreate(destination, Optional.of("secret"), "v"))
        .hasMessageStartingWith("DEST is not encrypted");
    assertThatThrownBy(() -> Repository.openOrCreate(destination, Optional.empty(), "w"))
        .hasMessageStartingWith("DEST holds the backups of another volume");
  }

  @Test
  void refusesANewerFormat() {
    destination.create("config", "troupe-backup-format=2\nanything".getBytes(UTF_8));

    assertThatThrownBy(() -> Repository.openOrCreate(destination, Optional.empty(), "v"))
        .hasMessage(
            "DEST has backup format 2, but this version of Troupe reads only format 1; upgrade Troupe");
  }

  @Test
  void theCopyOfTheConfigHasOnlyTheCurrentPassword() {
    Repository.openOrCreate(destination, Optional.of("old"), "v");
    Repository.changePassword(destination, Optional.of("old"), "new", BackupFixture.CLOCK);
    assertThat(destination.files.get("troupe-config-copy"))
        .isEqualTo(destination.files.get("config"));

    destination.flipBit("config");

    assertThat(Repository.open(destination, Optional.of("new")).configFaults()).hasSize(1);
  }

  @Test
  void aBackupRenewsAMissingDamagedOrOutdatedCopyOfTheConfig() {
    Repository.openOrCreate(destination, Optional.empty(), "v");

    for (Runnable fault :
        List.<Runnable>of(
            () -> destination.delete("troupe-config-copy"),
            () -> destination.flipBit("troupe-config-copy"),
            () -> destination.delete("config"))) {
      fault.run();
      Repository.openOrCreate(destination, Optional.empty(), "v");

      assertThat(destination.files.get("troupe-config-copy"))
          .isEqualTo(destination.files.get("config"));
    }
  }

  @Test
  void neverReplacesADamagedOrMissingConfig() {
    new BackupFixture(BackupFixture.sampleVolume(), destination).backUp();

    destination.flipBit("config");
    assertThatThrownBy(() -> Repository.openOrCreate(destination, Optional.empty(), "volume-1"))
        .hasMessageStartingWith("the file config in DEST is damaged");
    destination.delete("config");
    assertThatThrownBy(() -> Repository.openOrCreate(destination, Optional.empty(), "volume-1"))
        .hasMessageContaining("no file named config");
  }

  @Test
  void onlyOneOfTwoSimultaneousPasswordChangesSucceeds() {
    Optional<String> old = Optional.of("old");
    Repository.openOrCreate(destination, old, "v");
    AtomicBoolean isOvertaken = new AtomicBoolean();
    // The lock reads the clock after the change has read the config.
    InstantSource overtaking =
        () -> {
          if (!isOvertaken.getAndSet(true)) {
            Repository.changePassword(destination, old, "first", BackupFixture.CLOCK);
          }
          return BackupFixture.CLOCK.instant();
        };

    assertThatThrownBy(() -> Repository.changePassword(destination, old, "second", overtaking))
        .hasMessageStartingWith("another command has just changed the password");
    try (var _ =
        RepositoryLock.acquire(
            destination, RepositoryLock.Operation.PASSWORD, BackupFixture.CLOCK)) {
      assertThatThrownBy(
              () ->
                  Repository.changePassword(
                      destination, Optional.of("first"), "third", BackupFixture.CLOCK))
          .hasMessageStartingWith("DEST is locked by troupe backup password");
    }
  }

  @Test
  void aFailedPasswordChangeAsksToKeepBothPasswords() {
    Repository.openOrCreate(destination, Optional.of("old"), "v");
    destination.failAfter(0);

    assertThatThrownBy(
            () ->
                Repository.changePassword(
                    destination, Optional.of("old"), "new", BackupFixture.CLOCK))
        .hasMessageContaining("keep both passwords");
  }

  @Test
  void changesThePasswordOfExistingBackups() {
    MemoryVolume volume = BackupFixture.sampleVolume();
    new BackupFixture(volume, Repository.openOrCreate(destination, Optional.of("old"), "v"))
        .backUp();

    Repository.changePassword(
        destination, Optional.of("old"), "\uFEFFKo\u0308ln ", BackupFixture.CLOCK);

    assertThat(
            new BackupFixture(volume, Repository.open(destination, Optional.of("K\u00f6ln")))
                .tree("1"))
        .isEqualTo(volume.tree());
    assertThatThrownBy(
            () ->
                Repository.changePassword(
                    destination, Optional.of("old"), "other", BackupFixture.CLOCK))
        .hasMessageStartingWith("wrong password");
    assertThat(destination.list("locks")).isEmpty();
  }
}
