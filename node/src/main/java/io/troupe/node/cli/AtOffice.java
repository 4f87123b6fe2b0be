package io.troupe.node.cli;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.security.Security;
import io.troupe.sharding.ClusterNode;
import io.troupe.sharding.security.LocalNodes;
import io.troupe.sharding.security.Offices;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Option;

/**
 * The {@code --node} option of subcommands that call the certificate authority of a DIR node. They
 * run on that node's machine and authenticate with its key.
 */
final class AtOffice {
  @Option(
      names = "--node",
      paramLabel = "HOST[:PORT]",
      description =
          "address of a node with role dir that the current user runs on this machine"
              + " (default: ${DEFAULT-VALUE}); for another user's node, add --config"
              + " DATA/access.conf")
  private String node = "127.0.0.1:2551";

  /**
   * Sends a request and returns the fields of a successful reply. Throws with the reason if the
   * request is refused.
   */
  List<String> ask(CommonOptions common, String... words) throws IOException {
    String address = ClusterNode.hostPort(node);
    Config config = LocalNodes.complete(common.load(ConfigFactory.empty()), List.of(address));
    String office = config.getString(LocalNodes.OFFICE);
    if (office.isEmpty()) {
      throw new CommandFailure(
          ("found no node that issues keys at %s: run this command on the machine of a dir"
                  + " node of a secured cluster, and pass that node's address with --node, or"
                  + " --config DATA/access.conf")
              .formatted(address));
    }
    Security security = LocalNodes.security(config);
    return Offices.ask(office, security.trust(), security.key(), words);
  }

  /** Connects to the cluster of the selected node. */
  Outside connect(CommonOptions common) {
    ClusterOptions cluster = new ClusterOptions();
    cluster.node = node;
    return Outside.connect(cluster, common.load(ConfigFactory.empty()));
  }
}
