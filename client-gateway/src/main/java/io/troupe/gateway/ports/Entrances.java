package io.troupe.gateway.ports;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.sharding.ClusterNode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.UUID;

/**
 * The nodes by which a client from outside reaches the cluster: those that it was told, and where
 * none of them answers others that it has heard of. Thread-safe; no I/O.
 */
public final class Entrances {
  /** Others, and different ones each time: those that stand together may be away together. */
  private static final int MOST_OTHERS = 8;

  private final List<String> told;
  private volatile String last;
  private Optional<UUID> cluster = Optional.empty();

  /**
   * Makes them.
   *
   * @param addresses {@code host:port} or {@code host}, with commas between several
   * @throws IllegalArgumentException for what is no address
   */
  public Entrances(String addresses) {
    this.told =
        Arrays.stream(addresses.split(",", -1))
            .map(String::strip)
            .map(ClusterNode::hostPort)
            .toList();
    this.last = told.getFirst();
  }

  /** For people. */
  public String told() {
    return String.join(", ", told);
  }

  /** The one that has answered last; the first where none has. */
  public String last() {
    return last;
  }

  void answered(String address) {
    last = address;
  }

  /**
   * Whether a node is of the cluster that this client uses, which is that of the first one. Another
   * one may have come to an address since, and knows nothing of what is open here.
   *
   * @param found its cluster; empty where it does not tell
   */
  synchronized boolean isOfCluster(Optional<UUID> found) {
    cluster = cluster.or(() -> found);
    return found.isEmpty() || found.equals(cluster);
  }

  /** Who is to be asked, and the next ones where that is in vain. */
  public List<String> inTurn(DirectoryView view) {
    SequencedSet<String> all = new LinkedHashSet<>();
    all.add(last);
    all.addAll(told);
    List<String> others = new ArrayList<>();
    view.services().stream()
        .filter(ServiceStatus::online)
        .map(s -> s.record().address())
        .filter(address -> !all.contains(address))
        .forEach(others::add);
    Collections.shuffle(others);
    all.addAll(others.subList(0, Math.min(MOST_OTHERS, others.size())));
    return new ArrayList<>(all);
  }
}
