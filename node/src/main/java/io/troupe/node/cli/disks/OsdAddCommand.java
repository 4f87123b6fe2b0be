package io.troupe.node.cli.disks;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.config.SettingsSection;
import io.troupe.node.keys.JoinToken;
import io.troupe.node.runtime.DataDiskGuard;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.security.LocalNodeKeyLocator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe osd add}. */
@Command(
    name = "add",
    description =
        "Add disks of this machine to a cluster, as one OSD each. Starts them as systemd units if the"
            + " package is installed, and otherwise writes a start script for each. New OSDs keep the"
            + " settings given with -D. The command is safe to repeat.",
    mixinStandardHelpOptions = true)
public final class OsdAddCommand implements Callable<Integer> {
  private static final int FIRST_UNPRIVILEGED_PORT = 1024;

  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(
      paramLabel = "DIR",
      arity = "1..*",
      description = "an empty or new directory on each disk, such as its mount point")
  private List<Path> directories = List.of();

  @Option(
      names = "--index",
      paramLabel = "DIR",
      description = "directory on a faster disk for the object indexes of the new OSDs")
  private @Nullable Path index;

  @Option(
      names = "--join",
      paramLabel = "TOKEN",
      description =
          "token from troupe invite --roles osd --count N, or @FILE to read it from a file; not"
              + " needed on a machine that runs a node with role dir, or without TLS")
  private @Nullable String join;

  @Option(
      names = "--host",
      paramLabel = "HOST",
      description = "address of this machine; must be the same for all its nodes")
  private @Nullable String host;

  @Option(
      names = "--port",
      paramLabel = "PORT",
      description = "lowest port to give to an OSD (default: ${DEFAULT-VALUE})")
  private int port = 2560;

  @Option(names = "--allow-root-disk", description = "accept directories on the root file system")
  private boolean allowsRootDisk;

  @Option(names = "--no-systemd", description = "write start scripts instead of systemd units")
  private boolean avoidsSystemd;

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (port < FIRST_UNPRIVILEGED_PORT) {
      throw new ParameterException(
          spec.commandLine(), "--port must be at least " + FIRST_UNPRIVILEGED_PORT);
    }
    Optional<SystemdOsdUnits> systemd =
        avoidsSystemd ? Optional.empty() : SystemdOsdUnits.ofThisMachine();
    OsdInstaller.Settings settings = settings(systemd);
    DataDiskGuard disks = DataDiskGuard.ofThisMachine(settings.config());
    OsdServices services =
        systemd.isPresent()
            ? systemd.get()
            : new OsdStartScripts(
                absolute(LocalNodeKeyLocator.writeDirectory(settings.config())),
                Files.getOwner(Path.of("/proc/self")),
                Objects.requireNonNullElse(System.getenv("TROUPE_LAUNCHER"), "troupe"),
                disks);

    List<OsdInstaller.Osd> osds =
        new OsdInstaller(settings, services, disks)
            .install(directories.stream().map(OsdAddCommand::absolute).toList());
    if (systemd.isPresent()) {
      systemd.get().start(osds.stream().map(OsdInstaller.Osd::name).toList());
    }
    if (json) {
      System.out.println(
          JsonOutput.of(osds.stream().map(osd -> json(osd, systemd.isPresent())).toList()));
    } else {
      print(osds, systemd.isPresent());
    }
    return 0;
  }

  private OsdInstaller.Settings settings(Optional<SystemdOsdUnits> systemd) {
    CommonOptions common = CommonOptions.of(parent);
    List<String> options = new ArrayList<>(common.settingArguments());
    Optional<Path> file = Optional.ofNullable(common.file).map(OsdAddCommand::absolute);
    if (systemd.isPresent()) {
      Path ofUnits = systemd.get().settings();
      if (!file.orElse(ofUnits).equals(ofUnits)) {
        throw new CommandFailedException(
            "systemd units read " + ofUnits + ": omit --config, or use --no-systemd");
      }
      common.file = ofUnits;
    } else {
      file.ifPresent(f -> options.add("--config=" + f));
    }
    Map<String, Object> overrides = new HashMap<>(Map.of("troupe.node.port", port));
    if (host != null) {
      overrides.put("troupe.node.host", host);
    }
    Config config = common.load(ConfigFactory.parseMap(overrides, "the command line"));
    Stream.of(
            SettingsSection.NODE,
            SettingsSection.SECURITY,
            SettingsSection.CONTENT,
            SettingsSection.STREAMS)
        .forEach(section -> section.check(config));

    Optional<JoinToken> token = Optional.ofNullable(join).map(OsdAddCommand::token);
    Set<String> seeds = new LinkedHashSet<>();
    token.ifPresent(t -> seeds.add(t.seed()));
    if (token.isEmpty() || spec.commandLine().getParseResult().hasMatchedOption("--node")) {
      Stream.of(cluster.node.split(",", -1))
          .map(String::strip)
          .map(NodeAddresses::hostPort)
          .forEach(seeds::add);
    }
    return new OsdInstaller.Settings(
        config,
        List.copyOf(seeds),
        token,
        Optional.ofNullable(index).map(OsdAddCommand::absolute),
        options,
        allowsRootDisk);
  }

  private static JoinToken token(String text) {
    if (text.startsWith("@")) {
      throw new CommandFailedException(
          text.substring(1) + " does not exist: save the output of troupe invite in it");
    }
    JoinToken token = JoinToken.decode(text);
    // A token for role dir would copy the CA's key to every disk.
    if (!token.roles().equals(Set.of(Role.OSD))) {
      throw new CommandFailedException(
          "the token must be for role osd alone: create one with troupe invite --roles osd --count N");
    }
    return token;
  }

  private static Path absolute(Path path) {
    return path.toAbsolutePath().normalize();
  }

  private static Map<String, Object> json(OsdInstaller.Osd osd, boolean isStarted) {
    return Map.of(
        "name",
        osd.name(),
        "node",
        osd.node().toString(),
        "port",
        osd.port(),
        "data",
        osd.data().toString(),
        "index",
        osd.index().toString(),
        "definition",
        osd.definition().toString(),
        "alreadyDefined",
        osd.wasDefined(),
        "started",
        isStarted);
  }

  private static void print(List<OsdInstaller.Osd> osds, boolean isStarted) {
    System.out.printf("%-36s  %5s  %s%n", "NODE", "PORT", "DATA");
    osds.forEach(osd -> System.out.printf("%-36s  %5d  %s%n", osd.node(), osd.port(), osd.data()));
    System.err.println(
        isStarted
            ? "These units are started and enabled:"
            : "No OSD was started. Have your service manager run:");
    for (OsdInstaller.Osd osd : osds) {
      System.err.printf(
          "  %s%s%n",
          isStarted ? SystemdOsdUnits.unit(osd.name()) : "sh '" + osd.definition() + "'",
          osd.wasDefined() ? "  # keeps its earlier options" : "");
    }
  }
}
