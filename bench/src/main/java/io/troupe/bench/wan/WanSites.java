package io.troupe.bench.wan;

import io.troupe.actors.time.Deadline;
import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.BenchNodeProcess;
import io.troupe.bench.cluster.LocalDisk;
import io.troupe.bench.cluster.StampedFiles;
import io.troupe.bench.cluster.VirtualNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A cluster whose sites are joined by a {@link DelayLine}. Each site is one host, and they are
 * named a, b, c and so on.
 */
final class WanSites implements AutoCloseable {
  private static final Duration QUIET_INTERVAL = Duration.ofMillis(500);
  private static final Duration QUIET_LIMIT = Duration.ofMinutes(5);

  /** More than the heartbeats of one interval. */
  private static final long QUIET_BYTES = 128 << 10;

  private final Path root;
  private final BenchCluster cluster;
  private final Map<String, VirtualNetwork.Host> hosts;
  private final DelayLine line;
  private final Map<String, Path> mounts = new HashMap<>();

  /**
   * Ends the mounts on Ctrl-C. Without the delay line, this process could not close its files in
   * them.
   */
  private final Thread shutdownHook = new Thread(this::closeAtExit);

  private WanSites(
      Path root, BenchCluster cluster, Map<String, VirtualNetwork.Host> hosts, DelayLine line) {
    this.root = root;
    this.cluster = cluster;
    this.hosts = hosts;
    this.line = line;
  }

  /** Builds the network, without nodes. */
  static WanSites connect(Path root, int count, WanLink.Shape shape)
      throws IOException, InterruptedException {
    BenchCluster cluster = BenchCluster.withoutNodes(root);
    try {
      Map<String, VirtualNetwork.Host> hosts = new TreeMap<>();
      for (int i = 0; i < count; i++) {
        String name = Character.toString('a' + i);
        hosts.put(name, cluster.addUnconnectedHost(name));
      }
      WanSites sites =
          new WanSites(root, cluster, hosts, DelayLine.connect(List.copyOf(hosts.values()), shape));
      Runtime.getRuntime().addShutdownHook(sites.shutdownHook);
      return sites;
    } catch (IOException | InterruptedException | RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  Path root() {
    return root;
  }

  BenchCluster cluster() {
    return cluster;
  }

  DelayLine line() {
    return line;
  }

  List<String> names() {
    return List.copyOf(hosts.keySet());
  }

  VirtualNetwork.Host host(String site) {
    return Objects.requireNonNull(hosts.get(site));
  }

  /** Plans a node in a site. The settings have the form {@code -DKEY=VALUE}. */
  BenchCluster.NodePlan node(String site, int number, String roles, String... settings) {
    return new BenchCluster.NodePlan(
        site + number,
        host(site),
        roles,
        Stream.concat(Stream.of(siteSetting(site)), Stream.of(settings)).toList());
  }

  private static String siteSetting(String site) {
    return "-Dtroupe.node.site=" + site;
  }

  /**
   * Creates a volume with one copy of data and metadata for each entry of a list such as {@code
   * a,a,b}.
   */
  void createVolume(String volume, String sites) throws IOException {
    cluster.run("mkvol", volume, "--sites", sites);
  }

  /** Returns the mount point of a volume in a site, and mounts it on first use. */
  Path mount(String volume, String site) throws IOException, InterruptedException {
    String name = "mount-" + volume + "-" + site;
    Path mount = mounts.get(name);
    if (mount == null) {
      mount = cluster.mountTemporarily(volume, name, host(site), List.of(siteSetting(site))).path();
      mounts.put(name, mount);
    }
    return mount;
  }

  /**
   * Reads files that neither the mount nor an OSD has in the page cache, and returns the MiB per
   * second.
   */
  double readCold(StampedFiles files) throws IOException, InterruptedException {
    return new LocalDisk(cluster.osds().stream().map(BenchNodeProcess::data).toList())
        .readCold(files);
  }

  /** Waits until no more than heartbeats cross between two sites. */
  void awaitQuiet() throws IOException, InterruptedException {
    Deadline deadline = Deadline.after(QUIET_LIMIT);
    while (!deadline.hasExpired()) {
      long before = line.total().bytes();
      Thread.sleep(QUIET_INTERVAL);
      if (line.total().bytes() - before < QUIET_BYTES * (hosts.size() - 1)) {
        return;
      }
    }
    throw new IOException("the sites still exchange data after " + QUIET_LIMIT.toSeconds() + " s");
  }

  private void closeAtExit() {
    try {
      cluster.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() throws IOException {
    try (line) {
      cluster.close();
    }
    Runtime.getRuntime().removeShutdownHook(shutdownHook);
  }
}
