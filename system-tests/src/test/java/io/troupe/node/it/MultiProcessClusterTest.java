package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.OWN_PROCESS;
import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a cluster of separate nodes: one for the DIR and MRC, three OSDs, and a gateway with a
 * mount.
 */
@RequiresMount
@LongTest
final class MultiProcessClusterTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  @TempDir Path dir;
  private Path mount = Path.of("");
  private final List<TroupeProcess> running = new ArrayList<>();

  @BeforeEach
  void makeMountPoint() throws IOException {
    mount = Files.createDirectory(dir.resolve("mnt"));
  }

  @AfterEach
  void stopAll() {
    TroupeProcess.closeAll(running);
    TroupeProcess.detach(mount);
  }

  private TroupeProcess node(
      NodeLaunchMode host, String name, String roles, int port, String... more) throws IOException {
    TroupeProcess p = host.startNode(dir.resolve(name), roles, port, more);
    running.add(p);
    return p;
  }

  @Test
  @RequiresTestPrerequisite(TestPrerequisite.ATTR)
  void survivesTheDeathOfEachProcess() throws IOException {
    int port = FreePortFinder.find();
    String seed = "127.0.0.1:" + port;
    TroupeProcess head = node(OWN_PROCESS, "head", "dir,mrc", port);
    TroupeProcess first = node(OWN_PROCESS, "osd1", "osd", 0, "--seed", seed);
    node(TEST_JVM, "osd2", "osd", 0, "--seed", seed);
    node(TEST_JVM, "osd3", "osd", 0, "--seed", seed);
    TroupeProcess make =
        TroupeProcess.start(
            "volume wide",
            List.of(
                "mkvol",
                "wide",
                "--object-size",
                "64KiB",
                "--width",
                "3",
                "--replicas",
                "1",
                "--node",
                seed));
    make.close();
    String[] asGateway = {
      "-Dtroupe.gateway.content-timeout=6s", "--seed", seed, "--mount", "wide=" + mount
    };
    TroupeProcess gateway = node(OWN_PROCESS, "gw", "gateway", 0, asGateway);

    ShellRunner.run(
        mount, "head -c 1000000 /dev/urandom > f && sync f && md5sum f > sums && sync sums");
    assertThat(ShellRunner.run(mount, "getfattr --only-values -n user.troupe.info f").lines())
        .filteredOn(line -> line.contains("objects"))
        .hasSizeGreaterThanOrEqualTo(3);

    // Kill an OSD: calls that need it fail in bounded time, others succeed, and it can restart.
    first.kill();
    ShellRunner.run(dir, "echo 3 > /proc/sys/vm/drop_caches");
    long before = System.nanoTime();
    ShellRunner.Outcome read =
        ShellRunner.attempt(mount, "dd if=f of=/dev/null bs=1M iflag=direct");
    assertThat(read.status()).as(read.output()).isNotZero();
    assertThat(read.output()).contains("Input/output error");
    assertThat(Duration.ofNanos(System.nanoTime() - before)).isLessThan(Duration.ofSeconds(60));
    ShellRunner.run(mount, "mkdir goes && mv goes on && ls -l on && rmdir on");
    node(TEST_JVM, "osd1", "osd", 0, "--seed", seed);
    TestConditionPoller.holds(
        "all can be read", LIMIT, () -> ShellRunner.attempt(mount, "md5sum -c sums").status() == 0);

    // Kill the DIR and MRC node: all synced data survives its restart.
    head.kill();
    node(TEST_JVM, "head", "dir,mrc", port);
    TestConditionPoller.holds(
        "all can be read", LIMIT, () -> ShellRunner.attempt(mount, "md5sum -c sums").status() == 0);

    // Kill the gateway: its restart replaces the mount.
    gateway.kill();
    node(OWN_PROCESS, "gw", "gateway", 0, asGateway);
    TestConditionPoller.holds(
        "all can be read", LIMIT, () -> ShellRunner.attempt(mount, "md5sum -c sums").status() == 0);
  }

  @Test
  void mountFailsOverFromItsInitialNode() throws IOException {
    int port = FreePortFinder.find();
    String seed = "127.0.0.1:" + port;
    node(TEST_JVM, "head", "dir,mrc,osd", port);
    TroupeProcess initial = node(OWN_PROCESS, "told", "gateway", 0, "--seed", seed);
    String address = initial.readyLine().replaceAll(".* on (\\S+:\\d+).*", "$1");
    TroupeProcess make =
        TroupeProcess.start("volume home", List.of("mkvol", "home", "--node", address));
    make.close();
    TroupeProcess mounted =
        TroupeProcess.start(
            "is mounted on",
            List.of("mount", "home", mount.toString(), "--node", "127.0.0.1:1," + address));
    running.add(mounted);

    initial.kill();
    TestConditionPoller.holds(
        "it has found the other one",
        LIMIT,
        () -> mounted.output().contains("gateway=" + seed + " event=used-instead"));

    ShellRunner.run(mount, "mkdir a && echo kept > a/b && sync a/b && [ $(cat a/b) = kept ]");
  }

  private long storedMiB(String osd) {
    return Long.parseLong(ShellRunner.run(dir, "du -sm " + osd + "/objects | cut -f1").strip());
  }

  /**
   * One open file is unlinked before the MRC crashes, another before the restarted MRC learns that
   * it is open. A third file is not open.
   */
  @Test
  void openFilesSurviveUnlinkAndMrcCrash() throws IOException {
    int port = FreePortFinder.find();
    String seed = "127.0.0.1:" + port;
    String[] quick = {"-Dtroupe.mrc.reopen-grace=4s", "-Dtroupe.mrc.reap-interval=1s"};
    TroupeProcess head = node(OWN_PROCESS, "head", "dir,mrc", port, quick);
    node(TEST_JVM, "osd1", "osd", 0, "--seed", seed);
    TroupeProcess make =
        TroupeProcess.start("volume safe", List.of("mkvol", "safe", "--node", seed));
    make.close();
    node(OWN_PROCESS, "gw", "gateway", 0, "--seed", seed, "--mount", "safe=" + mount);
    ShellRunner.run(
        mount, "for f in early late closed; do head -c 8000000 /dev/urandom > $f && sync $f; done");
    byte[] earlyBytes = Files.readAllBytes(mount.resolve("early"));
    byte[] lateBytes = Files.readAllBytes(mount.resolve("late"));
    assertThat(storedMiB("osd1")).isGreaterThanOrEqualTo(22);

    try (InputStream early = Files.newInputStream(mount.resolve("early"));
        InputStream late = Files.newInputStream(mount.resolve("late"))) {
      Files.delete(mount.resolve("early"));
      head.kill();
      node(TEST_JVM, "head", "dir,mrc", port, quick);
      ShellRunner.run(mount, "rm late closed");
      TestConditionPoller.holds("one is gone", LIMIT, () -> storedMiB("osd1") < 22);

      ShellRunner.run(dir, "echo 3 > /proc/sys/vm/drop_caches");
      assertThat(early.readAllBytes()).isEqualTo(earlyBytes);
      assertThat(late.readAllBytes()).isEqualTo(lateBytes);
      assertThat(storedMiB("osd1")).isGreaterThanOrEqualTo(14);
    }
    TestConditionPoller.holds("all are gone", LIMIT, () -> storedMiB("osd1") < 7);
  }
}
