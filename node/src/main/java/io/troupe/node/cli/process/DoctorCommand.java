package io.troupe.node.cli.process;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.fuse.mount.BlockDeviceMount;
import io.troupe.fuse.mount.MountPointValidator;
import io.troupe.fuse.mount.UnmountHelperRegistration;
import io.troupe.node.cli.cluster.ClusterHealthWarnings;
import io.troupe.node.cli.cluster.CodedSetsReport;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.connection.TroupeMountTable;
import io.troupe.node.cli.share.SambaConfigurationCheck;
import io.troupe.node.cli.share.SambaProblem;
import io.troupe.node.runtime.NodeOptions;
import io.troupe.sharding.NodeAddresses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** {@code troupe doctor}: checks that this machine can run a node and mount volumes. */
@Command(
    name = "doctor",
    description =
        "Check that this machine can run a node and mount volumes. Pass the options of"
            + " troupe node to check them too. Exit status 1 if a requirement is missing.",
    mixinStandardHelpOptions = true)
public final class DoctorCommand implements Callable<Integer> {
  @ParentCommand private CommonOptions.@Nullable Provider parent;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "data directory to check (default: the one that troupe up uses, if it exists)")
  private @Nullable Path data;

  @Option(names = "--port", paramLabel = "PORT", description = "port on which a node is to listen")
  private @Nullable Integer port;

  @Option(
      names = "--seed",
      paramLabel = "HOST[:PORT]",
      description = "check that this node is reachable; repeatable")
  private List<String> seeds = new ArrayList<>();

  @Option(
      names = "--node",
      paramLabel = "HOST[:PORT]",
      description = "also check the health of this node's cluster")
  private @Nullable String node;

  @Option(
      names = "--smb-conf",
      paramLabel = "FILE",
      description =
          "require that the shares of Troupe volumes in this Samba configuration are safe (default: only print notes about /etc/samba/smb.conf, if it exists)")
  private @Nullable Path smbConf;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Config config = CommonOptions.of(parent).load(ConfigFactory.empty());
    HostPrerequisiteChecks prerequisiteChecks = new HostPrerequisiteChecks();
    machine(prerequisiteChecks);
    prerequisiteChecks.sharedMemory(Path.of(config.getString("troupe.stream.directory")));
    prerequisiteChecks.clock();
    prerequisiteChecks.hostName();
    prerequisiteChecks.port(port == null ? config.getInt("troupe.node.port") : port);
    if (data != null) {
      prerequisiteChecks.data(data);
    } else if (Files.isDirectory(NodeOptions.defaultData())) {
      prerequisiteChecks.data(NodeOptions.defaultData());
    }
    for (String seed : seeds) {
      prerequisiteChecks.node(NodeAddresses.hostPort(seed));
    }
    if (smbConf != null) {
      samba(prerequisiteChecks, smbConf, true);
    } else if (SambaConfigurationCheck.hasDefaultServer()) {
      samba(prerequisiteChecks, SambaConfigurationCheck.DEFAULT_FILE, false);
    }
    if (node != null) {
      cluster(prerequisiteChecks, node, config);
    }
    return prerequisiteChecks.isHealthy() ? 0 : 1;
  }

  private static void machine(HostPrerequisiteChecks prerequisiteChecks) throws IOException {
    String user = System.getProperty("user.name");
    prerequisiteChecks.require(
        Runtime.version().feature() >= 25, "Java " + Runtime.version(), "needs 25 or newer");
    Path fuse = Path.of("/dev/fuse");
    prerequisiteChecks.require(
        Files.exists(fuse),
        fuse.toString(),
        "missing: load the kernel module fuse; in a container, pass the device in");
    if (Files.exists(fuse)) {
      prerequisiteChecks.require(
          Files.isWritable(fuse),
          fuse + " can be opened",
          "no permission: give it its usual mode 666; in a container, pass the device in");
    }
    prerequisiteChecks.require(
        "root".equals(user) || onPath("fusermount3"),
        "mounting as " + user,
        "needs fusermount3, package fuse3");
    for (TroupeMountTable.Mount m : TroupeMountTable.read().mounts()) {
      prerequisiteChecks.require(
          Files.isReadable(m.directory()),
          "mount " + m.directory() + " (" + m.volume() + ")",
          "its process has exited: restart troupe up, or run umount -l " + m.directory());
      prerequisiteChecks.recommend(
          TroupeMountTable.isOnBlockDevice(m) && BlockDeviceMount.kernelPassesOnSync(),
          "sync and umount flush " + m.directory(),
          "only on root's mounts of type fuseblk, from Linux 6.18; use sync DIR and troupe umount DIR");
    }
    flushing(prerequisiteChecks, "root".equals(user));
  }

  private static void flushing(HostPrerequisiteChecks checks, boolean isRoot) {
    checks.recommend(
        isRoot && BlockDeviceMount.kernelPassesOnSync() && BlockDeviceMount.hasLoopDevices(),
        "sync and umount can flush new mounts",
        (!isRoot
                ? "only if root mounts"
                : BlockDeviceMount.hasLoopDevices()
                    ? "needs Linux 6.18"
                    : "needs loop devices (modprobe loop)")
            + "; use sync DIR and troupe umount DIR");
    checks.recommend(
        Stream.of(MountPointValidator.TYPE, BlockDeviceMount.TYPE)
            .allMatch(UnmountHelperRegistration::isInstalled),
        "umount reports a failed flush",
        "link bin/umount.troupe to /sbin/umount.fuse.troupe and /sbin/umount.fuseblk.troupe, or use troupe umount");
  }

  /**
   * Problems affect the exit status only if the user has named the file. Scripts may run doctor
   * before they start a node, when no shared volume is mounted yet.
   */
  static void samba(HostPrerequisiteChecks checks, Path file, boolean isNamed)
      throws InterruptedException {
    String subject = "Samba configuration " + file;
    Map<String, List<SambaProblem>> shares;
    try {
      shares = SambaConfigurationCheck.run(file);
    } catch (IOException e) {
      checks.report(isNamed, subject, String.valueOf(e.getMessage()));
      return;
    }
    if (shares.isEmpty() && isNamed) {
      checks.require(
          false, subject, "no share is in a mounted Troupe volume; add one with troupe share smb");
    }
    shares.forEach(
        (name, problems) -> {
          if (problems.isEmpty()) {
            checks.require(true, "SMB share " + name, "");
          }
          problems.forEach(
              problem ->
                  checks.report(
                      isNamed && problem.isSevere(), "SMB share " + name, problem.text()));
        });
  }

  private static void cluster(HostPrerequisiteChecks prerequisiteChecks, String node, Config config)
      throws InterruptedException {
    ClusterAddressOptions cluster = new ClusterAddressOptions();
    cluster.node = node;
    try (CliConnection troupe = CliConnection.connectAdmin(cluster, config)) {
      ClusterView view = troupe.await(troupe.admin().clusterView());
      Set<String> versions = new TreeSet<>();
      view.services().stream()
          .filter(RegisteredNode::online)
          .map(s -> s.record().build().map(Build::version))
          .flatMap(Optional::stream)
          .forEach(versions::add);
      prerequisiteChecks.recommend(
          versions.size() <= 1,
          "versions of the nodes: " + String.join(", ", versions),
          "upgrade all nodes to the same version");
      ClusterHealthWarnings.of(
              view,
              troupe.await(troupe.admin().policies()),
              troupe.await(troupe.admin().partitions()),
              CodedSetsReport.fetch(troupe, view))
          .forEach(c -> prerequisiteChecks.recommend(false, "cluster", c));
    }
  }

  private static boolean onPath(String program) {
    String path = System.getenv("PATH");
    for (String d : path == null ? new String[0] : path.split(":", -1)) {
      if (Files.isExecutable(Path.of(d, program))) {
        return true;
      }
    }
    return false;
  }
}
