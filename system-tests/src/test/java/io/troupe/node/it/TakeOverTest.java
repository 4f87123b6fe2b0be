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
import io.troupe.testkit.TestSizeSelector;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Tests that a mount outlives its process. {@code -Dkills=100} kills the process that many times
 * under load, and prints how long applications paused.
 */
@RequiresMount
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
@RequiresTestPrerequisite({
  TestPrerequisite.ATTR,
  TestPrerequisite.FIO,
  TestPrerequisite.GIT,
  TestPrerequisite.SQLITE
})
@LongTest
final class TakeOverTest {
  private static final int KILLS = Integer.getInteger("kills", TestSizeSelector.of(1, 2));
  private static final Duration LIMIT = Duration.ofSeconds(60);

  /** Shell commands that run in a loop with the counter {@code $n}, and must never fail. */
  private static final Map<String, String> WORKLOADS =
      Map.of(
          "names",
              "mkdir d; (set -C; echo $n >d/f); ln d/f d/g; ln -s f d/s; mv d/g d/h; rm d/f d/s; test $(cat d/h) = $n; rm d/h; rmdir d",
          "appends", "for i in 0 1 2 3 4 5 6 7 8 9; do echo $n$i; done >>log",
          "git",
              "git init -q .; echo $n >f$((n % 9)); git add .; git -c gc.auto=0 -c user.name=t -c user.email=t@example.org commit -qm $n",
          "sqlite",
              "sqlite3 -bail db 'create table if not exists t(x); insert into t values (randomblob(3000))'",
          "fio",
              "fio --name=f --size=1m --bs=8k --rw=randwrite --fsync=32 --verify=crc32c --verify_state_save=0 --randseed=$n >/dev/null");

  private Optional<MultiMountFixture> volume = Optional.empty();
  private Path outside = Path.of("");
  private Path mount = Path.of("");
  private Path other = Path.of("");

  @BeforeAll
  void mount(@TempDir Path dir) throws IOException {
    MultiMountFixture shared = new MultiMountFixture(dir);
    volume = Optional.of(shared);
    outside = dir;
    other = shared.first();
    mount = shared.mount("home", "--config", configure("").toString());
    assumeTrue(
        ShellRunner.attempt(mount, "getfattr -n user." + MountProcessId.ATTRIBUTE + " .").status()
            == 0,
        "needs Linux 6.9");
  }

  private Path configure(String text) throws IOException {
    return Files.writeString(outside.resolve("mount.conf"), text);
  }

  @AfterAll
  void unmount() {
    ShellRunner.Outcome unused =
        // this also ends the mount's last process
        ShellRunner.attempt(outside, "timeout 20 umount " + mount);
    volume.ifPresent(MultiMountFixture::close);
  }

  /** Kills the mount's process, and returns how long the mount was unavailable. */
  private Duration kill() throws IOException {
    MountProcessId before = MountProcessId.of(mount);
    long killed = System.nanoTime();
    assertThat(ProcessHandle.of(before.pid()).orElseThrow().destroyForcibly()).isTrue();
    TestConditionPoller.holds(
        "another process serves", LIMIT, () -> !MountProcessId.of(mount).equals(before));
    return Duration.ofNanos(System.nanoTime() - killed);
  }

  private static FileChannel open(Path file) throws IOException {
    return FileChannel.open(
        file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
  }

  private static String read(FileChannel file) throws IOException {
    ByteBuffer text = ByteBuffer.allocate(100);
    file.read(text, 0);
    return UTF_8.decode(text.flip()).toString();
  }

  @Test
  void openFilesLocksAndWritesSurvive() throws IOException {
    try (FileChannel unlinked = open(mount.resolve("nameless"));
        FileChannel locked = open(mount.resolve("locked"));
        FileChannel there = open(other.resolve("locked"));
        FileChannel unflushed = open(mount.resolve("untold"))) {
      unlinked.write(UTF_8.encode("without a name"));
      Files.delete(mount.resolve("nameless"));
      FileLock lock = locked.lock(0, 10, false);
      unflushed.write(UTF_8.encode("no MRC has heard of this"));

      kill();
      unflushed.force(
          false); // after a takeover that outlasts the lease, it is sent in the background

      assertThat(other.resolve("untold")).hasContent("no MRC has heard of this");
      assertThat(there.tryLock(5, 1, true)).isNull();
      MountProcessId before = MountProcessId.of(mount);

      assertThat(TroupeCommand.run("remount", mount.toString())).isZero();

      assertThat(MountProcessId.of(mount)).isNotEqualTo(before);
      assertThat(read(unlinked)).isEqualTo("without a name");
      assertThat(there.tryLock(5, 1, true)).isNull();
      lock.release();
      assertThat(there.tryLock(5, 1, true)).isNotNull();
      assertThat(locked.tryLock(0, 10, false)).isNull();
    }
  }

  @Test
  void survivesACrashDuringTakeover() throws IOException {
    try (FileChannel file = open(mount.resolve("twice"))) {
      file.write(UTF_8.encode("still open"));
      ProcessHandle first = ProcessHandle.of(MountProcessId.of(mount).pid()).orElseThrow();
      ProcessHandle supervisor = first.children().findAny().orElseThrow();

      first.destroyForcibly();
      TestConditionPoller.holds(
          "the next one starts", LIMIT, () -> supervisor.children().findAny().isPresent());
      supervisor.children().forEach(ProcessHandle::destroyForcibly);

      assertThat(MountProcessId.of(mount).pid()).isNotEqualTo(first.pid());
      assertThat(read(file)).isEqualTo("still open");
    }
  }

  @Test
  void theMountOfANodeCannotBeRemounted() {
    assertThat(TroupeCommand.run("remount", other.toString())).isOne();
  }

  @Test
  void mountSurvivesAConfigurationTypo() throws IOException {
    MountProcessId before = MountProcessId.of(mount);
    configure("troupe.fuse.request = 32");
    try (TroupeProcess remount =
        TroupeProcess.start("troupe: ", List.of("remount", mount.toString()))) {
      assertThat(remount.readyLine()).contains("cannot remount", "troupe.fuse.request");
      assertThat(MountProcessId.of(mount)).isEqualTo(before);

      kill();
    } finally {
      configure("");
    }
  }

  @Test
  void removedDirectoriesAndFifosStayOpen() throws IOException {
    String script =
        """
        mkdir %1$s/gone; mkfifo %1$s/fifo; exec 3<%1$s/gone 4<>%1$s/fifo; rm -r %1$s/gone %1$s/fifo
        kill -9 %2$d
        LC_ALL=C stat --cached=never -Lc '%%F %%h' /dev/fd/3 /dev/fd/4
        """
            .formatted(mount, MountProcessId.of(mount).pid());

    assertThat(ShellRunner.run(outside, script)).isEqualTo("directory 0\nfifo 0\n");
  }

  @Test
  void aKilledSupervisorIsReplaced() throws IOException {
    ProcessHandle server = ProcessHandle.of(MountProcessId.of(mount).pid()).orElseThrow();
    ProcessHandle supervisor = server.children().findAny().orElseThrow();

    supervisor.destroyForcibly();

    TestConditionPoller.holds(
        "another supervisor runs",
        LIMIT,
        () -> server.children().anyMatch(c -> !c.equals(supervisor)));
    kill();
  }

  private int rounds(String work) throws IOException {
    Path count = outside.resolve(work + ".rounds");
    return Files.exists(count) ? (int) Files.size(count) : 0;
  }

  private Process startWorkload(String work, String round) throws IOException {
    String script =
        "mkdir %1$s/%2$s; cd %1$s/%2$s; n=1; until [ -e %3$s/stop ]; do %4$s; echo >>%3$s/%2$s.rounds; n=$((n + 1)); done"
            .formatted(mount, work, outside, round);
    return new ProcessBuilder("/bin/sh", "-ec", script)
        .redirectErrorStream(true)
        .redirectOutput(outside.resolve(work + ".out").toFile())
        .start();
  }

  private void awaitProgress(Map<String, Process> programs) throws IOException {
    for (Map.Entry<String, Process> p : programs.entrySet()) {
      int before = rounds(p.getKey());
      TestConditionPoller.holds(
          p.getKey() + " gets on",
          LIMIT,
          () -> rounds(p.getKey()) > before || !p.getValue().isAlive());
      assertThat(outside.resolve(p.getKey() + ".out")).as(p.getKey()).hasContent("");
      assertThat(p.getValue().isAlive()).as(p.getKey()).isTrue();
    }
  }

  @Test
  void takeoverOnlyPausesApplications() throws IOException {
    Map<String, Process> programs = new TreeMap<>();
    List<Duration> pauses = new ArrayList<>();
    try {
      for (Map.Entry<String, String> work : WORKLOADS.entrySet()) {
        programs.put(work.getKey(), startWorkload(work.getKey(), work.getValue()));
      }
      for (int i = 0; i < KILLS; i++) {
        awaitProgress(programs);
        pauses.add(kill());
      }
      awaitProgress(programs);
      assertThat(TroupeCommand.run("remount", mount.toString())).isZero();
      awaitProgress(programs);
      Files.createFile(outside.resolve("stop"));
      programs.forEach(
          (work, p) ->
              assertThat(p.onExit().thenApply(Process::exitValue))
                  .as(work)
                  .succeedsWithin(LIMIT)
                  .isEqualTo(0));
    } finally {
      programs.values().forEach(Process::destroyForcibly);
    }

    Collections.sort(pauses);
    System.out.printf(
        "%d kills: median pause %d ms, longest %d ms%n",
        KILLS, pauses.get(KILLS / 2).toMillis(), pauses.getLast().toMillis());
    assertThat(Files.readAllLines(other.resolve("appends/log")))
        .isEqualTo(
            IntStream.range(10, 10 * rounds("appends") + 10).mapToObj(Integer::toString).toList());
    assertThat(
            ShellRunner.run(
                other, "sqlite3 sqlite/db 'pragma integrity_check; select count(*) from t'"))
        .isEqualTo("ok\n" + rounds("sqlite") + "\n");
    assertThat(ShellRunner.run(other, "cd git && git fsck && git rev-list --count HEAD"))
        .isEqualTo(rounds("git") + "\n");
  }
}
