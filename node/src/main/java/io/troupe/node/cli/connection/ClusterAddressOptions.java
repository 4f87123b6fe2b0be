package io.troupe.node.cli.connection;

import picocli.CommandLine.Option;

/** The {@code --node} option of subcommands that connect to a cluster as a client. */
public final class ClusterAddressOptions {
  @Option(
      names = "--node",
      paramLabel = "HOST[:PORT]",
      description =
          "address of any node of the cluster, or a comma-separated list of addresses to"
              + " try (default: ${DEFAULT-VALUE})")
  public String node = "127.0.0.1:2551";
}
