package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DataDiskGuardTest {
  @TempDir Path dir;
  private final Set<String> mounted = new HashSet<>();

  private DataDiskGuard guard() {
    return new DataDiskGuard(
        ConfigFactory.parseMap(Map.of("troupe.tls.local-nodes", dir + "/records")),
        dir,
        () -> mounted);
  }

  private Path mount(String name) throws IOException {
    Path disk = Files.createDirectories(dir.resolve(name)).toRealPath();
    mounted.add(disk.toString());
    return disk;
  }

  private void assertRefused(Path data) {
    assertThatThrownBy(() -> guard().requireMounted(data)).hasMessageContaining("is not mounted");
  }

  @Test
  void anUnmountedDiskIsRefusedAndABlankOneIsAccepted() throws IOException {
    Path data = mount("disk").resolve("data");
    guard().record(data);

    mounted.clear();
    assertRefused(data);
    Files.delete(dir.resolve("disk"));
    assertRefused(data);

    mount("disk");
    guard().requireMounted(data);
  }

  @Test
  void aCopyBelowTheMountPointIsRefusedUntilTheRecordIsDeleted() throws IOException {
    Path data = mount("disk");
    Files.createFile(data.resolve("node.id"));
    guard().record(data);
    mounted.clear();

    try (Stream<Path> records = Files.list(dir.resolve("records"))) {
      Path record = records.findFirst().orElseThrow();
      assertThatThrownBy(() -> guard().requireMounted(data))
          .hasMessageContaining("delete " + record);
      Files.delete(record);
    }
    guard().requireMounted(data);
  }

  @Test
  void aLinkIsFollowedAndMayMoveToAnotherDisk() throws IOException {
    Path data = Files.createSymbolicLink(dir.resolve("data"), mount("old"));
    guard().record(data);
    mounted.clear();
    assertRefused(data);

    Files.delete(data);
    Files.createSymbolicLink(data, mount("new"));
    guard().requireMounted(data);
  }

  @Test
  void theRootDiskNeedsNoRecord() {
    guard().record(dir.resolve("data"));

    assertThat(dir.resolve("records")).doesNotExist();
  }

  @Test
  void anUnwritableRecordStopsNoNode() throws IOException {
    Files.createFile(dir.resolve("records"));
    Path data = mount("disk");

    guard().record(data);
    guard().requireMounted(data);
  }

  @Test
  void anotherMachinesRecordIsIgnored() throws IOException {
    Path data = mount("disk");
    guard().record(data);
    mounted.clear();
    Files.writeString(dir.resolve("machine-id"), "other");

    guard().requireMounted(data);
  }

  @Test
  void aNewDirectoryNeedsTheMountsOfFstab() throws IOException {
    Files.writeString(
        dir.resolve("fstab"),
        """
        LABEL=root / ext4 defaults
        LABEL=swap none swap sw
        %1$s/ %1$s none bind,nosuid
        #LABEL=old %1$s xfs defaults

        LABEL=a %1$s/disk\\0401/ xfs nofail
        """
            .formatted(dir));

    assertRefused(dir.resolve("disk 1/data"));
    guard().requireMounted(dir.resolve("disk 10/data"));
    guard().requireMounted(mount("disk 1").resolve("data"));
  }
}
