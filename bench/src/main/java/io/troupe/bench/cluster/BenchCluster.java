package io.troupe.bench.cluster;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.actors.time.Deadline;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.node.keys.CertificateAuthority;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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

/** A benchmark cluster of DIR and MRC nodes, OSDs and mounts, each in its own process. */
public final class BenchCluster implements AutoCloseable {
  private static final int FIRST_PORT = 2551;
  private static final int OSDS = 4;
  private static final long RECOVERY_TIMEOUT_SECONDS = 300;

  /** The part of {@code troupe status --json} that says that no data replica is missing. */
  private static final String FULLY_REPLICATED = "\"degraded\":false";

  /** The output of {@code troupe check} for replicas that differed. */
  private static final String REPAIRED = "copies were damaged";

  private static final String NOT_COMPARED = "copies were not compared";

  /** If a set is changing members, one check may skip a replica that the next check repairs. */
  private static final int MAX_RECHECKS = 3;

  private static final Pattern SERVES_VOLUME =
      Pattern.compile("partition=\\S+ epoch=(\\d+) event=serving");
  private static final Pattern SERVES_DIR = Pattern.compile("epoch=(\\d+) event=directory-serves");

  /** How the processes are laid out. */
  public enum Layout {
    /** Three metadata nodes. Each process has its own host, and may be short-lived. */
    FOR_FAULTS,
    /** The caller adds hosts and nodes. They use the optimizing compiler, which TLS needs. */
    FOR_AGING,
    /** One metadata node. All processes share a host, and rebalancing is off. */
    FOR_SPEED,
    /** The caller adds the hosts and the nodes, which have the default settings. */
    CUSTOM
  }

  /** A node to start, with further arguments for {@code troupe node}. */
  public record NodePlan(
      String name, VirtualNetwork.Host host, String roles, List<String> arguments) {
    public NodePlan {
      arguments = List.copyOf(arguments);
    }

    private boolean hasRole(String role) {
      return List.of(roles.split(",", -1)).contains(role);
    }
  }

  /** The number of OSDs, and their settings as {@code KEY=VALUE} below {@code troupe.osd}. */
  public record OsdSetup(int count, List<String> settings) {
    public OsdSetup {
      settings = List.copyOf(settings);
    }

    /** Four OSDs with the default settings. */
    public static OsdSetup standard() {
      return new OsdSetup(OSDS, List.of());
    }

    /** One OSD more than a code needs, so that any OSD can be drained or replaced. */
    public static OsdSetup forCode(ErasureCode code, String... settings) {
      return new OsdSetup(code.minOsds() + 1, List.of(settings));
    }
  }

  private final Layout layout;
  private final boolean isSecured;
  private final Map<String, VirtualNetwork.Host> hosts = new HashMap<>();
  private final Path root;
  private final ShellProcessLauncher shell;
  private final VirtualNetwork network;
  private final ClusterCleanupWatchdog watchdog;
  private final List<BenchNodeProcess> metadata = new ArrayList<>();
  private final List<BenchNodeProcess> osds = new ArrayList<>();
  private final List<BenchNodeProcess> gateways = new ArrayList<>();
  private final List<Path> mounts = new ArrayList<>();
  private final List<String> seeds = new ArrayList<>();
  private final List<String> commonSettings = new ArrayList<>();
  private @Nullable BenchSupervisedMount supervisedMount;
  private int nextPort = FIRST_PORT;

  private BenchCluster(
      Layout layout,
      boolean isSecured,
      Path root,
      ShellProcessLauncher shell,
      VirtualNetwork network,
      ClusterCleanupWatchdog watchdog) {
    this.isSecured = isSecured;
    this.layout = layout;
    this.root = root;
    this.shell = shell;
    this.network = network;
    this.watchdog = watchdog;
  }

  /**
   * Starts the nodes.
   *
   * @param isSecured whether the cluster uses keys and TLS
   * @param root the directory for data, logs and mounts; empty, or left by an earlier cluster
   * @throws IllegalStateException if this machine lacks a prerequisite, or a process does not start
   */
  public static BenchCluster start(Layout layout, boolean isSecured, Path root)
      throws IOException, InterruptedException {
    return start(layout, isSecured, root, OsdSetup.standard());
  }

  /** Like {@link #start(Layout, boolean, Path)}, with other OSDs. */
  public static BenchCluster start(Layout layout, boolean isSecured, Path root, OsdSetup osds)
      throws IOException, InterruptedException {
    BenchCluster cluster = withoutNodes(layout, isSecured, root);
    try {
      cluster.startNodes(osds);
      return cluster;
    } catch (IOException | InterruptedException | RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  /** Prepares a secured cluster for {@link #addUnconnectedHost} and {@link #addNodes}. */
  public static BenchCluster withoutNodes(Path root) throws IOException {
    return withoutNodes(Layout.CUSTOM, true, root);
  }

  /** Like {@link #withoutNodes(Path)}, with the process settings of a layout. */
  public static BenchCluster withoutNodes(Layout layout, boolean isSecured, Path root)
      throws IOException {
    String prefix = "troupe-" + ProcessHandle.current().pid() + "-";
    ClusterCleanupWatchdog watchdog = ClusterCleanupWatchdog.start(prefix, root);
    ShellProcessLauncher shell = ShellProcessLauncher.open();
    try {
      return new BenchCluster(
          layout, isSecured, root, shell, VirtualNetwork.create(shell, prefix), watchdog);
    } catch (IOException | RuntimeException e) {
      shell.close();
      watchdog.close();
      throw e;
    }
  }

  private void startNodes(OsdSetup setup) throws IOException, InterruptedException {
    List<NodePlan> metadataPlans = new ArrayList<>();
    for (int i = 0; i < (layout == Layout.FOR_FAULTS ? 3 : 1); i++) {
      metadataPlans.add(new NodePlan("meta" + i, host("meta" + i), "dir,mrc", List.of()));
    }
    addNodes(metadataPlans);
    List<String> settings = setup.settings().stream().map(s -> "-Dtroupe.osd." + s).toList();
    List<NodePlan> osdPlans = new ArrayList<>();
    for (int i = 0; i < setup.count(); i++) {
      osdPlans.add(new NodePlan("osd" + i, host("osd" + i), "osd", settings));
    }
    addNodes(osdPlans);
  }

  /**
   * Adds a host that has only a loopback device. The caller connects it, and assigns its address.
   */
  public VirtualNetwork.Host addUnconnectedHost(String name) throws IOException {
    VirtualNetwork.Host host = network.addUnconnected(name);
    hosts.put(name, host);
    return host;
  }

  /**
   * Starts nodes in parallel, and returns when they run. The first call must begin with all nodes
   * that have the role DIR.
   */
  public void addNodes(List<NodePlan> plans) throws IOException, InterruptedException {
    if (seeds.isEmpty()) {
      startFirstNodes(defineNodes(plans));
    } else {
      start(defineNodes(plans));
    }
  }

  /** Founds the cluster with the first result of {@link #defineNodes}. */
  public void startFirstNodes(List<BenchNodeProcess> nodes)
      throws IOException, InterruptedException {
    if (isSecured) {
      bootstrapAuthority(nodes.getFirst());
      start(nodes.subList(1, nodes.size()));
      nodes.getFirst().awaitRunning();
    } else {
      start(nodes);
    }
  }

  /** Like {@link #addNodes}, but the caller starts the nodes. */
  public List<BenchNodeProcess> defineNodes(List<NodePlan> plans) {
    for (int i = 0; i < plans.size() && plans.get(i).hasRole("dir"); i++) {
      seeds.add(plans.get(i).host().address() + ":" + (nextPort + i));
    }
    List<BenchNodeProcess> nodes = new ArrayList<>();
    for (NodePlan plan : plans) {
      BenchNodeProcess node = node(plan);
      nodes.add(node);
      if (plan.hasRole("dir")) {
        metadata.add(node);
      }
      if (plan.hasRole("osd")) {
        osds.add(node);
      }
    }
    return nodes;
  }

  /** Forgets a lost node, so that no later command or start names it. */
  public void forget(BenchNodeProcess node) {
    metadata.remove(node);
    osds.remove(node);
    seeds.remove(node.address());
  }

  /** Creates a file system in {@link #disposable}, and mounts it below the root directory. */
  public LoopDisk addDisk(Path mountPoint, long bytes) throws IOException {
    return LoopDisk.create(
        shell, Files.createTempFile(disposable(), "disk", ".img"), mountPoint, bytes);
  }

  /** Gives all further processes a substitute for /dev/shm, so that killed ones leave nothing. */
  public void usePrivateSharedMemory() throws IOException {
    Path directory = Files.createDirectory(root.resolve("shm"));
    shell.run(List.of("mount", "-t", "tmpfs", "none", directory.toString()));
    commonSettings.add("-Dtroupe.stream.directory=" + directory);
  }

  /** Returns a directory for large files, which is deleted however this process ends. */
  public Path disposable() throws IOException {
    return Files.createDirectories(root.resolve(ClusterCleanupWatchdog.DISPOSABLE));
  }

  /**
   * Starts the first node with a CA, so that it is secured and the other nodes can enrol
   * themselves.
   */
  private static void bootstrapAuthority(BenchNodeProcess first)
      throws IOException, InterruptedException {
    Path data = Files.createDirectories(first.data());
    if (!Files.exists(data.resolve("authority.pem"))) {
      new TlsKeyFile(data.resolve("authority.pem"))
          .write(CertificateAuthority.generate(Instant.now()).tlsCredentials());
    }
    first.launch();
    first.await(Pattern.compile("event=office-open"));
  }

  /**
   * Returns the security option. The hosts share a file system, so each can find all nodes' keys.
   */
  private String security() {
    return isSecured
        ? "-Dtroupe.tls.local-nodes=" + root.resolve("local-nodes")
        : "-Dtroupe.security=none";
  }

  /** Returns the host of a process, and connects it to the switch if it is new. */
  public VirtualNetwork.Host host(String process) throws IOException {
    String name = layout == Layout.FOR_FAULTS || layout == Layout.FOR_AGING ? process : "host";
    VirtualNetwork.Host host = hosts.get(name);
    if (host == null) {
      host = network.add(name);
      hosts.put(name, host);
    }
    return host;
  }

  private BenchNodeProcess node(NodePlan plan) {
    String name = plan.name();
    String subcommand = plan.roles().equals("osd") ? JvmCommandLine.OSD_NODE : "node";
    List<String> arguments = JvmCommandLine.build(subcommand, layout == Layout.FOR_FAULTS);
    arguments.addAll(List.of("node", "-Dtroupe.directory.replicas=" + seeds.size(), security()));
    arguments.addAll(
        switch (layout) {
          case FOR_FAULTS, FOR_AGING -> List.of("-Dtroupe.osd.replace-after=30s");
          case FOR_SPEED -> List.of("-Dtroupe.directory.balance-interval=0s");
          case CUSTOM -> List.of();
        });
    // All nodes start at once, possibly on a busy machine.
    arguments.add("-Dtroupe.node.join-timeout=5m");
    arguments.addAll(List.of("--roles", plan.roles(), "--data", root.resolve(name).toString()));
    int port = nextPort++;
    arguments.addAll(List.of("--host", plan.host().address(), "--port", Integer.toString(port)));

    arguments.addAll(commonSettings);
    arguments.addAll(plan.arguments());
    return new BenchNodeProcess(
        shell,
        name,
        plan.host(),
        port,
        root,
        () ->
            Stream.concat(
                    arguments.stream(), seeds.stream().flatMap(seed -> Stream.of("--seed", seed)))
                .toList());
  }

  /** Creates a client process outside the cluster. */
  private BenchNodeProcess client(
      String name, VirtualNetwork.Host host, boolean isShortLived, List<String> subcommand) {
    List<String> arguments = JvmCommandLine.build(subcommand.getFirst(), isShortLived);
    arguments.addAll(subcommand);
    arguments.addAll(clientOptions(host));
    arguments.addAll(commonSettings);
    return new BenchNodeProcess(shell, name, host, 0, root, () -> arguments);
  }

  private List<String> clientOptions(VirtualNetwork.Host host) {
    return List.of(
        "--node",
        String.join(",", seeds),
        security(),
        "-Dtroupe.gateway.client-host=" + host.address());
  }

  /**
   * Returns the command line of a subcommand. Unlike {@link #run}, running it does not delay other
   * commands.
   */
  public List<String> commandLine(String... subcommand) {
    boolean isShortLived = layout == Layout.FOR_FAULTS || subcommand[0].equals("status");
    List<String> words = JvmCommandLine.build(subcommand[0], isShortLived);
    words.addAll(List.of(subcommand));
    return asClient(words);
  }

  /** Returns the command line of a program that accepts the connection options of subcommands. */
  public List<String> commandLine(Class<?> mainClass) {
    return asClient(JvmCommandLine.build(mainClass));
  }

  private List<String> asClient(List<String> words) {
    return onFirstHost(
        Stream.concat(words.stream(), clientOptions(metadata.getFirst().host()).stream()).toList());
  }

  /**
   * Wraps a command to run on the host of the first node. It ends with the cluster at the latest.
   */
  public List<String> onFirstHost(List<String> command) {
    return metadata.getFirst().host().wrapCommand(command);
  }

  /** A mount that is not among {@link #mounts}, and that no fault affects. */
  public record TemporaryMount(Path path, BenchNodeProcess process) implements AutoCloseable {
    @Override
    public void close() throws InterruptedIOException {
      try {
        process.terminate();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("unmounting " + path);
      }
    }
  }

  /** Mounts a volume with {@code troupe mount} until the result is closed. */
  public TemporaryMount mountTemporarily(String volume) throws IOException, InterruptedException {
    return mountTemporarily(volume, "mount-" + volume, metadata.getFirst().host(), List.of());
  }

  /** Like {@link #mountTemporarily(String)}, on any host and with further arguments. */
  public TemporaryMount mountTemporarily(
      String volume, String name, VirtualNetwork.Host host, List<String> arguments)
      throws IOException, InterruptedException {
    Path mount = Files.createDirectories(root.resolve(name));
    List<String> subcommand =
        new ArrayList<>(
            List.of("mount", volume, mount.toString(), "-Dtroupe.fuse.spare-process=false"));
    subcommand.addAll(arguments);
    BenchNodeProcess process = client(name, host, layout == Layout.FOR_FAULTS, subcommand);
    start(List.of(process));
    return new TemporaryMount(mount, process);
  }

  /** Mounts all backups of a destination until the result is closed. */
  public TemporaryMount mountBackups(Path destination) throws IOException, InterruptedException {
    Path mount = Files.createDirectories(root.resolve("mount-backups"));
    BenchNodeProcess process =
        client(
            "mount-backups",
            metadata.getFirst().host(),
            true,
            List.of("mount", "--backup", destination.toString(), mount.toString()));
    start(List.of(process));
    return new TemporaryMount(mount, process);
  }

  /** Mounts a volume through a new gateway node, and returns the mount point. */
  public Path mountByNode(String volume) throws IOException, InterruptedException {
    Path mount = nextMount();
    List<String> more = List.of("--mount", volume + "=" + mount);
    String name = "gateway" + mounts.size();
    return mounted(mount, node(new NodePlan(name, host(name), "gateway", more)));
  }

  /** Mounts a volume with {@code troupe mount}, and returns the mount point. */
  public Path mountByClient(String volume) throws IOException, InterruptedException {
    Path mount = nextMount();
    String name = "gateway" + mounts.size();
    List<String> subcommand = List.of("mount", volume, mount.toString());
    BenchNodeProcess process = client(name, host(name), layout == Layout.FOR_FAULTS, subcommand);
    supervisedMount = new BenchSupervisedMount(process.host(), mount);
    return mounted(mount, process);
  }

  /** The latest mount made by {@link #mountByClient}. */
  public BenchSupervisedMount supervisedMount() {
    return Objects.requireNonNull(supervisedMount);
  }

  /** Makes every JVM of the cluster print its threads and heap usage to its log. */
  public void dumpThreads() throws IOException {
    for (VirtualNetwork.Host host : hosts.values()) {
      host.dumpThreads();
    }
  }

  private Path nextMount() throws IOException {
    return Files.createDirectory(root.resolve("mount" + mounts.size()));
  }

  private Path mounted(Path mount, BenchNodeProcess gateway)
      throws IOException, InterruptedException {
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
  public String run(String... subcommand) throws IOException {
    BenchNodeProcess command =
        client(subcommand[0], metadata.getFirst().host(), true, List.of(subcommand));
    long from = command.logLength();
    try {
      command.runToEnd();
    } catch (IllegalStateException e) {
      throw new IllegalStateException(
          "troupe " + String.join(" ", subcommand) + " failed: " + command.logFrom(from).strip(),
          e);
    }
    return command.logFrom(from);
  }

  /**
   * Waits until all data is fully replicated.
   *
   * @throws DataMismatchException if that takes too long
   */
  public void awaitFullReplication() throws IOException, InterruptedException {
    Deadline deadline = Deadline.after(Duration.ofSeconds(RECOVERY_TIMEOUT_SECONDS));
    String status = status();
    while (!status.contains(FULLY_REPLICATED)) {
      if (deadline.hasExpired()) {
        throw new DataMismatchException(
            "replicas are still missing after " + RECOVERY_TIMEOUT_SECONDS + " s: " + status);
      }
      TimeUnit.SECONDS.sleep(3);
      status = status();
    }
  }

  /** Runs {@code status} with one retry, since a new JVM on a busy machine may time out. */
  private String status() throws IOException {
    try {
      return run("status", "--json");
    } catch (IllegalStateException e) {
      System.out.println("    troupe status failed; retrying");
      return run("status", "--json");
    }
  }

  /**
   * Scrubs and repairs a volume until all replicas are equal.
   *
   * @return the output of the first check
   * @throws IllegalStateException if data is unreadable
   * @throws DataMismatchException if the replicas do not stay equal
   */
  public String scrubUntilConsistent(String volume) throws IOException, InterruptedException {
    awaitFullReplication();
    String found = run("check", volume).strip();
    String last = found;
    for (int retries = 0; last.contains(REPAIRED) || last.contains(NOT_COMPARED); retries++) {
      if (retries == MAX_RECHECKS) {
        throw new DataMismatchException("replicas still differ or are unverified: " + last);
      }
      boolean hasSeenAll = !last.contains(NOT_COMPARED);
      awaitFullReplication();
      last = run("check", volume).strip();
      System.out.println("scrubbing the replicas again: " + last);
      if (hasSeenAll && last.contains(REPAIRED)) {
        throw new DataMismatchException("replicas differ after their repair: " + last);
      }
    }
    return found;
  }

  /** Removes a killed OSD as soon as the DIR shows it as offline. */
  public void remove(BenchNodeProcess osd) throws IOException, InterruptedException {
    Deadline deadline = Deadline.after(Duration.ofSeconds(RECOVERY_TIMEOUT_SECONDS));
    while (run("osd", "list").lines().noneMatch(l -> isOffline(l, osd))) {
      if (deadline.hasExpired()) {
        throw new DataMismatchException(
            osd.name() + " is still shown as online after " + RECOVERY_TIMEOUT_SECONDS + " s");
      }
      TimeUnit.SECONDS.sleep(1);
    }
    run("osd", "remove", "--no-wait", osd.address());
  }

  private static boolean isOffline(String line, BenchNodeProcess osd) {
    return line.contains(osd.address()) && line.contains("offline");
  }

  /** Copies a directory, preserving sparse files. */
  public void copy(Path from, Path to) throws IOException {
    shell.run(List.of("cp", "-a", from.toString(), to.toString()));
  }

  /** Restarts all processes after they have exited. */
  public void startAll() throws IOException, InterruptedException {
    start(Stream.concat(metadata.stream(), osds.stream()).distinct().toList());
    start(gateways);
  }

  /** Starts all at once, and returns when they run. */
  private static void start(List<BenchNodeProcess> nodes) throws IOException, InterruptedException {
    for (BenchNodeProcess n : nodes) {
      n.launch();
    }
    for (BenchNodeProcess n : nodes) {
      n.awaitRunning();
    }
  }

  /** Returns the nodes with the role DIR, which are MRCs too. */
  public List<BenchNodeProcess> metadata() {
    return metadata;
  }

  public List<BenchNodeProcess> osds() {
    return osds;
  }

  public List<BenchNodeProcess> all() {
    return Stream.of(metadata, osds, gateways).flatMap(List::stream).distinct().toList();
  }

  public List<Path> mounts() {
    return mounts;
  }

  /** Returns the volume's current master. */
  public BenchNodeProcess master() throws IOException {
    return newest(SERVES_VOLUME);
  }

  /** Returns the DIR's current master. */
  public BenchNodeProcess dirMaster() throws IOException {
    return newest(SERVES_DIR);
  }

  /** Returns the node that has logged the highest epoch. */
  private BenchNodeProcess newest(Pattern serves) throws IOException {
    BenchNodeProcess found = metadata.getFirst();
    long newest = -1;
    for (BenchNodeProcess n : metadata) {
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
    shell.close();
    watchdog.close();
  }
}
