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

/** Nodes that keep metadata and the directory, four OSDs, and mounts; every one a process. */
public final class Cluster implements AutoCloseable {
  private static final int FIRST_PORT = 2551;
  private static final int OSDS = 4;
  private static final long HEALS_SECONDS = 300;

  /** What {@code troupe check} says of copies that were not equal. */
  private static final String MENDED = "copies were damaged";

  private static final String NOT_COMPARED = "copies were not compared";

  /** A set that moves meanwhile has a copy that one check passes over, and the next one mends. */
  private static final int CHECKS_AGAIN = 3;

  private static final Pattern SERVES_VOLUME =
      Pattern.compile("partition=\\S+ epoch=(\\d+) event=serving");
  private static final Pattern SERVES_DIRECTORY =
      Pattern.compile("epoch=(\\d+) event=directory-serves");

  /** How the processes are laid out. */
  public enum Layout {
    /** Three nodes with metadata; each process has a host of its own, and may end soon. */
    FOR_FAULTS,
    /** One with metadata; all are on one host, and nothing moves unless something is lost. */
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
   * @param isClosed whether all have keys, and speak TLS
   * @param place an empty directory for data, logs and mounts
   * @throws IllegalStateException where this machine does not allow it, or a process does not start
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

  /** With the authority the first node begins closed, and the others invite themselves. */
  private static void found(Node first) throws IOException, InterruptedException {
    Path data = Files.createDirectories(first.data());
    new KeyFile(data.resolve("authority.pem")).write(Authority.found(Instant.now()).key());
    first.launch();
    first.await(Pattern.compile("event=office-open"));
  }

  /** The hosts share their files, so that each finds the keys of all. */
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
    // All start at a time, maybe on a machine that has other things to do.
    words.add("-Dtroupe.node.join-timeout=5m");
    words.addAll(List.of("--roles", roles, "--data", place.resolve(name).toString()));
    int port = nextPort++;
    words.addAll(List.of("--host", host(name).address(), "--port", Integer.toString(port)));
    seeds.forEach(seed -> words.addAll(List.of("--seed", seed)));
    words.addAll(more);
    return new Node(starter, name, host(name), port, place, words);
  }

  /** A process outside of the cluster. */
  private Node client(String name, Network.Host host, boolean isShortLived, List<String> verb) {
    List<String> words = Program.words(verb.getFirst(), isShortLived);
    words.addAll(verb);
    words.addAll(List.of("--node", String.join(",", seeds), security()));
    words.add("-Dtroupe.gateway.client-host=" + host.address());
    return new Node(starter, name, host, 0, place, words);
  }

  /** Mounts a volume by a new node with role gateway, and returns where. */
  public Path mountByNode(String volume) throws IOException, InterruptedException {
    Path mount = nextMount();
    List<String> more = List.of("--mount", volume + "=" + mount);
    return mounted(mount, node("gateway" + mounts.size(), "gateway", more));
  }

  /** The same by {@code troupe mount}. */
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
   * Carries out a verb that ends, and returns what it said.
   *
   * @throws IllegalStateException where it fails
   */
  public String run(String... verb) throws IOException {
    Node command = client(verb[0], metadata.getFirst().host(), true, List.of(verb));
    long from = command.logged();
    command.runToEnd();
    return command.logFrom(from);
  }

  /**
   * Waits until all content has as many copies as it should.
   *
   * @throws WrongResult if that takes too long
   */
  public void awaitCopies() throws IOException, InterruptedException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(HEALS_SECONDS);
    String status = status();
    while (status.contains("! content")) {
      if (System.nanoTime() > end) {
        throw new WrongResult("copies are missing for " + HEALS_SECONDS + " s: " + status);
      }
      TimeUnit.SECONDS.sleep(3);
      status = status();
    }
  }

  /** One more JVM that starts on a busy machine may give up before it is answered. */
  private String status() throws IOException {
    try {
      return run("status");
    } catch (IllegalStateException e) {
      System.out.println("    status has failed, and is asked for again");
      return run("status");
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
  public String compareCopies(String volume) throws IOException, InterruptedException {
    awaitCopies();
    String found = run("check", volume).strip();
    String last = found;
    for (int again = 0; last.contains(MENDED) || last.contains(NOT_COMPARED); again++) {
      if (again == CHECKS_AGAIN) {
        throw new WrongResult("copies are not found equal: " + last);
      }
      boolean hasSeenAll = !last.contains(NOT_COMPARED);
      awaitCopies();
      last = run("check", volume).strip();
      System.out.println("copies, once more: " + last);
      if (hasSeenAll && last.contains(MENDED)) {
        throw new WrongResult("copies that were mended are not equal: " + last);
      }
    }
    return found;
  }

  /** Removes an OSD that was killed, as soon as the directory has noticed that. */
  public void remove(Node osd) throws IOException, InterruptedException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(HEALS_SECONDS);
    while (run("osd", "list").lines().noneMatch(l -> isOffline(l, osd))) {
      if (System.nanoTime() > end) {
        throw new WrongResult(osd.name() + " counts as online for " + HEALS_SECONDS + " s");
      }
      TimeUnit.SECONDS.sleep(1);
    }
    run("osd", "remove", "--no-wait", osd.address());
  }

  private static boolean isOffline(String line, Node osd) {
    return line.contains(osd.address()) && line.contains("offline");
  }

  /** Copies a directory with its holes. */
  public void copy(Path from, Path to) throws IOException {
    starter.run(List.of("cp", "-a", from.toString(), to.toString()));
  }

  /** Starts everything again after it has ended. */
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

  /** Those that keep metadata and the directory. */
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

  /** Where metadata of the volume are changed now. */
  public Node master() throws IOException {
    return newest(SERVES_VOLUME);
  }

  /** Where the directory is served now. */
  public Node directory() throws IOException {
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
