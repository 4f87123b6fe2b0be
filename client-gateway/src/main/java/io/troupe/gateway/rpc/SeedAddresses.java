package io.troupe.gateway.rpc;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.sharding.NodeAddresses;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.UUID;

/**
 * The addresses through which a remote client reaches the cluster: the configured seeds, with
 * discovered nodes as a fallback. Thread-safe; no I/O.
 */
public final class SeedAddresses {
  /** The sample is random, because nodes that are adjacent in the view may fail together. */
  private static final int MAX_DISCOVERED = 8;

  private final List<String> seeds;
  private volatile String last;
  private Optional<UUID> cluster = Optional.empty();

  /**
   * Parses the seeds.
   *
   * @param addresses {@code host:port} or {@code host}, with commas between several
   * @throws IllegalArgumentException if an address is malformed
   */
  public SeedAddresses(String addresses) {
    this.seeds =
        Arrays.stream(addresses.split(",", -1))
            .map(String::strip)
            .map(NodeAddresses::hostPort)
            .toList();
    this.last = seeds.getFirst();
  }

  /** Returns the seeds as text for messages. */
  public String describe() {
    return String.join(", ", seeds);
  }

  /** Returns the address that replied last, or initially the first seed. */
  public String last() {
    return last;
  }

  void markReachable(String address) {
    last = address;
  }

  /**
   * Whether a node is in the same cluster as the first one contacted. An address may have passed to
   * another cluster, which does not know this client's open files.
   *
   * @param found the node's cluster id; empty if it reports none
   */
  synchronized boolean isSameCluster(Optional<UUID> found) {
    cluster = cluster.or(() -> found);
    return found.isEmpty() || found.equals(cluster);
  }

  /** Returns the addresses to try, in order. */
  public List<String> candidates(ClusterView view) {
    SequencedSet<String> all = new LinkedHashSet<>();
    all.add(last);
    all.addAll(seeds);
    List<String> others = new ArrayList<>();
    view.services().stream()
        .filter(RegisteredNode::online)
        .map(s -> s.record().address())
        .filter(address -> !all.contains(address))
        .forEach(others::add);
    Collections.shuffle(others);
    all.addAll(others.subList(0, Math.min(MAX_DISCOVERED, others.size())));
    return new ArrayList<>(all);
  }
}
