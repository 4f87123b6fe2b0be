package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.testkit.FreePortFinder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Adds disks to a secured cluster, and starts nodes whose disks are not mounted. */
@RequiresMount
final class OsdAddTest {
  @TempDir Path dir;
  private final List<TroupeProcess> nodes = new ArrayList<>();

  @AfterEach
  void stop() {
    try {
      TroupeProcess.closeAll(nodes);
    } finally {
      Stream.of("a", "b", "ssd", "mnt").map(dir::resolve).forEach(TroupeProcess::detach);
    }
  }

  private Path mount(String disk) {
    ShellRunner.run(dir, "mkdir -p %1$s %1$s.disk && mount --bind %1$s.disk %1$s".formatted(disk));
    return dir.resolve(disk);
  }

  private List<String> words(String command) {
    return List.of((command + " " + TroupeProcess.localNodes(dir)).split(" ", -1));
  }

  /** Runs a command, and returns its line with the mark. */
  private String run(String mark, String command) throws IOException {
    try (TroupeProcess process = TroupeProcess.start(mark, words(command))) {
      return process.readyLine();
    }
  }

  private List<? extends Config> add(String arguments) throws IOException {
    return ConfigFactory.parseString(
            "osds = " + run("[{", "osd add --no-systemd --json " + arguments))
        .getConfigList("osds");
  }

  /** Starts a node with the arguments that the OSD's script passes to the launcher. */
  private void start(Config osd, String mark) throws IOException {
    String arguments =
        ShellRunner.run(
            dir, "sed 's/^exec .* node /echo node /' " + osd.getString("definition") + " | sh");
    nodes.add(NodeLaunchMode.TEST_JVM.start(mark, List.of(arguments.strip().split(" ", -1))));
  }

  @Test
  void addedDisksJoinOnlyWhileTheyAreMounted() throws IOException {
    int port = FreePortFinder.find();
    String at = " --node 127.0.0.1:" + port;
    nodes.add(
        NodeLaunchMode.TEST_JVM.startNode(
            dir.resolve("head"), "dir", port, TroupeProcess.localNodes(dir)));
    Path token =
        Files.writeString(
            dir.resolve("token"), run("troupe1.", "invite --roles osd --count 2" + at));
    Config a =
        add("%s --index %s --join @%s --port %d"
                .formatted(mount("a"), mount("ssd"), token, FreePortFinder.find()))
            .getFirst();
    Config b = add(mount("b") + " --port " + FreePortFinder.find() + at).getFirst();

    Stream.of("ssd", "b").map(dir::resolve).forEach(TroupeProcess::detach);
    start(a, "not mounted");
    start(b, "not mounted");
    assertThat(dir.resolve("ssd")).isEmptyDirectory();
    assertThat(dir.resolve("b")).isEmptyDirectory();

    mount("ssd");
    mount("b");
    start(a, a.getString("node") + " is running");
    start(b, b.getString("node") + " is running");
    assertThat(Path.of(a.getString("index"), "CURRENT")).exists().startsWith(dir.resolve("ssd"));
    assertThat(add(dir + "/a " + dir + "/b" + at).stream().map(osd -> osd.getString("node")))
        .containsExactly(a.getString("node"), b.getString("node"));
  }

  @Test
  void noNewClusterStartsBelowTheMountPoint() throws IOException {
    String options = " --port 0 --data " + mount("a").resolve("data");
    NodeLaunchMode.TEST_JVM.start("is running", words("node --roles dir" + options)).close();
    TroupeProcess.detach(dir.resolve("a"));

    assertThat(run("troupe: ", "up --mount " + Files.createDirectory(dir.resolve("mnt")) + options))
        .contains("is not mounted");
    assertThat(dir.resolve("a")).isEmptyDirectory();
  }
}
