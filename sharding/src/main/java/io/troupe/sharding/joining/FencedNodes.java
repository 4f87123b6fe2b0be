package io.troupe.sharding.joining;

import io.troupe.actors.id.NodeId;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The nodes that {@code troupe recover} has permanently excluded from the cluster. They could form
 * a majority of a group's old membership, including the DIR's, so the list does not depend on the
 * DIR: each node stores it and exchanges it in its greetings. It only grows. Thread-safe.
 */
public final class FencedNodes implements Extension {
  private static final Logger LOG = LoggerFactory.getLogger(FencedNodes.class);
  private static final Id ID = new Id();

  private volatile Map<NodeId, String> addresses = Map.of();
  private ClusterIdentityStore memory = ClusterIdentityStore.NONE;
  private boolean isStored = true;

  FencedNodes() {}

  public static FencedNodes get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  /** Why a fenced node does not run, and what to do. */
  public static String refusal(NodeId self) {
    return "node "
        + self
        + " was declared lost by troupe recover, and the cluster has continued without it;"
        + " start this machine with an empty data directory";
  }

  public boolean contains(NodeId node) {
    return addresses.containsKey(node);
  }

  public Set<NodeId> nodes() {
    return addresses.keySet();
  }

  synchronized void load(ClusterIdentityStore from) {
    memory = from;
    addresses = Map.copyOf(from.fenced());
  }

  List<PeerProbeResult.Resident> all() {
    return addresses.entrySet().stream()
        .map(e -> new PeerProbeResult.Resident(e.getKey(), e.getValue()))
        .toList();
  }

  /** Adds another node's list, unless that node is fenced itself. May wait for the disk. */
  synchronized void merge(NodeId from, List<PeerProbeResult.Resident> peerFenced) {
    if (contains(from)) {
      return;
    }
    Map<NodeId, String> merged = new HashMap<>(addresses);
    for (PeerProbeResult.Resident fenced : peerFenced) {
      if (merged.putIfAbsent(fenced.node(), fenced.address()) == null) {
        LOG.warn("node={} address={} event=fenced", fenced.node(), fenced.address());
        isStored = false;
      }
    }
    if (!isStored) {
      try {
        memory.fence(merged);
        isStored = true;
      } catch (IOException e) {
        LOG.warn("event=fenced-not-written cause={}", e.getMessage()); // the next greeting retries
      }
      addresses = Map.copyOf(merged);
    }
  }

  private static final class Id extends ExtensionId<FencedNodes> {
    @Override
    public FencedNodes createExtension(ActorSystem<?> system) {
      return new FencedNodes();
    }
  }
}
