package io.troupe.node.cli.session;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CommandFailedException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments that the subcommands of {@code troupe session} share. */
final class VolumeSessionOptions {
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(index = "0", paramLabel = "VOLUME", description = "name of the volume")
  private String volume = "";

  @Option(names = "--json", description = "print JSON")
  boolean json;

  CliConnection connect(CommonOptions.@Nullable Provider parent) {
    return CliConnection.connectAdmin(
        cluster, CommonOptions.of(parent).load(ConfigFactory.empty()));
  }

  RegisteredVolume volume(CliConnection troupe) throws InterruptedException {
    return troupe
        .awaitWithRetry(troupe.admin()::clusterView)
        .volume(volume)
        .orElseThrow(
            () ->
                new CommandFailedException(
                    "no volume " + volume + "; troupe lsvol lists the volumes"));
  }
}
