package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static io.troupe.node.it.RawProtocolClient.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A secured two-node cluster with the volumes {@code home} and {@code other}, restricted keys and
 * mounts. The volume {@code home} contains:
 *
 * <pre>
 *   /secret                root 0644
 *   /a                     root 1777
 *   /a/hello               root 0644
 *   /a/private             2002 0700
 *   /a/private/notes       2002 0644
 * </pre>
 */
final class MultiTenantClusterFixture implements AutoCloseable {
  static final Duration LIMIT = Duration.ofMinutes(2);
  static final String HELLO = "hello, team";

  final SecuredClusterFixture cluster;
  final TroupeProcess head;
  final TroupeProcess osd;
  final TroupeClient operator;
  final TroupeVolume home;
  private final Path dir;
  private final List<Path> mounts = new ArrayList<>();
  private final List<TroupeProcess> servers = new ArrayList<>();

  MultiTenantClusterFixture(Path dir) throws IOException {
    this(dir, TEST_JVM);
  }

  MultiTenantClusterFixture(Path dir, NodeLaunchMode headHost) throws IOException {
    this(dir, headHost, "");
  }

  /** Creates a fixture whose nodes get further command-line options. */
  MultiTenantClusterFixture(Path dir, NodeLaunchMode headHost, String nodeOptions)
      throws IOException {
    this.dir = dir;
    cluster = new SecuredClusterFixture(dir);
    try {
      head = cluster.startHead(headHost, "is running", "-Dtroupe.security=tls " + nodeOptions);
      osd = cluster.node("osd", "--port 0 --join " + cluster.invite("osd") + " " + nodeOptions);
      operator = cluster.connect(cluster.createClient("operator"));
    } catch (IOException | RuntimeException | AssertionError e) {
      cluster.close();
      throw e;
    }
    VolumePolicy policy = new VolumePolicy(new StripingPolicy(1 << 20, 1), 0755, 0, 0);
    get(operator.createVolume("home", policy, 1, 4));
    get(operator.createVolume("other", policy));
    home = get(operator.openVolume("home"));
    write(home, "/secret", "not for the team");
    get(home.makeDirectory("/a"));
    get(home.setAttributes("/a", AttributeChange.NONE.withMode(01777)));
    write(home, "/a/hello", HELLO);
    get(home.as(2002, 2002).makeDirectory("/a/private"));
    get(home.setAttributes("/a/private", AttributeChange.NONE.withMode(0700)));
    write(home.as(2002, 2002), "/a/private/notes", "private");
  }

  static void write(TroupeVolume volume, String path, String text) {
    try (TroupeFile file = get(volume.create(path))) {
      get(file.write(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)), 0));
      get(file.flush());
    }
  }

  FileId file(String path) {
    return new FileId(home.id(), get(home.stat(path)).inode());
  }

  Path key(String name, String restrictions) throws IOException {
    Path key = dir.resolve(name + ".pem");
    cluster.runCommand(
        "The key of", "client create %s --out %s %s".formatted(name, key, restrictions));
    return key;
  }

  /** Mounts {@code home} with a key, accessible to all local users. */
  Path mount(Path key) throws IOException {
    ShellRunner.run(dir, "chmod 755 .");
    Path mount = Files.createDirectory(dir.resolve("m" + mounts.size()));
    mounts.add(mount);
    servers.add(
        cluster.startAsOtherUser(
            "Stop with", "mount home %s --node %s --key %s".formatted(mount, cluster.head(), key)));
    return mount;
  }

  /** Returns the process of the most recent mount. */
  TroupeProcess lastMounted() {
    return servers.getLast();
  }

  /** Runs a subcommand that must print the marker, and returns its output. */
  String output(String mark, String commandLine) throws IOException {
    return outputWithoutNode(mark, commandLine + " --node " + cluster.head());
  }

  String outputWithoutNode(String mark, String commandLine) throws IOException {
    try (TroupeProcess command = cluster.start(mark, commandLine)) {
      TestConditionPoller.holds("it has ended", LIMIT, () -> !command.isAlive());
      command.terminate();
      return command.output();
    }
  }

  static void assertLoggedOnce(TroupeProcess node, String cause) {
    TestConditionPoller.holds(cause, LIMIT, () -> node.output().contains(cause));
    assertThat(node.output()).containsOnlyOnce(cause).doesNotContain("\tat ");
  }

  @Override
  public void close() {
    mounts.reversed().forEach(TroupeProcess::detach);
    operator.close();
    cluster.close();
  }
}
