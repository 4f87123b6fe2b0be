package io.troupe.node.cli.kubernetes;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.csi.CsiServer;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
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

/** {@code troupe csi controller}. */
@Command(
    name = "controller",
    description = "Create, expand and delete claims, each a directory with a quota.",
    mixinStandardHelpOptions = true)
final class CsiControllerCommand implements Callable<Integer> {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();
  @Mixin private final CsiEndpointOption endpoint = new CsiEndpointOption();

  @Option(
      names = "--volume",
      required = true,
      paramLabel = "NAME",
      description =
          "a volume for claims, which is created if it is missing; repeatable; the first is the default")
  private List<String> names = new ArrayList<>();

  @Option(
      names = "--key-secret",
      paramLabel = "NAME",
      description = "take the access key from this Secret, and store its renewals there")
  private @Nullable String keySecret;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Path socket = endpoint.socket();
    Map<String, String> settings = new HashMap<>();
    if (keySecret != null) {
      Path key = Files.createTempDirectory("troupe-key-").resolve(KeySecretSync.ENTRY);
      KeySecretSync.start(KubernetesSecret.inThisPod(keySecret), key);
      settings.put(TlsKeyFile.KEY, key.toString());
    }
    try (CliConnection troupe =
        CliConnection.connect(
            cluster, CommonOptions.of(parent).load(ConfigFactory.parseMap(settings)))) {
      List<TroupeVolume> volumes = new ArrayList<>();
      for (String name : names) {
        if (troupe.await(troupe.admin().clusterView()).volume(name).isEmpty()) {
          troupe.await(troupe.client().createVolume(name, new StripingPolicy(1 << 20, 1)));
        }
        volumes.add(troupe.await(troupe.client().openVolume(name)));
      }
      if (keySecret != null) {
        markFormed(KubernetesSecret.inThisPod(keySecret));
      }
      endpoint.serveUntilSignal(CsiServer.controller(socket, CsiEndpointOption.version(), volumes));
    }
    return 0;
  }

  private static void markFormed(SecretStore secret) throws IOException, InterruptedException {
    if (!secret.replace(CsiBootstrapCommand.FORMED, Optional.empty(), "true")
        && secret.read(CsiBootstrapCommand.FORMED).isEmpty()) {
      throw new IOException("the Secret " + secret.name() + " was changed meanwhile; try again");
    }
  }
}
