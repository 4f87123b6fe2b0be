package io.troupe.node.cli.process;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.fuse.FuseMount;
import io.troupe.node.cli.cluster.NodeReplaceCommand;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.config.SettingsSection;
import io.troupe.node.keys.JoinToken;
import io.troupe.node.runtime.NodeOptions;
import io.troupe.node.runtime.OptimizingCompilerDelay;
import io.troupe.node.runtime.StoredClusterJoinInfo;
import io.troupe.s3.S3GatewaySettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe node}: one node of a cluster, in the foreground. */
@Command(
    name = "node",
    description =
        "Run a cluster node with the given roles in the foreground. Ctrl-C or SIGTERM"
            + " stops it.",
    subcommands = NodeReplaceCommand.class,
    mixinStandardHelpOptions = true)
public final class RunNodeCommand implements Callable<Integer>, CommonOptions.Provider {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private final ReadConsistencyOption consistency = new ReadConsistencyOption();

  @Option(
      names = "--roles",
      paramLabel = "ROLE",
      split = " *, *",
      splitSynopsisLabel = ",",
      description =
          "roles of the node: DIR (registry of nodes and volumes), MRC (metadata server), OSD"
              + " (stores file data), GATEWAY (mounts volumes with --mount) (default with --join:"
              + " the roles in the token)")
  private List<Role> roles = List.of();

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description =
          "data directory (default with --join: $XDG_DATA_HOME/troupe or"
              + " ~/.local/share/troupe)")
  private @Nullable Path data;

  @Option(
      names = "--join",
      paramLabel = "TOKEN",
      description =
          "join a secured cluster with a token from troupe invite, or @FILE to read it"
              + " from a file; you can leave the option in place after the node has joined")
  private @Nullable String join;

  @Option(
      names = "--seed",
      paramLabel = "HOST[:PORT]",
      description =
          "an existing node to join the cluster through; repeatable. Without it, the node"
              + " starts a new secured cluster. To join a secured cluster on another machine,"
              + " use --join")
  private List<String> seeds = new ArrayList<>();

  @Option(
      names = "--host",
      paramLabel = "HOST",
      description = "address at which other nodes and clients reach this node")
  private @Nullable String host;

  @Option(
      names = "--port",
      paramLabel = "PORT",
      description =
          "port to listen on, 0 for any free port (default: 2551, or troupe.node.port if set)")
  private @Nullable Integer port;

  @Option(
      names = "--mount",
      paramLabel = "VOLUME=DIR",
      converter = VolumeMountArgument.Converter.class,
      description = "also mount a volume; repeatable; requires role gateway")
  private List<VolumeMountArgument> mounts = List.of();

  @Option(
      names = "--s3",
      paramLabel = "HOST:PORT",
      description =
          "also serve S3 on this address, with the keys in DATA/s3-keys; requires role gateway")
  private @Nullable String s3;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Optional<JoinToken> token = Optional.empty();
    if (join != null && join.startsWith("@")) {
      restartWithout(join.substring(1));
    } else if (join != null) {
      token = Optional.of(JoinToken.decode(join));
    }
    if (token.isEmpty() && (roles.isEmpty() || data == null)) {
      throw new ParameterException(spec.commandLine(), missing());
    }
    if (roles.isEmpty()) {
      roles = token.orElseThrow().roles().stream().sorted().toList();
    }
    if (!mounts.isEmpty() && !roles.contains(Role.GATEWAY)) {
      throw new CommandFailedException("--mount requires role gateway");
    }
    if (s3 != null && !roles.contains(Role.GATEWAY)) {
      throw new CommandFailedException("--s3 requires role gateway");
    }
    Map<String, Object> overrides = new HashMap<>();
    if (s3 != null) {
      overrides.put(S3GatewaySettings.LISTEN, s3);
    }
    if (host != null) {
      overrides.put("troupe.node.host", host);
    }
    if (port != null) {
      overrides.put("troupe.node.port", port);
    }
    NodeOptions options =
        new NodeOptions(
            EnumSet.copyOf(roles),
            data == null ? NodeOptions.defaultData() : data,
            Stream.concat(seeds.stream(), token.stream().map(JoinToken::seed)).distinct().toList(),
            common().load(ConfigFactory.parseMap(overrides, "the command line")),
            token);
    for (VolumeMountArgument m : mounts) {
      FuseMount.check(m.directory());
    }
    SystemdClient systemd = SystemdClient.ofThisProcess();
    if (mounts.isEmpty()) {
      // After an outage a node waits for its peers indefinitely, which must not block the boot.
      var unused = systemd.notifyReadyAfter(Duration.ofMinutes(1));
    }
    List<ForegroundNode.StartAction> serving = new ArrayList<>();
    mounts.forEach(m -> serving.add(node -> m.mountOn(node, consistency.value())));
    if (s3 != null) {
      SettingsSection.S3.check(options.config());
      serving.add(node -> System.out.printf("S3 is served on %s%n", node.serveS3()));
    }
    ForegroundNode.StartAction announcing =
        node -> {
          System.out.printf(
              "Node %s is running with roles %s on %s%n",
              node.node(),
              String.join(",", roles.stream().map(Role::label).toList()),
              node.address());
          System.out.printf("Stop with Ctrl-C, or: kill %d%n", ProcessHandle.current().pid());
          systemd.notifyReady("Running");
          OptimizingCompilerDelay.processStarted();
          CatchUpProgressPrinter.start(node);
        };
    ForegroundNode.run(options, List.of(serving, List.of(announcing)));
    return 0;
  }

  /** Takes the defaults of a deleted token file from the data directory. */
  private void restartWithout(String tokenFile) throws IOException {
    data = data == null ? NodeOptions.defaultData() : data;
    StoredClusterJoinInfo joined =
        StoredClusterJoinInfo.read(data)
            .orElseThrow(
                () -> new CommandFailedException(TokenFileArgumentExpander.missing(tokenFile)));
    seeds.addAll(joined.peers());
    if (roles.isEmpty()) {
      roles = joined.roles().stream().sorted().toList();
    }
  }

  @Override
  public CommonOptions common() {
    return CommonOptions.of(parent);
  }

  private String missing() {
    if (roles.isEmpty() && data == null) {
      return "Missing required options: '--roles=ROLE', '--data=DIR'";
    }
    return "Missing required option: " + (data == null ? "'--data=DIR'" : "'--roles=ROLE'");
  }
}
