package io.troupe.node.cli.share;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestPrerequisite;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SambaShareTest {
  @Test
  void refusesPathsThatSambaWouldInterpret() {
    for (String path :
        List.of(
            "/mnt/a\nguest ok = yes",
            "/mnt/a\rb",
            "/mnt/%U",
            "/mnt/a/..\"",
            "/mnt/a\\",
            "/mnt/a  b",
            "/mnt/a\tb",
            "/mnt/a ")) {
      assertThatThrownBy(() -> new SambaShare("a", Path.of(path), false))
          .as(path)
          .isInstanceOf(CommandFailedException.class)
          .hasMessageContaining("rename the directory")
          .hasMessageNotContaining("\n");
    }
  }

  @Test
  void refusesNamesThatSambaWouldInterpret() {
    for (String name :
        List.of("", " a", "a]", "a\n[b", "%U", "a/b", "Glo bal", "HOMES", "ipc$", "a".repeat(81))) {
      assertThatThrownBy(() -> new SambaShare(name, Path.of("/mnt"), false))
          .as(name)
          .isInstanceOf(CommandFailedException.class)
          .hasMessageContaining("--name")
          .hasMessageNotContaining("\n");
    }
  }

  @Test
  @RequiresTestPrerequisite(TestPrerequisite.SAMBA)
  void sambaReadsOtherTextLiterally(@TempDir Path dir) throws Exception {
    String name = "R&D's #1 (new)";
    String path = "/mnt/[a] = \"b\"; #c $(d) 'e'";
    Path file =
        Files.writeString(
            dir.resolve("smb.conf"),
            "[global]\noplocks = no"
                + new SambaShare(name, Path.of(path), true).section(List.of()));

    Map<String, Map<String, String>> shares = SambaInstallation.shares(file);

    assertThat(shares).containsOnlyKeys(name);
    assertThat(shares.get(name))
        .containsEntry("path", path)
        .containsEntry("shadow:mountpoint", path)
        .containsEntry("oplocks", "Yes");
  }
}
