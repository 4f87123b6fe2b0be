package io.troupe.node.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.node.cli.share.SambaShare;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestPrerequisite;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DoctorCommandTest {
  @Test
  @RequiresTestPrerequisite(TestPrerequisite.SAMBA)
  void failsForAnUnmountedShareOnlyIfTheUserNamedTheConfiguration(@TempDir Path dir)
      throws Exception {
    Path file =
        Files.writeString(
            dir.resolve("smb.conf"), new SambaShare("team", dir, false).section(List.of()));
    HostPrerequisiteChecks checks = new HostPrerequisiteChecks();

    DoctorCommand.samba(checks, file, false);
    assertThat(checks.isHealthy()).isTrue();

    DoctorCommand.samba(checks, file, true);
    assertThat(checks.isHealthy()).isFalse();
  }
}
