package io.troupe.node.login;

import java.util.List;

/**
 * A user's numeric ids in the cluster, all unsigned.
 *
 * @param gid the primary group, which new files get
 * @param groups the supplementary groups, in any order
 */
public record UserIds(int uid, int gid, List<Integer> groups) {
  public UserIds {
    groups = List.copyOf(groups);
  }
}
