package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.OWN_PROCESS;
import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills the three MRC processes of a volume in turn while a workload runs in a mount. */
@RequiresMount
@LongTest
@StartsEarly
final class MrcMasterCrashTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int MRCS = 3;

  @TempDir Path dir;
  private Path mount = Path.of("");
  private String seed = "";
  private final List<TroupeProcess> running = new ArrayList<>();
  private final List<TroupeProcess> mrcs = new ArrayList<>();

  @BeforeEach
  void start() throws IOException {
    mount = Files.createDirectory(dir.resolve("mnt"));
    int port = FreePortFinder.find();
    seed = "127.0.0.1:" + port;
    node(TEST_JVM, "head", "dir,osd", port);
    for (int i = 0; i < MRCS; i++) {
      mrcs.add(mrc(OWN_PROCESS, i));
    }
    TroupeProcess make =
        TroupeProcess.start(
            "volume safe", List.of("mkvol", "safe", "--metadata-replicas", "3", "--node", seed));
    make.close();
    node(OWN_PROCESS, "gw", "gateway", 0, "--seed", seed, "--mount", "safe=" + mount);
  }

  @AfterEach
  void stopAll() {
    // A remaining mount would prevent deleting the directory.
    TroupeProcess.detach(mount);
    TroupeProcess.closeAll(running);
    TroupeProcess.detach(mount);
  }

  private TroupeProcess node(
      NodeLaunchMode host, String name, String roles, int port, String... more) throws IOException {
    TroupeProcess p = host.startNode(dir.resolve(name), roles, port, more);
    running.add(p);
    return p;
  }

  private TroupeProcess mrc(NodeLaunchMode host, int number) throws IOException {
    return node(host, "mrc" + number, "mrc", 0, "--seed", seed);
  }

  /** Returns the index of the live MRC that logged the highest epoch as master. */
  private int master() {
    long newest = -1;
    int found = -1;
    for (int i = 0; i < MRCS; i++) {
      for (String line : mrcs.get(i).output().lines().toList()) {
        if (line.contains("group ") && line.contains("event=serving")) {
          long epoch = Long.parseLong(line.replaceAll(".*epoch=(\\d+).*", "$1"));
          if (epoch > newest && mrcs.get(i).isAlive()) {
            newest = epoch;
            found = i;
          }
        }
      }
    }
    return found;
  }

  private String outputs() {
    return running.stream().map(TroupeProcess::output).collect(Collectors.joining("\n\n"));
  }

  @Test
  void failoverOnlyPausesTheApplication() throws Exception {
    RenameWorkload application = new RenameWorkload(mount, LIMIT, this::outputs);
    application.await(50);

    for (int round = 0; round < 2; round++) {
      int master = master();
      assertThat(master).as(outputs()).isNotNegative();
      if (round == 0) {
        mrcs.get(master).crash();
        TestConditionPoller.holds(
            "a crash notice", LIMIT, () -> outputs().contains("event=crash-notice"));
      } else {
        mrcs.get(master).kill();
      }
      application.await(50);
      mrcs.set(master, mrc(round == 0 ? OWN_PROCESS : TEST_JVM, master));
      application.await(20);
    }
    application.stop();

    System.out.println("longest pause: " + application.longestPause());
    application.verify();
  }

  @Test
  void survivesSimultaneousCrashOfAllMrcs() throws Exception {
    RenameWorkload application = new RenameWorkload(mount, LIMIT, this::outputs);
    application.await(50);
    application.stop();

    mrcs.forEach(TroupeProcess::kill);
    for (int i = 0; i < MRCS; i++) {
      mrcs.set(i, mrc(TEST_JVM, i));
    }

    TestConditionPoller.holds(
        "the volume", LIMIT, () -> ShellRunner.attempt(mount, "ls").status() == 0);
    application.verify();
  }
}
