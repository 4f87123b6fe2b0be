package io.troupe.fuse.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MountSelfAccessGuardTest {
  @Test
  void followsSymbolicLinksUpToTheMount(@TempDir Path dir) throws IOException {
    MountSelfAccessGuard mount = new MountSelfAccessGuard(dir.toRealPath().resolve("m"));
    Files.createSymbolicLink(dir.resolve("tools"), Path.of("m/tools"));
    Files.createSymbolicLink(dir.resolve("loop"), Path.of("loop"));

    assertThat(mount.contains(dir.resolve("tools/bin"))).isTrue();
    assertThat(mount.contains(dir.resolve("m/../other"))).isTrue();
    assertThat(mount.contains(dir.resolve("m2"))).isFalse();
    assertThat(mount.contains(dir.resolve("loop/bin"))).isFalse();
  }

  @Test
  void aSuccessorSearchesNoProgramsInTheMount() {
    MountRestartCommandLine mountRestartCommand =
        new MountRestartCommandLine(
            List.of(), Map.of("PATH", "/vol/bin:/usr/bin"), List.of(), Duration.ZERO, false);

    assertThat(mountRestartCommand.environment(Path.of("/vol")).get("PATH"))
        .isEqualTo("/usr/bin:/bin");
  }

  @Test
  void removesItsPathsFromTheEnvironment() {
    Map<String, String> given =
        Map.of("PATH", "/vol/bin:/sbin", "HOME", "/vol/me", "PWD", "/vol", "LANG", "C");

    assertThat(new MountSelfAccessGuard(Path.of("/vol")).removeFrom(given))
        .isEqualTo(Map.of("PATH", "/sbin:/usr/bin:/bin", "LANG", "C"));
  }
}
