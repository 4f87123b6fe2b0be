package io.troupe.bench.faults;

import io.troupe.bench.report.WrongResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Three nodes that keep metadata and the directory, OSDs, and gateways with a mount each; every one
 * a process on a host of its own.
 */
final class Cluster implements AutoCloseable {
  private static final String VOLUME = "safe";
  private static final int PORT = 2551;
  private static final int METADATA = 3;
  private static final int OSDS = 4;
  private static final int GATEWAYS = 2;
  private static final long HEALS_SECONDS = 300;

  /** What {@code troupe check} says of copies that were not equal. */
  private static final String MENDED = "copies were damaged";

  private static final Pattern SERVES_VOLUME =
      Pattern.compile("partition=\\S+ epoch=(\\d+) event=serving");
  private static final Pattern SERVES_DIRECTORY =
      Pattern.compile("epoch=(\\d+) event=directory-serves");

  private final Path place;
  private final Starter starter;
  private final Network network;
  private final Sweeper sweeper;
  private final List<Node> metadata = new ArrayList<>();
  private final List<Node> osds = new ArrayList<>();
  private final List<Node> gateways = new ArrayList<>();
  private final List<Path> mounts = new ArrayList<>();
  private final List<String> seeds = new ArrayList<>();

  private Cluster(Path place, Starter starter, Network network, Sweeper sweeper) {
    this.place = place;
    this.starter = starter;
    this.network = network;
    this.sweeper = sweeper;
  }

  /**
   * Starts all of it, with one volume.
   *
   * @param place an empty directory for data, logs and mounts
   * @throws IllegalStateException where this machine does not allow it, or a process does not start
   */
  static Cluster start(Path place) throws IOException, InterruptedException {
    String prefix = "troupe-" + ProcessHandle.current().pid() + "-";
    Sweeper sweeper = Sweeper.begin(prefix, place);
    Starter starter = Starter.begin();
    try {
      Cluster cluster = new Cluster(place, starter, Network.create(starter, prefix), sweeper);
      cluster.begin();
      return cluster;
    } catch (IOException | InterruptedException | RuntimeException e) {
      starter.close();
      sweeper.close();
      throw e;
    }
  }

  private void begin() throws IOException, InterruptedException {
    List<Network.Host> hosts = new ArrayList<>();
    for (int i = 0; i < METADATA; i++) {
      Network.Host host = network.add("meta" + i);
      hosts.add(host);
      seeds.add(host.address() + ":" + PORT);
    }
    for (int i = 0; i < METADATA; i++) {
      metadata.add(node("meta" + i, hosts.get(i), "dir,mrc", List.of()));
    }
    for (int i = 0; i < OSDS; i++) {
      osds.add(node("osd" + i, network.add("osd" + i), "osd", List.of()));
    }
    start(metadata);
    start(osds);
    makeVolume();
    for (int i = 0; i < GATEWAYS; i++) {
      Path mount = Files.createDirectory(place.resolve("mount" + i));
      mounts.add(mount);
      List<String> more = List.of("--mount", VOLUME + "=" + mount);
      gateways.add(node("gateway" + i, network.add("gateway" + i), "gateway", more));
    }
    start(gateways);
  }

  private Node node(String name, Network.Host host, String roles, List<String> more) {
    List<String> arguments = new ArrayList<>(List.of("node", "-Dtroupe.directory.replicas=3"));
    arguments.add("-Dtroupe.osd.replace-after=30s");
    // All start at a time, maybe on a machine that has other things to do.
    arguments.add("-Dtroupe.node.join-timeout=5m");
    arguments.addAll(List.of("--roles", roles, "--data", place.resolve(name).toString()));
    arguments.addAll(List.of("--host", host.address(), "--port", Integer.toString(PORT)));
    seeds.forEach(seed -> arguments.addAll(List.of("--seed", seed)));
    arguments.addAll(more);
    return new Node(starter, name, host, place, arguments);
  }

  private void makeVolume() throws IOException {
    run("mkvol", VOLUME, "--width", "2", "--replicas", "3", "--metadata-replicas", "3");
  }

  /** Carries out a command that ends, and returns what it said. */
  private String run(String verb, String... more) throws IOException {
    Network.Host host = metadata.getFirst().host();
    List<String> arguments = new ArrayList<>(List.of(verb));
    arguments.addAll(List.of(more));
    arguments.addAll(List.of("--node", seeds.getFirst()));
    arguments.add("-Dtroupe.gateway.client-host=" + host.address());
    Node command = new Node(starter, verb, host, place, arguments);
    long from = command.logged();
    command.runToEnd();
    return command.logFrom(from);
  }

  /**
   * Waits until all content has as many copies as it should.
   *
   * @throws WrongResult if that takes too long
   */
  void awaitCopies() throws IOException, InterruptedException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(HEALS_SECONDS);
    String status = run("status");
    while (status.contains("! content")) {
      if (System.nanoTime() > end) {
        throw new WrongResult("copies are missing for " + HEALS_SECONDS + " s: " + status);
      }
      TimeUnit.SECONDS.sleep(3);
      status = run("status");
    }
  }

  /**
   * Has all copies of all content compared, and mended where disks have gone bad, until they are
   * equal.
   *
   * @return what that has found
   * @throws IllegalStateException if something cannot be read
   * @throws WrongResult if copies do not stay equal
   */
  String compareCopies() throws IOException, InterruptedException {
    awaitCopies();
    String found = run("check", VOLUME).strip();
    if (found.contains(MENDED)) {
      String again = run("check", VOLUME).strip();
      if (again.contains(MENDED)) {
        throw new WrongResult("copies that were mended are not equal: " + again);
      }
    }
    return found;
  }

  /** Starts all at once, and returns when they run. */
  static void start(List<Node> nodes) throws IOException, InterruptedException {
    for (Node n : nodes) {
      n.launch();
    }
    for (Node n : nodes) {
      n.awaitRunning();
    }
  }

  /** Those that keep metadata and the directory. */
  List<Node> metadata() {
    return metadata;
  }

  List<Node> osds() {
    return osds;
  }

  List<Node> all() {
    return Stream.of(metadata, osds, gateways).flatMap(List::stream).toList();
  }

  List<Path> mounts() {
    return mounts;
  }

  /** Where metadata of the volume are changed now. */
  Node master() throws IOException {
    return newest(SERVES_VOLUME);
  }

  /** Where the directory is served now. */
  Node directory() throws IOException {
    return newest(SERVES_DIRECTORY);
  }

  /** Epochs grow: who began the newest serves. */
  private Node newest(Pattern serves) throws IOException {
    Node found = metadata.getFirst();
    long newest = -1;
    for (Node n : metadata) {
      OptionalLong epoch = n.lastNumber(serves);
      if (epoch.isPresent() && epoch.getAsLong() > newest) {
        newest = epoch.getAsLong();
        found = n;
      }
    }
    return found;
  }

  /** Ends everything, and removes mounts and network. */
  @Override
  public void close() throws IOException {
    starter.close();
    sweeper.close();
  }
}
