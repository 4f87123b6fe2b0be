package io.troupe.sharding.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class NodeKeySearchPathTest {
  @TempDir Path tmp;

  @Test
  void onlyWriterCreatesTemporaryDirectory() {
    assertThat(NodeKeySearchPath.temporary(tmp, false)).isEmpty();

    Path made = NodeKeySearchPath.temporary(tmp, true).orElseThrow();

    assertThat(NodeKeySearchPath.temporary(tmp, false)).contains(made);
  }

  @Test
  void insecureTemporaryDirectoryIsRejected() throws IOException {
    Path made = NodeKeySearchPath.temporary(tmp, true).orElseThrow();
    Path moved = Files.move(made, tmp.resolve("elsewhere"));

    Files.createSymbolicLink(made, moved);
    assertThat(NodeKeySearchPath.temporary(tmp, true)).isEmpty();

    Files.delete(made);
    Files.setPosixFilePermissions(
        Files.move(moved, made), PosixFilePermissions.fromString("rwxrwxrwx"));
    assertThat(NodeKeySearchPath.temporary(tmp, true)).isEmpty();
  }
}
