package io.troupe.node.runtime;

import com.typesafe.config.Config;
import io.troupe.actors.directory.Role;
import io.troupe.node.keys.JoinToken;
import io.troupe.sharding.NodeAddresses;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The startup parameters of a node.
 *
 * @param seeds {@code host} or {@code host:port} of nodes of the cluster; empty to bootstrap a
 *     cluster
 * @param config the complete, validated configuration
 * @param token the token with which the node fetches a key, if it needs one
 */
public record NodeOptions(
    Set<Role> roles, Path data, List<String> seeds, Config config, Optional<JoinToken> token) {
  public NodeOptions {
    roles = Set.copyOf(roles);
    seeds = seeds.stream().map(NodeAddresses::hostPort).toList();
    if (roles.isEmpty()) {
      throw new IllegalArgumentException("a node needs at least one role");
    }
  }

  /** Returns the data directory of a user who names none. */
  public static Path defaultData() {
    String xdg = Optional.ofNullable(System.getenv("XDG_DATA_HOME")).orElse("");
    return xdg.isEmpty()
        ? Path.of(System.getProperty("user.home"), ".local", "share", "troupe")
        : Path.of(xdg, "troupe");
  }

  /** Returns the directory of the S3 keys. */
  public static Path s3Keys(Config config, Path data) {
    String configured = config.getString("troupe.s3.keys");
    return configured.isEmpty() ? data.resolve("s3-keys") : Path.of(configured);
  }
}
