package io.troupe.node.cli.process;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.fuse.FuseMount;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.config.SettingsSection;
import io.troupe.node.console.ConsoleServer;
import io.troupe.node.runtime.NodeOptions;
import io.troupe.node.runtime.OptimizingCompilerDelay;
import io.troupe.s3.S3GatewaySettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** {@code troupe up}: the quick start, which runs all roles and a mount in one process. */
@Command(
    name = "up",
    description =
        "Run a single-node cluster and mount a volume, which is created on the first"
            + " start. Ctrl-C or SIGTERM unmounts it and stops the node.",
    mixinStandardHelpOptions = true)
public final class SingleNodeUpCommand implements Callable<Integer> {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final ReadConsistencyOption consistency = new ReadConsistencyOption();

  @Option(names = "--mount", paramLabel = "DIR", required = true, description = "mount point")
  private Path mount = Path.of("");

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "data directory (default: $XDG_DATA_HOME/troupe or ~/.local/share/troupe)")
  private @Nullable Path data;

  @Option(
      names = "--volume",
      paramLabel = "NAME",
      description = "volume to mount, created if it does not exist (default: ${DEFAULT-VALUE})")
  private String volume = "home";

  @Option(
      names = "--port",
      paramLabel = "PORT",
      description =
          "port to listen on, 0 for any free port (default: 2551, or troupe.node.port if set)")
  private @Nullable Integer port;

  @Option(
      names = "--s3",
      paramLabel = "HOST:PORT",
      arity = "0..1",
      description =
          "also serve the volume by S3, and print a profile for the AWS CLI; without an address, on"
              + " 127.0.0.1:9000, or troupe.s3.listen if set")
  private @Nullable String s3;

  @Option(
      names = "--console",
      paramLabel = "HOST:PORT",
      arity = "0..1",
      description =
          "also serve the web console, and print its address; without an address, on "
              + ConsoleServer.DEFAULT_ADDRESS)
  private @Nullable String console;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Map<String, Object> overrides = new HashMap<>();
    if (port != null) {
      overrides.put("troupe.node.port", port);
    }
    if (s3 != null && !s3.isEmpty()) {
      overrides.put(S3GatewaySettings.LISTEN, s3);
    }
    NodeOptions options =
        new NodeOptions(
            EnumSet.allOf(Role.class),
            data == null ? NodeOptions.defaultData() : data,
            List.of(),
            CommonOptions.of(parent).load(ConfigFactory.parseMap(overrides, "the command line")),
            Optional.empty());
    SettingsSection.MOUNT.check(options.config());
    if (s3 != null) {
      SettingsSection.S3.check(options.config());
    }
    FuseMount.check(mount);
    ForegroundNode.run(
        options,
        List.of(
            List.of(node -> node.makeVolumeIfMissing(volume)),
            List.of(
                s3 == null ? _ -> {} : new QuickStartS3(options, volume),
                console == null ? _ -> {} : new QuickStartConsole(options, console),
                node -> new VolumeMountArgument(volume, mount).mountOn(node, consistency.value())),
            List.of(
                node -> {
                  System.out.printf(
                      "Its data is in %s%n", options.data().toAbsolutePath().normalize());
                  node.terminateWhenUnmounted();
                  System.out.printf(
                      "Stop with Ctrl-C, or: kill %d%n", ProcessHandle.current().pid());
                  SystemdClient.ofThisProcess().notifyReady("Mounted");
                  OptimizingCompilerDelay.processStarted();
                })));
    return 0;
  }
}
