package io.troupe.bench.age;

import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.BenchNodeProcess;
import io.troupe.bench.cluster.LoopDisk;
import io.troupe.bench.cluster.VirtualNetwork;
import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/** Machines with small disks and one volume, and what an operator or an accident does to them. */
final class Lab {
  static final String VOLUME = "lab";
  private static final int DIR_MEMBERS = 3;
  private static final long SYSTEM_DISK_BYTES = 2L << 30;
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(4);
  private static final long EXIT_SECONDS = 60;

  /** Sizes and delays in proportion to the disks and to the length of a run. */
  private static final List<String> NODE_SETTINGS =
      List.of(
          "-Dtroupe.osd.reserve=2MiB",
          "-Dtroupe.osd.segment-size=4MiB",
          "-Dtroupe.osd.code-after=5s",
          "-Dlsm-journal.store.wal-segment-size=8MiB");

  /** Calls wait for the end of a power cut. A hard mount could make this process unkillable. */
  private static final List<String> MOUNT_SETTINGS =
      List.of(
          "-Dtroupe.gateway.metadata-timeout=4m",
          "-Dtroupe.gateway.content-timeout=4m",
          "-Dtroupe.fuse.take-over=false");

  /**
   * A node with its disks.
   *
   * @param system holds the data directory, with the metadata and the index
   * @param objects holds the file data, and has the given size
   */
  record Node(
      BenchNodeProcess process,
      boolean isDirMember,
      LoopDisk system,
      LoopDisk objects,
      int mebibytes) {
    VirtualNetwork.Host host() {
      return process.host();
    }

    String address() {
      return process.address();
    }

    String describe() {
      return "%s (%s, %d MiB)".formatted(process.name(), address(), mebibytes);
    }
  }

  /** The space of the disks for file data, as their own file systems report it. */
  record Space(long usedBytes, long freeBytes, long largestFreeBytes, List<Long> percentages) {
    double fill() {
      return (double) usedBytes / (usedBytes + freeBytes);
    }
  }

  private final BenchCluster cluster;

  private final LabRun run;
  private final List<Node> nodes = new CopyOnWriteArrayList<>();
  private int machinesAdded;
  private int nodesAdded;

  Lab(BenchCluster cluster, LabRun run) {
    this.cluster = cluster;

    this.run = run;
  }

  BenchCluster cluster() {
    return cluster;
  }

  /** Returns the nodes, oldest first. */
  List<Node> nodes() {
    return List.copyOf(nodes);
  }

  /** Starts a machine for each disk, and creates the volume. The first three hold the metadata. */
  void create(List<Integer> diskMebibytes) throws IOException, InterruptedException {
    List<BenchCluster.NodePlan> plans = new ArrayList<>();
    for (int i = 0; i < diskMebibytes.size(); i++) {
      plans.add(plan(newMachine(), i < DIR_MEMBERS));
    }
    for (BenchNodeProcess process : cluster.defineNodes(plans)) {
      addDisks(process, diskMebibytes.get(nodes.size()));
    }
    cluster.startFirstNodes(nodes.stream().map(Node::process).toList());
    cluster.run("mkvol", VOLUME, "--replicas", "3", "--trash", "1d");
  }

  /** Mounts a volume on a machine that no fault affects. */
  BenchCluster.TemporaryMount mount(String volume) throws IOException, InterruptedException {
    return cluster.mountTemporarily(
        volume, "mount-" + volume, cluster.host("client"), MOUNT_SETTINGS);
  }

  VirtualNetwork.Host newMachine() throws IOException {
    return cluster.host("machine" + ++machinesAdded);
  }

  /** Starts a node on new disks, and returns when it runs. */
  Node add(VirtualNetwork.Host host, boolean isDirMember, int mebibytes)
      throws IOException, InterruptedException {
    Node node =
        addDisks(cluster.defineNodes(List.of(plan(host, isDirMember))).getFirst(), mebibytes);
    node.process().launch();
    node.process().awaitRunning();
    return node;
  }

  private BenchCluster.NodePlan plan(VirtualNetwork.Host host, boolean isDirMember) {
    return new BenchCluster.NodePlan(
        "node" + ++nodesAdded, host, isDirMember ? "dir,mrc,osd" : "osd", NODE_SETTINGS);
  }

  private Node addDisks(BenchNodeProcess process, int mebibytes) throws IOException {
    LoopDisk system = cluster.addDisk(process.data(), SYSTEM_DISK_BYTES);
    LoopDisk objects = cluster.addDisk(process.data().resolve("objects"), (long) mebibytes << 20);
    Node node = new Node(process, cluster.metadata().contains(process), system, objects, mebibytes);
    nodes.add(node);
    run.note("added " + node.describe());
    return node;
  }

  /** Kills a node and destroys its disks. Its machine goes too, unless that has another node. */
  synchronized void destroy(Node node) throws IOException, InterruptedException {
    nodes.remove(node);
    cluster.forget(node.process());
    if (nodes.stream().noneMatch(other -> other.host().equals(node.host()))) {
      node.host().disconnect();
      node.host().killAll();
    }
    node.process().kill();
    node.objects().destroy();
    node.system().destroy();
    run.note("destroyed " + node.describe());
  }

  /** Stops all machines without a word to each other, and drops what they have not synced. */
  synchronized void cutPower() throws IOException, InterruptedException {
    requireAlive();
    for (Node node : nodes) {
      node.host().disconnect();
    }
    for (Node node : nodes) {
      node.host().killAll();
    }
    int keptProbes = 0;
    for (Node node : nodes) {
      Files.writeString(probe(node), "not synced");
      node.objects().cutPower();
      node.system().cutPower();
    }
    for (Node node : nodes) {
      DataMismatchException.throwUnless(
          node.process().awaitExit(EXIT_SECONDS), node.describe() + " cannot be killed");
      node.objects().unmount();
      node.system().unmount();
      node.system().mount();
      node.objects().mount();
      keptProbes += probe(node).toFile().length() > 0 ? 1 : 0;
      Files.deleteIfExists(probe(node));
    }
    DataMismatchException.throwUnless(
        keptProbes < nodes.size(), "the power cut has dropped no unsynced data");
  }

  private static Path probe(Node node) {
    return node.process().data().resolve("power-cut-probe");
  }

  /** Starts nodes with their usual command lines, and returns when they run. */
  void powerOn(List<Node> returning) throws IOException, InterruptedException {
    for (Node node : returning) {
      node.host().heal();
      node.process().launch();
    }
    for (Node node : returning) {
      node.process().awaitRunning();
    }
  }

  /** Waits while a power cut has the disks unmounted. */
  synchronized Space space() {
    long used = 0;
    long free = 0;
    long largestFree = 0;
    List<Long> percentages = new ArrayList<>();
    for (Node node : nodes) {
      long diskUsed = node.objects().usedBytes();
      long diskFree = node.objects().freeBytes();
      used += diskUsed;
      free += diskFree;
      largestFree = Math.max(largestFree, diskFree);
      percentages.add(100 * diskUsed / (diskUsed + diskFree));
    }
    return new Space(used, free, largestFree, percentages);
  }

  /** Waits until all nodes are online, and no replica or shard is missing. */
  ClusterStatus awaitRedundancy() throws IOException, InterruptedException {
    Set<String> addresses = nodes.stream().map(Node::address).collect(Collectors.toSet());
    while (true) {
      requireAlive();
      try {
        ClusterStatus status =
            new ClusterStatus(ClusterStatus.parse(cluster.run("status", "--json")));
        Optional<String> missing = status.missingRedundancy(addresses);
        if (missing.isEmpty()) {
          return status;
        }
        run.waitsFor(missing.get());
      } catch (IllegalStateException e) {
        run.waitsFor(String.valueOf(e.getMessage()));
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }

  /** Waits until the registry and the volume's metadata have all their replicas. */
  void awaitMetadataReplicas() throws IOException, InterruptedException {
    for (String group : List.of("directory", "partition")) {
      for (String table = cluster.run(group, "list");
          ClusterStatus.completeMembers(table) != DIR_MEMBERS;
          table = cluster.run(group, "list")) {
        run.waitsFor(table);
        Thread.sleep(POLL_INTERVAL);
      }
    }
  }

  void requireAlive() {
    for (Node node : nodes) {
      DataMismatchException.throwUnless(node.process().isAlive(), node.describe() + " has exited");
    }
  }
}
