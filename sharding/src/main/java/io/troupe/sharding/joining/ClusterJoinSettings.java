package io.troupe.sharding.joining;

import com.typesafe.config.Config;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import java.util.List;
import java.util.Set;

/**
 * The settings with which a process joins a cluster.
 *
 * @param host the address at which other nodes reach it
 * @param port 0 for any free port
 * @param seeds {@code host:port} of nodes to join through; empty to bootstrap a cluster
 * @param rejoin {@code host:port} of the members when this node last ran; their cluster is joined
 *     if one answers
 * @param memory the persisted identity of that cluster
 */
public record ClusterJoinSettings(
    String host,
    int port,
    NodeId node,
    Set<Role> roles,
    List<String> seeds,
    List<String> rejoin,
    ClusterIdentityStore memory,
    Config config) {
  public ClusterJoinSettings {
    roles = Set.copyOf(roles);
    seeds = List.copyOf(seeds);
    rejoin = List.copyOf(rejoin);
  }
}
