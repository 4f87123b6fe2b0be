package io.troupe.node.cli.connection;

import picocli.CommandLine.Option;

/** The {@code --node} option of subcommands that connect to a cluster as a client. */
public final class ClusterAddressOptions {
  private static final String DEFAULT = "127.0.0.1:2551";

  public String node = DEFAULT;
  private boolean isGiven;

  @Option(
      names = "--node",
      paramLabel = "HOST[:PORT]",
      description =
          "address of any node of the cluster, or a comma-separated list of addresses to try (default: "
              + DEFAULT
              + ")")
  void give(String addresses) {
    node = addresses;
    isGiven = true;
  }

  /** Returns the address of the cluster that serves a mounted path, unless the user named one. */
  public ClusterAddressOptions orThatOf(PathInMountedVolume path) {
    ClusterAddressOptions ofMount = new ClusterAddressOptions();
    ofMount.node = isGiven ? node : path.nodes().orElse(node);
    return ofMount;
  }
}
