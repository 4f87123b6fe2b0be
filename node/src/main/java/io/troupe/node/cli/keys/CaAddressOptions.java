package io.troupe.node.cli.keys;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.security.TlsContext;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.security.CertificateAuthorityClient;
import io.troupe.sharding.security.LocalNodeKeyLocator;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Option;

/**
 * The {@code --node} option of subcommands that call the certificate authority of a DIR node. They
 * run on that node's machine and authenticate with its key.
 */
final class CaAddressOptions {
  @Option(
      names = "--node",
      paramLabel = "HOST[:PORT]",
      description =
          "address of a node with role dir that the current user runs on this machine (default:"
              + " ${DEFAULT-VALUE}); for another user's node, add --config DATA/access.conf, where"
              + " DATA is that node's data directory")
  private String node = "127.0.0.1:2551";

  String node() {
    return node;
  }

  List<String> request(CommonOptions common, String... fields) throws IOException {
    return request(node, common.load(ConfigFactory.empty()), fields);
  }

  /**
   * Sends a request and returns the fields of a successful reply. Throws with the reason if the
   * request is refused.
   */
  static List<String> request(String node, Config settings, String... fields) throws IOException {
    String address = NodeAddresses.hostPort(node);
    Config config = LocalNodeKeyLocator.withLocalKey(settings, List.of(address));
    String caAddress = config.getString(LocalNodeKeyLocator.CA_ADDRESS_KEY);
    if (caAddress.isEmpty()) {
      throw new CommandFailedException(
          ("found no node that issues keys at %s: run this command on the machine of a dir"
                  + " node of a secured cluster, and pass that node's address with --node, or"
                  + " --config DATA/access.conf")
              .formatted(address));
    }
    TlsContext tlsContext = LocalNodeKeyLocator.security(config);
    return CertificateAuthorityClient.request(
        caAddress, tlsContext.newTrustManager(), tlsContext.key(), fields);
  }

  /** Connects to the cluster of the selected node. */
  CliConnection connect(CommonOptions common) {
    return connect(node, common.load(ConfigFactory.empty()));
  }

  static CliConnection connect(String node, Config settings) {
    ClusterAddressOptions cluster = new ClusterAddressOptions();
    cluster.node = node;
    return CliConnection.connect(cluster, settings);
  }
}
