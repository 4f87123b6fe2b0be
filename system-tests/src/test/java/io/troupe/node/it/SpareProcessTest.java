package io.troupe.node.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.troupe.fuse.takeover.MountProcessId;
import io.troupe.node.cli.TroupeCommand;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the spare process of one mount through a crash, its own death, a remount and the end. */
@RequiresMount
@RequiresTestPrerequisite(TestPrerequisite.ATTR)
@LongTest
final class SpareProcessTest {
  private static final Duration LIMIT = Duration.ofMinutes(3);

  @TempDir Path dir;

  @Test
  void theSpareTakesOverOnlyAfterACrash() throws IOException {
    try (MultiMountFixture volume = new MultiMountFixture(dir)) {
      Path mount = volume.mount("home", TroupeProcess.WITH_SPARE);
      ProcessHandle last;
      try (FileChannel file =
          FileChannel.open(Files.createFile(mount.resolve("f")), StandardOpenOption.WRITE)) {
        String probe = "getfattr -n user." + MountProcessId.ATTRIBUTE + " .";
        assumeTrue(ShellRunner.attempt(mount, probe).status() == 0, "needs Linux 6.9");
        FileLock lock = file.lock();

        ProcessHandle killed = awaitSpare(mount);
        killed.destroyForcibly();
        awaitExit(killed);
        ProcessHandle spare = awaitSpare(mount);
        String ready = "pid=" + spare.pid() + " event=spare-process-ready";
        TestConditionPoller.holds(
            "the spare is ready", LIMIT, () -> volume.process(mount).output().contains(ready));
        file.write(UTF_8.encode("before "));
        server(mount).destroyForcibly();
        TestConditionPoller.holds("the spare serves", LIMIT, () -> server(mount).equals(spare));

        try (FileChannel other = FileChannel.open(volume.first().resolve("f"))) {
          assertThat(other.tryLock(0, 1, true)).as("the inherited lock excludes others").isNull();
        }
        lock.release();

        ProcessHandle outdated = awaitSpare(mount);
        assertThat(TroupeCommand.run("remount", mount.toString())).isZero();
        awaitExit(outdated);

        file.write(UTF_8.encode("after"));
        assertThat(volume.first().resolve("f")).hasContent("before after");
        last = awaitSpare(mount);
      } finally {
        ShellRunner.Outcome unused = ShellRunner.attempt(dir, "timeout 20 umount " + mount);
      }
      awaitExit(last);
    }
  }

  private static ProcessHandle server(Path mount) throws IOException {
    return ProcessHandle.of(MountProcessId.of(mount).pid()).orElseThrow();
  }

  private static ProcessHandle awaitSpare(Path mount) throws IOException {
    ProcessHandle server = server(mount);
    TestConditionPoller.holds("a spare runs", LIMIT, () -> spareOf(server).isPresent());
    return spareOf(server).orElseThrow();
  }

  /** Ignores a JVM that has hardly run, because its parent may not have promoted it yet. */
  private static Optional<ProcessHandle> spareOf(ProcessHandle server) {
    return server
        .children()
        .filter(child -> child.info().command().filter(c -> c.endsWith("/java")).isPresent())
        .filter(child -> child.info().totalCpuDuration().orElse(Duration.ZERO).toMillis() > 200)
        .findAny();
  }

  private static void awaitExit(ProcessHandle process) {
    TestConditionPoller.holds(
        "the spare has exited", LIMIT, () -> process.info().command().isEmpty());
  }
}
