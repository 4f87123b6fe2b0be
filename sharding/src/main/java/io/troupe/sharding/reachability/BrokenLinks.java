package io.troupe.sharding.reachability;

import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.id.NodeId;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The broken links between online nodes, as either end has reported them to the DIR. */
public final class BrokenLinks {
  private final Map<NodeId, Set<NodeId>> peers = new HashMap<>();

  public BrokenLinks(List<RegisteredNode> nodes) {
    List<NodeRegistration> online =
        nodes.stream().filter(RegisteredNode::online).map(RegisteredNode::record).toList();
    Set<NodeId> ids = online.stream().map(NodeRegistration::node).collect(Collectors.toSet());
    for (NodeRegistration node : online) {
      for (NodeId peer : node.unreachablePeers()) {
        if (ids.contains(peer)) {
          peers.computeIfAbsent(node.node(), _ -> new HashSet<>()).add(peer);
          peers.computeIfAbsent(peer, _ -> new HashSet<>()).add(node.node());
        }
      }
    }
  }

  /** The nodes at the other ends of a node's broken links. */
  public Set<NodeId> peersOf(NodeId node) {
    return Collections.unmodifiableSet(peers.getOrDefault(node, Set.of()));
  }

  /**
   * Whether the node is a likely cause: it has at least as many broken links as one of these peers.
   */
  public boolean isSuspect(NodeId node) {
    return peersOf(node).stream().anyMatch(peer -> peersOf(peer).size() <= peersOf(node).size());
  }
}
