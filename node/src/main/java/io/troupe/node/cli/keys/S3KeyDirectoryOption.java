package io.troupe.node.cli.keys;

import com.typesafe.config.Config;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.node.runtime.NodeOptions;
import io.troupe.s3.auth.AccessKeyDirectory;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.security.LocalNodeKeyLocator;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --keys} option of the {@code troupe s3} subcommands. */
public final class S3KeyDirectoryOption {
  @Option(
      names = "--keys",
      paramLabel = "DIR",
      description =
          "directory of the S3 keys (default: troupe.s3.keys, or else s3-keys in the data directory of the node on this machine)")
  private @Nullable Path directory;

  /**
   * Returns the directory.
   *
   * @param nodes addresses with commas between them
   */
  public AccessKeyDirectory directory(Config config, String nodes) {
    if (directory != null) {
      return new AccessKeyDirectory(directory);
    }
    Config local =
        LocalNodeKeyLocator.withLocalKey(
            config,
            Stream.of(nodes.split(",", -1))
                .map(String::strip)
                .map(NodeAddresses::hostPort)
                .toList());
    Path data =
        TlsKeyFile.of(local)
            .map(key -> key.path().getParent())
            .filter(S3KeyIssuer::isDataDirectory)
            .orElseGet(NodeOptions::defaultData);
    return new AccessKeyDirectory(NodeOptions.s3Keys(config, data));
  }
}
