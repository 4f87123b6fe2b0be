package io.troupe.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.backup.destination.DirectoryDestination;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A prune deletes only the files that Troupe wrote. */
final class ForeignFilesTest {
  @TempDir Path dir;

  private BackupFixture backUpTwice() {
    BackupFixture backups =
        new BackupFixture(
            BackupFixture.sampleVolume(), new DirectoryDestination(dir.resolve("dest")));
    backups.backUp();
    backups.backUp();
    return backups;
  }

  private Path write(String name) throws IOException {
    Path file = dir.resolve(name);
    Files.createDirectories(file.resolve("..").normalize());
    return Files.writeString(file, "text");
  }

  @Test
  void keepsOtherFilesInEveryFolderAndBehindLinks() throws IOException {
    BackupFixture backups = backUpTwice();
    String temporary = "troupe-" + UUID.randomUUID();
    List<Path> foreign = new ArrayList<>();
    foreign.add(write("elsewhere/" + temporary));
    foreign.add(write("dest/packs/00/" + "f".repeat(32)));
    foreign.add(write("dest/manifests/0000000001-000000.bak"));
    for (String folder : List.of("tmp", "packs", "manifests", "checkpoints", "locks")) {
      foreign.add(write("dest/" + folder + "/thesis.tex"));
      foreign.add(write("dest/" + folder + "/" + UUID.randomUUID()));
      foreign.add(write("dest/" + folder + "/drafts/" + temporary));
      Path parent = dir.resolve("dest").resolve(folder);
      foreign.add(Files.createSymbolicLink(parent.resolve("photos"), dir.resolve("elsewhere")));
      foreign.add(Files.createSymbolicLink(parent.resolve("loop"), parent));
    }
    Path leftover = write("dest/tmp/" + temporary);

    assertThat(backups.prune("1").removed()).hasSize(1);

    assertThat(foreign).allSatisfy(file -> assertThat(file).exists());
    assertThat(leftover).doesNotExist();
  }

  @Test
  void deletesTheTemporaryFilesOfAnEarlierReleaseFromItsOwnFolder() throws IOException {
    BackupFixture backups = backUpTwice();
    Path leftover = write("dest/tmp/" + UUID.randomUUID());

    backups.prune("1");

    assertThat(leftover).doesNotExist();
  }

  @Test
  void keepsFilesNamedByUuidIfTheFolderIsALink() throws IOException {
    Path foreign = write("elsewhere/" + UUID.randomUUID());
    Files.createSymbolicLink(
        Files.createDirectory(dir.resolve("dest")).resolve("tmp"), dir.resolve("elsewhere"));

    backUpTwice().prune("1");

    assertThat(foreign).exists();
  }
}
