package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.troupe.fuse.takeover.MountProcessId;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A mount that covers its own home directory and configuration dies together with its node. */
@RequiresMount
@RequiresTestPrerequisite(TestPrerequisite.ATTR)
@LongTest
@Timeout(600)
final class TakeOverOutageTest {
  @TempDir Path dir;

  @Test
  void callsFailUntilTheNodeReturnsAndFsyncReportsTheLoss() throws IOException {
    Path mount = Files.createDirectory(dir.resolve("home"));
    Path config =
        Files.writeString(
            mount.resolve("mount.conf"),
            "troupe.gateway { unsynced-memory = 0, metadata-timeout = 10s }");
    Path nodeMount = Files.createDirectory(dir.resolve("of-node"));
    String port = Integer.toString(FreePortFinder.find());
    List<String> up =
        List.of(
            "up",
            "--mount",
            nodeMount.toString(),
            "--port",
            port,
            "--data",
            dir.resolve("data").toString());
    List<String> environment =
        List.of(
            "HOME=" + mount,
            "XDG_CONFIG_HOME=" + mount + "/.config",
            "PATH=" + mount + "/bin:/usr/bin:/bin");
    try (TroupeProcess node = TroupeProcess.start("Stop with", up);
        TroupeProcess _ =
            TroupeProcess.startWith(
                environment,
                "Stop with",
                List.of(
                    "mount",
                    "home",
                    mount.toString(),
                    "--node",
                    "127.0.0.1:" + port,
                    "--config",
                    config.toString()))) {
      assumeTrue(
          ShellRunner.attempt(mount, "getfattr -n user." + MountProcessId.ATTRIBUTE + " .").status()
              == 0,
          "needs Linux 6.9");
      // An fsync of the root directory would also make the data durable.
      Path file = Files.createDirectory(mount.resolve("sub")).resolve("f");
      ShellRunner.run(dir, "sync " + mount);
      // Another process holds the file: each child of this JVM would flush an inherited descriptor.
      Process writer = new ProcessBuilder("dd", "of=" + file, "bs=4k", "conv=fsync").start();
      try {
        writer.getOutputStream().write('x');
        writer.getOutputStream().flush();
        TestConditionPoller.holds(
            "the write has returned", Duration.ofMinutes(1), () -> file.toFile().length() == 1);
        ShellRunner.run(dir, "sync " + file.getParent());
        ProcessHandle.of(MountProcessId.of(mount).pid()).orElseThrow().destroyForcibly();
        node.kill();

        assertThat(
                ShellRunner.attempt(dir, "LC_ALL=C mkdir home/d 2>&1 | grep 'Input/output error'")
                    .status())
            .isZero();

        try (TroupeProcess _ = TroupeProcess.start("Stop with", up)) {
          TestConditionPoller.holds(
              "the mount is served",
              Duration.ofMinutes(3),
              () -> mount.resolve("d").toFile().mkdir());
          writer.getOutputStream().close();
          assertThat(new String(writer.getErrorStream().readAllBytes(), StandardCharsets.UTF_8))
              .contains("fsync");
        }
      } finally {
        writer.destroyForcibly();
      }
    } finally {
      TroupeProcess.detach(mount);
      TroupeProcess.detach(nodeMount);
    }
  }
}
