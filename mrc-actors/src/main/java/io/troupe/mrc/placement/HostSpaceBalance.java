package io.troupe.mrc.placement;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.id.NodeId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Steers files to hosts whose free space would otherwise be left over. A host holds one copy of a
 * file. If it has as many free bytes as still fit into the cluster, it therefore needs a copy of
 * every new file, and each file that omits it wastes space. Pure.
 */
final class HostSpaceBalance {
  /** A host that may miss this share of the new files needs no preference. */
  private static final double AMPLE_SLACK = 0.2;

  /** Well above the factors for full sets and for maintenance, which take precedence. */
  private static final double MIN_FACTOR = 1e-3;

  private record PreferredHost(Set<NodeId> osds, double omissionFactor) {}

  private final List<PreferredHost> preferred = new ArrayList<>();

  /** Considers the online disks of these sets, which have the same redundancy. */
  HostSpaceBalance(ClusterView view, List<ReplicaSet> sets) {
    Collection<List<NodeRegistration>> hosts =
        sets.stream()
            .flatMap(set -> set.replicas().stream())
            .distinct()
            .flatMap(osd -> view.service(osd).stream())
            .filter(RegisteredNode::online)
            .map(RegisteredNode::record)
            .collect(Collectors.groupingBy(NodeRegistration::host))
            .values();
    long fits = sets.isEmpty() ? 0 : fittingBytes(hosts, sets.getFirst().replicas().size());
    if (fits == 0) {
      return;
    }
    for (List<NodeRegistration> disks : hosts) {
      double slack = 1 - (double) freeBytes(disks) / fits;
      if (slack < AMPLE_SLACK) {
        preferred.add(
            new PreferredHost(
                disks.stream().map(NodeRegistration::node).collect(Collectors.toSet()),
                Math.max(MIN_FACTOR, Math.pow(slack / AMPLE_SLACK, 3))));
      }
    }
  }

  /** Returns the factor for a set's weight: positive, and at most 1. */
  double factor(ReplicaSet set) {
    double factor = 1;
    for (PreferredHost host : preferred) {
      if (Collections.disjoint(host.osds(), set.replicas())) {
        factor = Math.min(factor, host.omissionFactor());
      }
    }
    return factor;
  }

  private static long freeBytes(List<NodeRegistration> disks) {
    return disks.stream().mapToLong(NodeRegistration::freeBytes).sum();
  }

  /** However many of the largest hosts take a copy of everything, the rest must hold the others. */
  private static long fittingBytes(Collection<List<NodeRegistration>> hosts, int copies) {
    long[] ascending = hosts.stream().mapToLong(HostSpaceBalance::freeBytes).sorted().toArray();
    if (ascending.length < copies) {
      return 0;
    }
    long rest = Arrays.stream(ascending).sum();
    long fits = rest;
    for (int largest = 0; largest < copies; largest++) {
      fits = Math.min(fits, rest / (copies - largest));
      rest -= ascending[ascending.length - 1 - largest];
    }
    return fits;
  }
}
