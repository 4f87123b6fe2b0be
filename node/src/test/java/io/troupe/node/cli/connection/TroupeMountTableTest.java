package io.troupe.node.cli.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

final class TroupeMountTableTest {
  private final TroupeMountTable table =
      TroupeMountTable.parse(
          List.of(
              "/dev/vda / ext4 rw,relatime 0 0",
              "troupe:home /mnt/a\\040b fuse.troupe rw 0 0",
              "troupe:inner /mnt/a\\040b/c fuse.troupe rw 0 0",
              "[::1]:2551/wide /mnt/wide fuse.troupe rw 0 0",
              "other /mnt/other fuse.sshfs rw 0 0"));

  @Test
  void listsOnlyTroupeMounts() {
    assertThat(table.mounts())
        .containsExactly(
            new TroupeMountTable.Mount("troupe:home", Path.of("/mnt/a b")),
            new TroupeMountTable.Mount("troupe:inner", Path.of("/mnt/a b/c")),
            new TroupeMountTable.Mount("[::1]:2551/wide", Path.of("/mnt/wide")));
  }

  @Test
  void findsTheInnermostMountOfAPath() {
    assertThat(table.containing(Path.of("/mnt/a b/x")).orElseThrow().volume()).isEqualTo("home");
    assertThat(table.containing(Path.of("/mnt/a b/c/x")).orElseThrow().volume()).isEqualTo("inner");
    assertThat(table.containing(Path.of("/mnt/wide")).orElseThrow().volume()).isEqualTo("wide");
    assertThat(table.containing(Path.of("/mnt/other/x"))).isEmpty();
  }

  @Test
  void ignoresATrailingSlashInTheSource() {
    assertThat(new TroupeMountTable.Mount("a/home/", Path.of("/mnt")).volume()).isEqualTo("home");
  }
}
