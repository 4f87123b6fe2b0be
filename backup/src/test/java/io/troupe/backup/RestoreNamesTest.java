package io.troupe.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.restore.RestoreCheckpoint;
import io.troupe.backup.restore.RestoreOptions;
import io.troupe.backup.restore.TreeRestorer;
import org.junit.jupiter.api.Test;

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
        RestoreCheckpoint.begin(target.fileSystem(), new RestoreCheckpoint.Job(backups.repository(), manifest, ""))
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
}
