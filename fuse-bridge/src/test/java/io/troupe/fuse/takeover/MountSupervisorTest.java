package io.troupe.fuse.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.LongTest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the supervisor's script with a shell command in place of the mount's process. */
final class MountSupervisorTest {
  @TempDir Path dir;

  /** Each attempt finds its number in {@code $2}. Returns the output of all. */
  private String supervise(int limitSeconds, String handover, String attempt) throws Exception {
    Path line = Files.writeString(dir.resolve("handover"), handover + "\n");
    ProcessBuilder builder =
        new ProcessBuilder(
            "/bin/sh",
            "-c",
            MountSupervisor.SCRIPT,
            "troupe-keeper",
            "none",
            "none",
            dir.toString(),
            Integer.toString(limitSeconds),
            line.toString(),
            "/bin/sh",
            "-c",
            "set -- $TROUPE_ATTEMPT; " + attempt);
    builder.environment().put(HandoverFileDescriptors.VARIABLE, "3,4");
    Process shell =
        builder.redirectErrorStream(true).redirectOutput(dir.resolve("out").toFile()).start();
    try {
      shell.getOutputStream().close();
      assertThat(shell.waitFor(Duration.ofMinutes(2))).isTrue();
      return Files.readString(dir.resolve("out"));
    } finally {
      shell.destroyForcibly();
    }
  }

  @Test
  void killsAnAttemptThatHangs() throws Exception {
    assertThat(supervise(1, "", "[ $2 -gt 1 ] || exec sleep 600; echo served"))
        .contains("exceeded 1 s", "served");
  }

  @Test
  @LongTest
  void keepsTryingAfterTemporaryFailures() throws Exception {
    assertThat(supervise(60, "", "[ $2 -gt 6 ] || exit 75; echo served $2"))
        .isEqualTo("served 7\n");
  }

  @Test
  void startsNothingForAProcessThatWasUnmounting() throws Exception {
    assertThat(supervise(60, "stop", "echo served")).isEmpty();
  }

  @Test
  void replacesAPromotedStandbyOnlyAfterKillingIt() throws Exception {
    Process standby = new ProcessBuilder("sleep", "600").start();
    try {
      assertThat(supervise(1, "go " + standby.pid() + " 0", "echo served"))
          .containsSubsequence("exceeded 1 s", "served");
      assertThat(standby.waitFor(Duration.ofMinutes(1))).isTrue();
    } finally {
      standby.destroyForcibly();
    }
  }
}
