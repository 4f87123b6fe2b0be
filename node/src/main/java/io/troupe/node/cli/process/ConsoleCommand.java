package io.troupe.node.cli.process;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.config.SettingsSection;
import io.troupe.node.console.ConsoleServer;
import io.troupe.node.runtime.OptimizingCompilerDelay;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** {@code troupe console}. */
@Command(
    name = "console",
    description =
        "Serve a read-only web page with the cluster's health, space and activity. It prints the"
            + " page's address, which includes a secret token. Ctrl-C or SIGTERM stops it.",
    mixinStandardHelpOptions = true)
public final class ConsoleCommand implements Callable<Integer> {
  private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9_-]{16,128}");

  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      description = "address to listen on (default: ${DEFAULT-VALUE})")
  private String listen = ConsoleServer.DEFAULT_ADDRESS;

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description = "take the token from this file, so that the address survives a restart")
  private @Nullable Path tokenFile;

  @Option(
      names = "--allow-host",
      paramLabel = "NAME",
      description =
          "a further host name under which browsers reach the console, as through a proxy")
  private List<String> allowedHosts = new ArrayList<>();

  @Override
  public Integer call() throws IOException, InterruptedException {
    Config config = CommonOptions.of(parent).load(ConfigFactory.empty());
    SettingsSection.CLIENT.check(config);
    try (ConsoleServer console =
        ConsoleServer.start(
            listen,
            token(),
            allowedHosts,
            cluster.node,
            () -> CliConnection.connectAdmin(cluster, config))) {
      System.out.printf("The console is at %s%n", console.url());
      System.out.printf("Stop with Ctrl-C, or: kill %d%n", ProcessHandle.current().pid());
      SystemdClient.ofThisProcess().notifyReady("Running");
      OptimizingCompilerDelay.processStarted();
      new CountDownLatch(1).await(); // until a signal ends the process
    }
    return 0;
  }

  private String token() throws IOException {
    if (tokenFile == null) {
      return ConsoleServer.randomToken();
    }
    String token =
        new String(Files.readAllBytes(tokenFile), StandardCharsets.UTF_8)
            .replace("\uFEFF", "")
            .strip();
    if (!TOKEN.matcher(token).matches()) {
      throw new CommandFailedException(
          tokenFile
              + " must hold 16 to 128 letters, digits, - or _; create it with: openssl rand -hex 16");
    }
    return token;
  }
}
