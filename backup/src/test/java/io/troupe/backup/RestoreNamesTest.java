package io.troupe.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.fs.Name;
import io.troupe.actors.snapshot.SnapshotDirectoryNames;
import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.catalog.Share;
import io.troupe.backup.catalog.VolumeDescription;
import io.troupe.backup.create.BackupCreator;
import io.troupe.backup.create.BackupOptions;
import io.troupe.backup.restore.RestoreCheckpoint;
import io.troupe.backup.restore.RestoreOptions;
import io.troupe.backup.restore.TreeRestorer;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RestoreNamesTest {
  @Test
  void restoresEntriesWithTheReservedNameUnderAFreeName() throws InterruptedException {
    MemoryVolume volume = new MemoryVolume();
    long directory = volume.addDirectory(MemoryVolume.ROOT, ".snapshots");
    long file = volume.addFile(MemoryVolume.ROOT, ".snapshots.restored", new byte[0]);
    volume.link(file, directory, ".snapshots");
    BackupFixture backups = new BackupFixture(volume, new MemoryDestination());
    Manifest manifest = backups.backUp().manifest().orElseThrow();
    MemoryRestoreTarget target = new MemoryRestoreTarget();
    RestoreCheckpoint checkpoint =
        RestoreCheckpoint.begin(
                target.fileSystem(), new RestoreCheckpoint.Job(backups.repository(), manifest, ""))
            .orElseThrow();

    TreeRestorer.Outcome outcome =
        new TreeRestorer(backups.repository(), manifest, target, new Progress())
            .run(checkpoint, RestoreOptions.DEFAULT, _ -> {});

    assertThat(outcome.renamedEntries()).isEqualTo(2);
    assertThat(target.tree())
        .containsOnlyKeys(
            "",
            "/.snapshots.restored",
            "/.snapshots.restored-2",
            "/.snapshots.restored-2/.snapshots.restored");
    assertThat(target.inodeOf("/.snapshots.restored-2/.snapshots.restored"))
        .isEqualTo(target.inodeOf("/.snapshots.restored"));
  }

  @ParameterizedTest
  @ValueSource(strings = {".snap", SnapshotDirectoryNames.OFF})
  void keepsAllNamesOfAVolumeWithAnotherSnapshotDirectory(String name) throws InterruptedException {
    MemoryVolume volume = new MemoryVolume();
    volume.addFile(volume.addDirectory(MemoryVolume.ROOT, ".snapshots"), ".snap", new byte[1]);
    BackupFixture backups = new BackupFixture(volume, new MemoryDestination());
    new BackupCreator(backups.repository(), volume, BackupFixture.CLOCK, _ -> {})
        .run(
            new VolumeDescription(
                "home",
                MemoryVolume.DESCRIPTION.policy(),
                1,
                1,
                List.of(),
                VolumePolicyNames.DEFAULT,
                name),
            new BackupOptions(Share.WHOLE, false),
            new Progress());
    MemoryRestoreTarget target = new MemoryRestoreTarget();

    backups.restore("1", target, RestoreOptions.DEFAULT);

    assertThat(target.tree()).isEqualTo(volume.tree());
    assertThat(target.snapshotDirectory()).isEqualTo(Name.of(name));
  }
}
