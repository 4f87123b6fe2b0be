package io.troupe.bench.cluster;

import io.troupe.actors.security.KeyFile;
import io.troupe.bench.report.WrongResult;
import io.troupe.node.keys.Authority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A benchmark cluster of DIR and MRC nodes, four OSDs and mounts, each in its own process. */
public final class Cluster implements AutoCloseable {
  private static final int FIRST_PORT = 2551;
  private static final int OSDS = 4;
  private static final long HEALS_SECONDS = 300;

  /** The output of {@code troupe check} for replicas that differed. */
  private static final String MENDED = "copies were damaged";

  private static final String NOT_COMPARED = "copies were not compared";

  /** If a set is changing members, one check may skip a replica that the next check repairs. */
  private static final int CHECKS_AGAIN = 3;

  private static final Pattern SERVES_VOLUME =
      Pattern.compile("partition=\\S+ epoch=(\\d+) event=serving");
  private static final Pattern SERVES_DIRECTORY =
      Pattern.compile("epoch=(\\d+) event=directory-serves");

  /** How the processes are laid out. */
  public enum Layout {
    /** Three metadata nodes. Each process has its own host, and may be short-lived. */
    FOR_FAULTS,
    /** One metadata node. All processes share a host, and rebalancing is off. */
    FOR_SPEED
  }

  private final Layout layout;
  private final boolean isClosed;
  private final Map<String, Network.Host> hosts = new HashMap<>();
  private final Path place;
  private final Starter starter;
  private final Network network;
  private final Sweeper sweeper;
  private final List<Node> metadata = new ArrayList<>();
  private final List<Node> osds = new ArrayList<>();
  private final List<Node> gateways = new ArrayList<>();
  private final List<Path> mounts = new ArrayList<>();
  private final List<String> seeds = new ArrayList<>();
  private @Nullable SupervisedMount supervisedMount;
  private int nextPort = FIRST_PORT;

  private Cluster(
      Layout layout,
      boolean isClosed,
      Path place,
      Starter starter,
      Network network,
      Sweeper sweeper) {
    this.isClosed = isClosed;
    this.layout = layout;
    this.place = place;
    this.starter = starter;
    this.network = network;
    this.sweeper = sweeper;
  }

  /**
   * Starts the nodes.
   *
   * @param isClosed whether the cluster uses keys and TLS
   * @param place an empty directory for data, logs and mounts
   * @throws IllegalStateException if this machine lacks a prerequisite, or a process does not start
   */
  public static Cluster start(Layout layout, boolean isClosed, Path place)
      throws IOException, InterruptedException {
    String prefix = "troupe-" + ProcessHandle.current().pid() + "-";
    Sweeper sweeper = Sweeper.begin(prefix, place);
    Starter starter = Starter.begin();
    try {
      Cluster cluster =
          new Cluster(layout, isClosed, place, starter, Network.create(starter, prefix), sweeper);
      cluster.begin();
      return cluster;
    } catch (IOException | InterruptedException | RuntimeException e) {
      starter.close();
      sweeper.close();
      throw e;
    }
  }

  private void begin() throws IOException, InterruptedException {
    int keepers = layout == Layout.FOR_FAULTS ? 3 : 1;
    for (int i = 0; i < keepers; i++) {
      seeds.add(host("meta" + i).address() + ":" + (FIRST_PORT + i));
    }
    for (int i = 0; i < keepers; i++) {
      metadata.add(node("meta" + i, "dir,mrc", List.of()));
    }
    for (int i = 0; i < OSDS; i++) {
      osds.add(node("osd" + i, "osd", List.of()));
    }
    if (isClosed) {
      found(metadata.getFirst());
      start(metadata.subList(1, keepers));
      metadata.getFirst().awaitRunning();
    } else {
      start(metadata);
    }
    start(osds);
  }

  /**
   * Starts the first node with a CA, so that it is secured and the other nodes can enrol
   * themselves.
   */
  private static void found(Node first) throws IOException, InterruptedException {
    Path data = Files.createDirectories(first.data());
    new KeyFile(data.resolve("authority.pem")).write(Authority.found(Instant.now()).key());
    first.launch();
    first.await(Pattern.compile("event=office-open"));
  }

  /**
   * Returns the security option. The hosts share a file system, so each can find all nodes' keys.
   */
  private String security() {
    return isClosed
        ? "-Dtroupe.tls.local-nodes=" + place.resolve("local-nodes")
        : "-Dtroupe.security=none";
  }

  private Network.Host host(String process) throws IOException {
    String name = layout == Layout.FOR_FAULTS ? process : "host";
    Network.Host host = hosts.get(name);
    if (host == null) {
      host = network.add(name);
      hosts.put(name, host);
    }
    return host;
  }

  private Node node(String name, String roles, List<String> more) throws IOException {
    List<String> words = Program.words("node", layout == Layout.FOR_FAULTS);
    words.addAll(List.of("node", "-Dtroupe.directory.replicas=" + seeds.size(), security()));
    words.add(
        switch (layout) {
          case FOR_FAULTS -> "-Dtroupe.osd.replace-after=30s";
          case FOR_SPEED -> "-Dtroupe.directory.balance-interval=0s";
        });
    // All nodes start at once, possibly on a busy machine.
    words.add("-Dtroupe.node.join-timeout=5m");
    words.addAll(List.of("--roles", roles, "--data", place.resolve(name).toString()));
    int port = nextPort++;
    words.addAll(List.of("--host", host(name).address(), "--port", Integer.toString(port)));
    seeds.forEach(seed -> words.addAll(List.of("--seed", seed)));
    words.addAll(more);
    return new Node(starter, name, host(name), port, place, words);
  }

  /** Creates a client process outside the cluster. */
  private Node client(String name, Network.Host host, boolean isShortLived, List<String> verb) {
    List<String> words = Program.words(verb.getFirst(), isShortLived);
    words.addAll(verb);
    words.addAll(List.of("--node", String.join(",", seeds), security()));
    words.add("-Dtroupe.gateway.client-host=" + host.address());
    return new Node(starter, name, host, 0, place, words);
  }

  /** Mounts a volume through a new gateway node, and returns the mount point. */
  public Path mountByNode(String volume) throws IOException, InterruptedException {
    Path mount = nextMount();
    List<String> more = List.of("--mount", volume + "=" + mount);
    return mounted(mount, node("gateway" + mounts.size(), "gateway", more));
  }

  /** Mounts a volume with {@code troupe mount}, and returns the mount point. */
  public Path mountFromOutside(String volume) throws IOException, InterruptedException {
    Path mount = nextMount();
    String name = "gateway" + mounts.size();
    List<String> verb = List.of("mount", volume, mount.toString());
    Node process = client(name, host(name), layout == Layout.FOR_FAULTS, verb);
    supervisedMount = new SupervisedMount(process.host(), mount);
    return mounted(mount, process);
  }

  /** The latest mount made by {@link #mountFromOutside}. */
  public SupervisedMount supervisedMount() {
    return Objects.requireNonNull(supervisedMount);
  }

  /** Makes every JVM of the cluster print its threads and heap usage to its log. */
  public void dumpThreads() throws IOException {
    for (Network.Host host : hosts.values()) {
      host.dumpThreads();
    }
  }

  private Path nextMount() throws IOException {
    return Files.createDirectory(place.resolve("mount" + mounts.size()));
  }

  private Path mounted(Path mount, Node gateway) throws IOException, InterruptedException {
    mounts.add(mount);
    gateways.add(gateway);
    start(List.of(gateway));
    return mount;
  }

  /**
   * Runs a subcommand to completion, and returns its output.
   *
   * @throws IllegalStateException if it fails
   */
  public String run(String... verb) throws IOException {
    Node command = client(verb[0], metadata.getFirst().host(), true, List.of(verb));
    long from = command.logged();
    command.runToEnd();
    return command.logFrom(from);
  }

  /**
   * Waits until all data is fully replicated.
   *
   * @throws WrongResult if that takes too long
   */
  public void awaitCopies() throws IOException, InterruptedException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(HEALS_SECONDS);
    String status = status();
    while (status.contains("! content")) {
      if (System.nanoTime() > end) {
        throw new WrongResult(
            "replicas are still missing after " + HEALS_SECONDS + " s: " + status);
      }
      TimeUnit.SECONDS.sleep(3);
      status = status();
    }
  }

  /** Runs {@code status} with one retry, since a new JVM on a busy machine may time out. */
  private String status() throws IOException {
    try {
      return run("status");
    } catch (IllegalStateException e) {
      System.out.println("    status has failed, and is asked for again");
      return run("status");
    }
  }

  /**
   * Scrubs and repairs a volume until all replicas are equal.
   *
   * @return the output of the first check
   * @throws IllegalStateException if data is unreadable
   * @throws WrongResult if the replicas do not stay equal
   */
  public String compareCopies(String volume) throws IOException, InterruptedException {
    awaitCopies();
    String found = run("check", volume).strip();
    String last = found;
    for (int again = 0; last.contains(MENDED) || last.contains(NOT_COMPARED); again++) {
      if (again == CHECKS_AGAIN) {
        throw new WrongResult("replicas still differ or are unverified: " + last);
      }
      boolean hasSeenAll = !last.contains(NOT_COMPARED);
      awaitCopies();
      last = run("check", volume).strip();
      System.out.println("copies, once more: " + last);
      if (hasSeenAll && last.contains(MENDED)) {
        throw new WrongResult("replicas differ after their repair: " + last);
      }
    }
    return found;
  }

  /** Removes a killed OSD as soon as the DIR shows it as offline. */
  public void remove(Node osd) throws IOException, InterruptedException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(HEALS_SECONDS);
    while (run("osd", "list").lines().noneMatch(l -> isOffline(l, osd))) {
      if (System.nanoTime() > end) {
        throw new WrongResult(
            osd.name() + " is still shown as online after " + HEALS_SECONDS + " s");
      }
      TimeUnit.SECONDS.sleep(1);
    }
    run("osd", "remove", "--no-wait", osd.address());
  }

  private static boolean isOffline(String line, Node osd) {
    return line.contains(osd.address()) && line.contains("offline");
  }

  /** Copies a directory, preserving sparse files. */
  public void copy(Path from, Path to) throws IOException {
    starter.run(List.of("cp", "-a", from.toString(), to.toString()));
  }

  /** Restarts all processes after they have exited. */
  public void startAll() throws IOException, InterruptedException {
    start(Stream.concat(metadata.stream(), osds.stream()).toList());
    start(gateways);
  }

  /** Starts all at once, and returns when they run. */
  private static void start(List<Node> nodes) throws IOException, InterruptedException {
    for (Node n : nodes) {
      n.launch();
    }
    for (Node n : nodes) {
      n.awaitRunning();
    }
  }

  /** Returns the nodes with the roles DIR and MRC. */
  public List<Node> metadata() {
    return metadata;
  }

  public List<Node> osds() {
    return osds;
  }

  public List<Node> all() {
    return Stream.of(metadata, osds, gateways).flatMap(List::stream).toList();
  }

  public List<Path> mounts() {
    return mounts;
  }

  /** Returns the volume's current master. */
  public Node master() throws IOException {
    return newest(SERVES_VOLUME);
  }

  /** Returns the DIR's current master. */
  public Node directory() throws IOException {
    return newest(SERVES_DIRECTORY);
  }

  /** Returns the node that has logged the highest epoch. */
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
