package io.troupe.node.cli;

import picocli.CommandLine.Option;

/** The {@code --node} option of subcommands that connect to a cluster as a client. */
final class ClusterOptions {
  @Option(
      names = "--node",
      paramLabel = "HOST[:PORT]",
      description =
          "address of any node of the cluster, or a comma-separated list of addresses to"
              + " try (default: ${DEFAULT-VALUE})")
  String node = "127.0.0.1:2551";
}
