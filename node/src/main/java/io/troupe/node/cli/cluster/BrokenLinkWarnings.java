package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.sharding.reachability.BrokenLinks;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Lists each broken link once, under the node that has more of them. */
final class BrokenLinkWarnings {
  private static final int MAX_NAMED = 5;

  private BrokenLinkWarnings() {}

  static List<String> of(ClusterView view) {
    BrokenLinks links = new BrokenLinks(view.services());
    List<NodeRegistration> remaining =
        new ArrayList<>(
            view.services().stream()
                .map(RegisteredNode::record)
                .filter(r -> !links.peersOf(r.node()).isEmpty())
                .toList());
    remaining.sort(Comparator.comparingInt(r -> -links.peersOf(r.node()).size()));
    List<String> lines = new ArrayList<>();
    while (!remaining.isEmpty()) {
      NodeRegistration node = remaining.removeFirst();
      List<String> peers =
          remaining.stream()
              .filter(r -> links.peersOf(node.node()).contains(r.node()))
              .map(NodeRegistration::address)
              .toList();
      if (!peers.isEmpty()) {
        lines.add(
            "broken link: node %s cannot reach %s%s; check the network and firewalls between them"
                .formatted(
                    node.address(),
                    String.join(", ", peers.subList(0, Math.min(MAX_NAMED, peers.size()))),
                    peers.size() > MAX_NAMED
                        ? " and " + (peers.size() - MAX_NAMED) + " more"
                        : ""));
      }
    }
    return lines;
  }
}
