package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.OWN_PROCESS;
import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Runs the nodes of a secured cluster and its operator's subcommands. Closing it stops them all.
 */
final class SecuredClusterFixture implements AutoCloseable {
  private final Path dir;
  private final String head = "127.0.0.1:" + FreePortFinder.find();
  private final List<TroupeProcess> running = new CopyOnWriteArrayList<>();

  /** Creates a fixture that keeps all files in the given directory. */
  SecuredClusterFixture(Path dir) throws IOException {
    this.dir = dir;
  }

  /** Address of the first node. */
  String head() {
    return head;
  }

  /** Starts a command as the operator, and returns once it has printed the marker. */
  TroupeProcess start(String mark, String commandLine) throws IOException {
    return startAs(OWN_PROCESS, "operator", mark, commandLine);
  }

  /** Starts a command as a user who runs no node, and so has no local key. */
  TroupeProcess startAsOtherUser(String mark, String commandLine) throws IOException {
    return startAs(OWN_PROCESS, "stranger", mark, commandLine);
  }

  private TroupeProcess startAs(NodeLaunchMode host, String user, String mark, String commandLine)
      throws IOException {
    List<String> args = new ArrayList<>(List.of(commandLine.strip().split(" +", -1)));
    args.add("-Dtroupe.tls.local-nodes=" + dir.resolve(user));
    TroupeProcess p = host.start(mark, args);
    running.add(p);
    return p;
  }

  TroupeProcess startHead(NodeLaunchMode host, String mark, String more) throws IOException {
    return startAs(
        host,
        "operator",
        mark,
        "node --roles dir,mrc --data %s --port %s %s"
            .formatted(dir.resolve("head"), head.split(":", -1)[1], more));
  }

  TroupeProcess node(String name, String more) throws IOException {
    return startAs(
        TEST_JVM, "operator", "is running", "node --data %s %s".formatted(dir.resolve(name), more));
  }

  /** Runs a subcommand and returns the output line that contains the marker. */
  String runCommand(String mark, String commandLine) throws IOException {
    try (TroupeProcess p = start(mark, commandLine + " --node " + head)) {
      return p.readyLine();
    }
  }

  String invite(String roles) throws IOException {
    return runCommand("troupe1.", "invite --roles " + roles);
  }

  Path createClient(String name) throws IOException {
    Path key = dir.resolve(name + ".pem");
    runCommand("The key of", "client create %s --out %s".formatted(name, key));
    return key;
  }

  /** Connects a client, retrying if a busy machine causes a timeout. */
  TroupeClient connect(Path key) {
    Config config =
        ConfigFactory.parseMap(
            Map.of(TlsKeyFile.KEY, key.toString(), "troupe.gateway.metadata-timeout", "10s"));
    List<TroupeClient> made = new ArrayList<>();
    TestConditionPoller.holds(
        "connected", Duration.ofMinutes(2), () -> made.add(TroupeClient.connect(head, config)));
    return made.getFirst();
  }

  @Override
  public void close() {
    TroupeProcess.closeAll(running);
  }
}
