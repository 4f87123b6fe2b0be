package io.troupe.node.cli.process;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.fuse.FuseMount;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.config.SettingsSection;
import io.troupe.node.runtime.NodeOptions;
import io.troupe.node.runtime.OptimizingCompilerDelay;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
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

  @Override
  public Integer call() throws IOException, InterruptedException {
    Config overrides =
        port != null
            ? ConfigFactory.parseMap(Map.of("troupe.node.port", port))
            : ConfigFactory.empty();
    NodeOptions options =
        new NodeOptions(
            EnumSet.allOf(Role.class),
            data == null ? defaultData() : data,
            List.of(),
            CommonOptions.of(parent).load(overrides),
            Optional.empty());
    SettingsSection.MOUNT.check(options.config());
    FuseMount.check(mount);
    ForegroundNode.run(
        options,
        List.of(
            List.of(node -> node.makeVolumeIfMissing(volume)),
            List.of(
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

  static Path defaultData() {
    String xdg = Optional.ofNullable(System.getenv("XDG_DATA_HOME")).orElse("");
    return xdg.isEmpty()
        ? Path.of(System.getProperty("user.home"), ".local", "share", "troupe")
        : Path.of(xdg, "troupe");
  }
}
