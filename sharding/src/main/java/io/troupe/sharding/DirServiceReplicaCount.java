package io.troupe.sharding;

import com.typesafe.config.Config;
import java.util.Set;

/**
 * The configured initial number of DIR replicas. With more than one, the DIR has a replicated log
 * that other nodes can join.
 */
public final class DirServiceReplicaCount {
  /** Limited because a majority must acknowledge each change. */
  private static final int MAX = 7;

  private static final String KEY = "troupe.directory.replicas";

  /** Prefix of the cluster role of a replicated DIR's nodes. */
  private static final String ROLE = "dir.of.";

  private DirServiceReplicaCount() {}

  /** Reads the setting, and throws {@link IllegalArgumentException} unless it is 1, 3, 5 or 7. */
  public static int of(Config config) {
    int replicas = config.getInt(KEY);
    if (replicas < 1 || replicas > MAX || replicas % 2 == 0) {
      throw new IllegalArgumentException(KEY + " must be 1, 3, 5 or 7, not " + replicas);
    }
    return replicas;
  }

  /** The cluster role that advertises the setting to other nodes. */
  public static String role(int replicas) {
    return ROLE + replicas;
  }

  /** Reads a DIR node's setting from its cluster roles. */
  public static int ofRoles(Set<String> roles) {
    return roles.stream()
        .filter(r -> r.startsWith(ROLE))
        .findFirst()
        .map(r -> Integer.parseInt(r.substring(ROLE.length())))
        .orElse(1);
  }
}
