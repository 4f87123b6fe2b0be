package io.troupe.node.cli.disks;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.ErrorMessageFormatter;
import io.troupe.node.keys.JoinToken;
import io.troupe.node.runtime.DataDirectory;
import io.troupe.node.runtime.DataDiskGuard;
import io.troupe.node.runtime.DurableFileWriter;
import io.troupe.node.runtime.ListenPortAvailabilityCheck;
import io.troupe.node.runtime.NodeOptions;
import io.troupe.node.runtime.OsdDirectoryInitializer;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.security.LocalNodeKeyLocator;
import io.troupe.sharding.security.TlsHandshakeProbe;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks all disks, and then gives each one a port, a data directory and a definition. */
final class OsdInstaller {
  private static final String NAME_PREFIX = "osd-";
  private static final String HOST = "troupe.node.host";
  private static final String METRICS = "troupe.node.metrics";
  private static final int MAX_PORT = 65_535;

  /**
   * What the new OSDs have in common.
   *
   * @param config has their address, and the lowest port to use
   * @param options further options of {@code troupe node}
   */
  record Settings(
      Config config,
      List<String> seeds,
      Optional<JoinToken> token,
      Optional<Path> indexes,
      List<String> options,
      boolean allowsRootDisk) {}

  /**
   * An OSD that is ready to start.
   *
   * @param wasDefined whether its definition existed, and was left unchanged
   */
  record Osd(
      String name,
      NodeId node,
      int port,
      Path data,
      Path index,
      Path definition,
      boolean wasDefined) {}

  private final Settings settings;
  private final OsdServices services;
  private final DataDiskGuard disks;
  private final Set<Integer> takenPorts = new HashSet<>();

  OsdInstaller(Settings settings, OsdServices services, DataDiskGuard disks) {
    this.settings = settings;
    this.services = services;
    this.disks = disks;
    // An OSD at its own seed's address would start a new cluster.
    settings.seeds().forEach(seed -> takenPorts.add(NodeAddresses.socket(seed).getPort()));
  }

  /** Sets up an OSD in each of these absolute paths that has none. */
  List<Osd> install(List<Path> directories) throws IOException {
    Path lockFile = Files.createDirectories(services.directory()).resolve(".osd-add.lock");
    try (FileChannel lock =
        FileChannel.open(lockFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      if (lock.tryLock() == null) {
        throw new CommandFailedException("another troupe osd add is running: wait until it ends");
      }
      NodeDefinitions defined = NodeDefinitions.read(services);
      check(directories, defined);
      List<Osd> osds = new ArrayList<>();
      for (Path data : directories) {
        try {
          osds.add(installOne(data, defined));
        } catch (IOException e) {
          throw new CommandFailedException(
              "stopped at %s, disk %d of %d; repeat the command to continue: %s"
                  .formatted(
                      data,
                      osds.size() + 1,
                      directories.size(),
                      ErrorMessageFormatter.of(e).orElseGet(e::toString)),
              e);
        }
      }
      return osds;
    }
  }

  private void check(List<Path> directories, NodeDefinitions defined) throws IOException {
    settings.options().forEach(NodeDefinitions::requireQuotable);
    List<Path> seen = new ArrayList<>();
    for (Path path : Stream.concat(directories.stream(), settings.indexes().stream()).toList()) {
      disks.requireMounted(path);
      Path real = DataDiskGuard.resolveLinks(path);
      NodeDefinitions.requireQuotable(path.toString());
      NodeDefinitions.requireQuotable(real.toString());
      if (seen.stream().anyMatch(other -> other.startsWith(real) || real.startsWith(other))) {
        throw new CommandFailedException(path + " overlaps another of the given directories");
      }
      seen.add(real);
    }
    if (!settings.indexes().map(Files::isDirectory).orElse(true)) {
      throw new CommandFailedException(
          settings.indexes().orElseThrow() + " is not a directory (--index)");
    }
    for (Path data : directories) {
      checkDisk(data, defined.nameOf(data));
    }
    if (!directories.stream().allMatch(DataDirectory::hasStarted)
        && settings.seeds().stream().allMatch(OsdInstaller::isDown)) {
      throw new CommandFailedException(
          "no node answers at %s: name a running node with --node, or pass a token with --join"
              .formatted(String.join(", ", settings.seeds())));
    }
  }

  private void checkDisk(Path data, Optional<String> name) throws IOException {
    new OsdDirectoryInitializer(data, settings.indexes()).check();
    boolean hasStarted = DataDirectory.hasStarted(data);
    // Such a node may have further roles, which it would lose.
    if (name.map(n -> !n.startsWith(NAME_PREFIX)).orElse(hasStarted)) {
      throw new CommandFailedException(
          data + " belongs to a node that this command did not add: start it with troupe node");
    }
    if (!hasStarted && !settings.allowsRootDisk() && disks.mountPointOf(data).getNameCount() == 0) {
      throw new CommandFailedException(
          data + " is on the root file system: mount its disk, or pass --allow-root-disk");
    }
  }

  private static boolean isDown(String seed) {
    return TlsHandshakeProbe.inspect(seed) instanceof TlsHandshakeProbe.Outcome.NoResponse silent
        && !silent.listens();
  }

  private Osd installOne(Path data, NodeDefinitions defined) throws IOException {
    Optional<String> known = defined.nameOf(data);
    Optional<Integer> knownPort = known.flatMap(defined::portOf);
    int port =
        knownPort.isPresent()
            ? knownPort.get()
            : takePort(settings.config().getInt("troupe.node.port"), defined);
    String name = known.orElse(NAME_PREFIX + port);
    Config config =
        settings.config().withValue("troupe.node.port", ConfigValueFactory.fromAnyRef(port));

    OsdDirectoryInitializer directory = new OsdDirectoryInitializer(data, settings.indexes());
    NodeId node =
        directory.initialize(
            new NodeOptions(Set.of(Role.OSD), data, settings.seeds(), config, settings.token()),
            services.user());
    services.requireDisks(name, data, directory.index());
    String file = name + services.suffix();
    if (known.isEmpty()) {
      DurableFileWriter.write(
          services.directory(), file, services.render(data, options(port, defined)));
    }
    return new Osd(
        name,
        node,
        port,
        data,
        directory.index(),
        services.directory().resolve(file),
        known.isPresent());
  }

  private String options(int port, NodeDefinitions defined) throws IOException {
    List<String> words =
        new ArrayList<>(List.of("--roles", "osd", "--port", Integer.toString(port)));
    host(defined).ifPresent(host -> words.addAll(List.of("--host", host)));
    settings.seeds().forEach(seed -> words.addAll(List.of("--seed", seed)));
    String metricsOption = "-D" + METRICS + "=";
    settings.options().stream().filter(word -> !word.startsWith(metricsOption)).forEach(words::add);
    String metrics = settings.config().getString(METRICS);
    if (!metrics.isEmpty()) {
      int portStart = metrics.lastIndexOf(':') + 1;
      int configured = Integer.parseInt(metrics.substring(portStart));
      words.add(
          metricsOption
              + metrics.substring(0, portStart)
              + (configured == 0 ? 0 : takePort(configured + 1, defined)));
    }
    return words.stream().map(NodeDefinitions::quote).collect(Collectors.joining(" "));
  }

  /** Placement tells machines apart by their address, so all nodes of one must use the same. */
  private Optional<String> host(NodeDefinitions defined) {
    return Optional.of(settings.config().getString(HOST))
        .filter(host -> !host.equals("auto"))
        .or(
            () ->
                settings.seeds().stream()
                    .filter(LocalNodeKeyLocator::isLocal)
                    .findFirst()
                    .flatMap(seed -> NodeAddresses.address(seed).getHost()))
        .or(defined::host);
  }

  private int takePort(int lowest, NodeDefinitions defined) throws IOException {
    String host = host(defined).orElseGet(() -> NodeAddresses.localHostFor(settings.seeds()));
    InetSocketAddress anyPort = new InetSocketAddress(host, 0);
    if (anyPort.isUnresolved() || !ListenPortAvailabilityCheck.isFree(anyPort)) {
      throw new IOException(host + " is not an address of this machine; set one with --host");
    }
    for (int port = lowest; port <= MAX_PORT; port++) {
      if (!defined.usesPort(port)
          && !defined.texts().containsKey(NAME_PREFIX + port)
          && takenPorts.add(port)
          && ListenPortAvailabilityCheck.isFree(
              new InetSocketAddress(anyPort.getAddress(), port))) {
        return port;
      }
    }
    throw new IOException("no port from " + lowest + " on is free");
  }
}
