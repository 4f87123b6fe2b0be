package io.troupe.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.troupe.backup.destination.DestinationFullException;
import io.troupe.backup.destination.DirectoryDestination;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@RequiresTestPrerequisite(TestPrerequisite.ROOT)
final class FullDiskTest {
  private static int run(String... command) throws IOException, InterruptedException {
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
        .start()
        .waitFor();
  }

  @Test
  void aFullDiskSpoilsNothingAndAPruneMakesRoom(@TempDir Path dir) throws Exception {
    assumeTrue(
        run("mount", "-t", "tmpfs", "-o", "size=8m", "tmpfs", dir.toString()) == 0,
        "cannot mount a tmpfs");
    try {
      MemoryVolume volume = BackupFixture.sampleVolume();
      BackupFixture backups = new BackupFixture(volume, new DirectoryDestination(dir));
      volume.addFile(MemoryVolume.ROOT, "old", BackupFixture.randomBytes(1, 5 << 20));
      backups.backUp();
      volume.unlink(MemoryVolume.ROOT, "old");
      backups.backUp();
      volume.addFile(MemoryVolume.ROOT, "new", BackupFixture.randomBytes(2, 5 << 20));

      assertThatThrownBy(backups::backUp).isInstanceOf(DestinationFullException.class);

      assertThat(backups.verify().problems()).isEmpty();
      backups.prune("1");
      backups.backUp();
      assertThat(backups.tree("3")).isEqualTo(volume.tree());
    } finally {
      run("umount", dir.toString());
    }
  }
}
