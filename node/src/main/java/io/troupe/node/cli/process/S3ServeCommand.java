package io.troupe.node.cli.process;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.keys.S3KeyDirectoryOption;
import io.troupe.node.config.SettingsSection;
import io.troupe.node.metrics.MetricsServer;
import io.troupe.node.runtime.OptimizingCompilerDelay;
import io.troupe.s3.S3Gateway;
import io.troupe.s3.S3GatewaySettings;
import io.troupe.s3.auth.AccessKeyDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** {@code troupe s3 serve}: an S3 gateway outside of the cluster. */
@Command(
    name = "serve",
    description = "Run an S3 gateway in the foreground. Ctrl-C or SIGTERM stops it.",
    mixinStandardHelpOptions = true)
final class S3ServeCommand implements Callable<Integer> {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();
  @Mixin private final S3KeyDirectoryOption keys = new S3KeyDirectoryOption();

  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      description = "address to listen on (default: 127.0.0.1:9000, or troupe.s3.listen if set)")
  private @Nullable String listen;

  @Option(
      names = "--certificate",
      paramLabel = "FILE",
      description = "serve HTTPS with the private key and the certificates in this PEM file")
  private @Nullable Path certificate;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Map<String, String> overrides = new HashMap<>();
    if (listen != null) {
      overrides.put(S3GatewaySettings.LISTEN, listen);
    }
    if (certificate != null) {
      overrides.put(S3GatewaySettings.SECTION + ".certificate", certificate.toString());
    }
    Config config =
        CommonOptions.of(parent).load(ConfigFactory.parseMap(overrides, "the command line"));
    List.of(SettingsSection.S3, SettingsSection.CLIENT, SettingsSection.STREAMS)
        .forEach(section -> section.check(config));
    AccessKeyDirectory directory = keys.directory(config, cluster.node);
    if (directory.list().isEmpty()) {
      System.err.printf(
          "troupe: %s has no keys yet; add one with troupe s3 key create%n", directory.path());
    }
    String metrics = config.getString("troupe.node.metrics");
    PrometheusRegistry registry =
        metrics.isEmpty() ? new PrometheusRegistry() : MetricsServer.serve(metrics).registry();
    S3Gateway gateway = S3Gateway.start(cluster.node, directory, config, registry);
    Runtime.getRuntime()
        .addShutdownHook(Thread.ofPlatform().name("stop").unstarted(gateway::close));
    System.out.printf(
        "S3 is served on %s, with the keys in %s%n", gateway.endpoint(), directory.path());
    System.out.printf("Stop with Ctrl-C, or: kill %d%n", ProcessHandle.current().pid());
    SystemdClient.ofThisProcess().notifyReady("Running");
    OptimizingCompilerDelay.processStarted();
    new CountDownLatch(1).await(); // until a signal ends the process
    return 0;
  }
}
