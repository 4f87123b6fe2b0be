package io.troupe.node.cli;

import picocli.CommandLine.Option;

/** Where the cluster is, for verbs that ask it something from outside. */
final class ClusterOptions {
  @Option(
      names = "--node",
      paramLabel = "HOST[:PORT]",
      description =
          "address of any node of the cluster, or a comma-separated list of addresses to"
              + " try (default: ${DEFAULT-VALUE})")
  String node = "127.0.0.1:2551";
}
