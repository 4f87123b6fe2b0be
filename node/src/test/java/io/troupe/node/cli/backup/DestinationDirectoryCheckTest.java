package io.troupe.node.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.fuse.mount.ProcMountInfo;
import io.troupe.node.cli.connection.TroupeMountTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DestinationDirectoryCheckTest {
  private static final ProcMountInfo MOUNTS =
      new ProcMountInfo(
          List.of(
              new ProcMountInfo.Entry(1, "/", "/", "ext4", "root"),
              new ProcMountInfo.Entry(2, "/", "/media/first-disk", "ext4", "usb")));

  private final List<String> warnings = new ArrayList<>();
  @TempDir Path dir;

  private DestinationDirectoryCheck check(Object location) {
    return new DestinationDirectoryCheck(location.toString(), warnings::add);
  }

  @Test
  void startsNoLocalRepositoryWhereARemoteOneIsMeant() {
    assertThatThrownBy(() -> check("bucket/home").checkSpelling(true, true))
        .hasMessageContaining("s3://");
    for (String remote : List.of("user@host:/srv/home", "user@host:home", "host:/srv")) {
      assertThatThrownBy(() -> check(remote).checkSpelling(false, true))
          .hasMessageContaining("SSH");
    }
  }

  @Test
  void keepsCommandLinesThatMeanALocalDirectory() {
    for (String local : List.of("backups/home", "at-12:30", "./user@host:/srv", "/srv/a@b:c")) {
      check(local).checkSpelling(false, true);
    }
    assertThat(warnings).isEmpty();

    check("/srv/backups").checkSpelling(true, true);
    check("bucket/home").checkSpelling(true, false);
    check("user@host:/srv/home").checkSpelling(false, false);
    assertThat(warnings).hasSize(3).allMatch(line -> line.contains("local directory /"));
  }

  @Test
  void warnsAboutOtherFilesAndMissingDisks() throws IOException {
    Files.createDirectory(dir.resolve("lost+found"));
    check(dir).checkAsNew(MOUNTS);
    check("/media/first-disk/home").checkAsNew(MOUNTS);
    assertThat(warnings).isEmpty();

    Files.createDirectory(dir.resolve("photos"));
    check(dir).checkAsNew(MOUNTS);
    check("/media/second-disk/home").checkAsNew(MOUNTS);
    assertThat(warnings)
        .satisfiesExactly(
            line -> assertThat(line).contains("holds other files"),
            line -> assertThat(line).startsWith("no disk is mounted"));
  }

  @Test
  void warnsAboutADestinationInsideTheVolumeEvenThroughALink() throws IOException {
    Path mount = Files.createDirectory(dir.resolve("mount")).toRealPath();
    Path inside = Files.createSymbolicLink(dir.resolve("link"), mount).resolve("new/backups");
    TroupeMountTable mounts =
        new TroupeMountTable(List.of(new TroupeMountTable.Mount("troupe:home", mount)));

    check(inside).checkOutside("other", mounts);
    check(inside).checkOutside("home", mounts);

    assertThat(warnings).singleElement().asString().contains("inside a mount of volume home");
  }
}
