package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;

import com.typesafe.config.ConfigFactory;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.testkit.FreePortFinder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/** Runs one metadata node and any number of OSDs. Closing it stops them all. Thread-safe. */
final class OsdClusterFixture implements AutoCloseable {
  private final Path dir;
  private final String head;
  private final List<TroupeProcess> running = new CopyOnWriteArrayList<>();

  /**
   * Starts the metadata node.
   *
   * @param dir the parent of all data directories
   */
  OsdClusterFixture(Path dir, String... more) throws IOException {
    this.dir = dir;
    int port = FreePortFinder.find();
    this.head = "127.0.0.1:" + port;
    node(TEST_JVM, "head", List.of("--roles", "dir,mrc", "--port", "" + port), more);
  }

  private TroupeProcess node(NodeLaunchMode host, String name, List<String> as, String... more)
      throws IOException {
    List<String> args = new ArrayList<>(List.of("node", "--data", dir.resolve(name).toString()));
    args.addAll(as);
    args.addAll(List.of(more));
    TroupeProcess p = host.start("is running", args);
    running.add(p);
    return p;
  }

  /** Starts or restarts an OSD. */
  TroupeProcess osd(NodeLaunchMode host, int number, String... more) throws IOException {
    return node(
        host, "osd" + number, List.of("--roles", "osd", "--port", "0", "--seed", head), more);
  }

  String address() {
    return head;
  }

  static String uuid(TroupeProcess node) {
    return node.readyLine().split(" ", -1)[1];
  }

  /** Runs a subcommand until it prints the marker, and returns its output. */
  String runCommand(String mark, String... args) throws IOException {
    List<String> all = new ArrayList<>(List.of(args));
    all.addAll(List.of("--node", head));
    try (TroupeProcess p = TroupeProcess.start(mark, all)) {
      return p.output();
    }
  }

  /** Creates the volume {@code safe} with three data replicas. */
  void makeVolume() throws IOException {
    runCommand("volume safe", "mkvol", "safe", "--replicas", "3");
  }

  TroupeClient connect() {
    return TroupeClient.connect(
        head, ConfigurationLoader.load(Optional.empty(), Map.of(), ConfigFactory.empty()));
  }

  void stopAll() {
    TroupeProcess.closeAll(running);
  }

  @Override
  public void close() {
    stopAll();
  }
}
