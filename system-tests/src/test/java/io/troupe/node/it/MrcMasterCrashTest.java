package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.OWN_PROCESS;
import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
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
  private static final int MAX_CRASHES = 3;
  private static final String CRASH_NOTICE = "event=crash-notice";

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
    return node(host, "mrc" + number, "mrc", 0, "--seed", seed, "-Dtroupe.mrc.spread-above=20");
  }

  /** Returns the index of the live MRC that logged the highest epoch as master. */
  private int master(String logMarker) {
    long newest = -1;
    int found = -1;
    for (int i = 0; i < MRCS; i++) {
      for (String line : mrcs.get(i).output().lines().toList()) {
        if (line.contains(logMarker) && line.contains("event=serving")) {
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

  private long termsServed() {
    return outputs()
        .lines()
        .filter(line -> line.contains("group ") && line.contains("event=serving"))
        .count();
  }

  private void replaceMaster(
      RenameWorkload application, Consumer<TroupeProcess> fault, NodeLaunchMode replacement)
      throws IOException {
    long terms = termsServed();
    int master = master("group ");
    assertThat(master).as(outputs()).isNotNegative();
    fault.accept(mrcs.get(master));
    try {
      TestConditionPoller.holds("another master", LIMIT, () -> termsServed() > terms);
    } catch (AssertionError e) {
      throw new AssertionError(outputs(), e);
    }
    application.await(50);
    mrcs.set(master, mrc(replacement, master));
    application.await(20);
  }

  @Test
  void failoverOnlyPausesTheApplication() throws Exception {
    RenameWorkload application = new RenameWorkload(mount, LIMIT, this::outputs);
    application.await(50);

    // A notice is logged only if it ends a lease. On a busy machine, the lease can expire before
    // the killed process has exited.
    for (int i = 0; i < MAX_CRASHES && !outputs().contains(CRASH_NOTICE); i++) {
      replaceMaster(application, TroupeProcess::crash, OWN_PROCESS);
    }
    assertThat(outputs()).contains(CRASH_NOTICE);
    replaceMaster(application, TroupeProcess::kill, TEST_JVM);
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

  private String troupe(String arguments) {
    return ShellRunner.run(
        dir,
        TroupeProcess.command(List.of((arguments + " --node " + seed).split(" ", -1))).stream()
            .map(word -> "'" + word + "'")
            .collect(Collectors.joining(" ")));
  }

  /** Creates {@code project/far}, and keeps it only if it is in an added partition. */
  private boolean makeDirectoryInAddedPartition() {
    String inode =
        ShellRunner.run(mount, "mkdir project/far && sync project && stat -c %i project/far");
    boolean isAdded = PartitionId.numberOf(Long.parseLong(inode.strip())) > 0;
    if (!isAdded) {
      ShellRunner.run(mount, "rmdir project/far");
    }
    return isAdded;
  }

  private static List<String> listing(TroupeClient client, String volume) throws Exception {
    try (VolumeFileSystem fs = client.openFileSystem(volume).toCompletableFuture().get()) {
      return VolumeTreeListing.of(fs, FileId.ROOT_INODE);
    }
  }

  @Test
  void anAddedPartitionHasQuotasBackupsAndReplicas() throws Exception {
    ShellRunner.run(mount, "mkdir project && for i in $(seq 30); do echo $i >project/$i; done");
    troupe("quota set safe:/project --files 50");
    troupe("backup create safe dest");
    try (TroupeClient client =
        TroupeClient.connect(
            seed, ConfigurationLoader.load(Optional.empty(), Map.of(), ConfigFactory.empty()))) {
      assertThat(troupe("chvol safe --partitions 2")).contains("has 2 metadata partitions");

      var volume = client.volumes().toCompletableFuture().get().getFirst();
      assertThat(volume.partitions())
          .hasSize(2)
          .allSatisfy(p -> assertThat(p.wanted()).hasSize(MRCS));
      assertThatThrownBy(() -> client.admin().addPartitions("safe", 1).toCompletableFuture().get())
          .hasMessageContaining("can only be added");
      TestConditionPoller.holds(
          "a directory in partition 1", LIMIT, this::makeDirectoryInAddedPartition);
      ShellRunner.run(mount, "echo text >project/far/new && mv project/1 project/far/moved");
      assertThat(ShellRunner.attempt(mount, "cd project/far && LC_ALL=C touch $(seq 25)").output())
          .contains("quota exceeded");
      troupe("backup create safe dest");
      troupe("backup restore dest copy");
      List<String> restored = listing(client, "copy");

      mrcs.get(master("partition=" + volume.partitionIds().getLast())).kill();

      assertThat(listing(client, "safe")).isEqualTo(restored);
      assertThat(ShellRunner.run(mount, "cd project/far && cat new moved && rm new"))
          .isEqualToIgnoringWhitespace("text 1");
    }
  }
}
