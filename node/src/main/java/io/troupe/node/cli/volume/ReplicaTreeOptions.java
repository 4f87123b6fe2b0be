package io.troupe.node.cli.volume;

import io.troupe.node.cli.connection.ClusterAddressOptions;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments that the subcommands for read-only replicas share. */
final class ReplicaTreeOptions {
  @Mixin final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(
      index = "0",
      paramLabel = "PATH",
      description = "file or directory in a mounted volume, or VOLUME:/PATH")
  String path = "";

  @Option(
      names = "--site",
      paramLabel = "NAME",
      split = ",",
      description =
          "the site, or several with commas between them; none means the OSDs without a site (default: all sites with a cache, but for fill only if there is just one)")
  List<String> sites = new ArrayList<>();

  @Option(names = "--json", description = "print JSON")
  boolean json;
}
