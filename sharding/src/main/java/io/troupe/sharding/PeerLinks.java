package io.troupe.sharding;

import io.troupe.actors.id.NodeId;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.apache.pekko.cluster.Member;

/** The latest results of this node's link probes. Thread-safe, with lock-free reads. */
public final class PeerLinks implements Extension {
  private static final Id ID = new Id();

  /** Bounds a node's registration. */
  private static final int MAX_REPORTED = 16;

  /** What this node knows about a peer. */
  public enum State {
    /** No recent probe has succeeded, and none has timed out. */
    UNKNOWN,
    /** The peer has just answered this node or a helper. */
    ALIVE,
    /** The peer answers a helper, but not this node. */
    BROKEN,
    /** The peer answers neither this node nor a helper. */
    LOST
  }

  private volatile Map<Member, State> states = Map.of();

  private PeerLinks() {}

  public static PeerLinks get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  public void publish(Map<Member, State> current) {
    states = Map.copyOf(current);
  }

  State stateOf(Member peer) {
    return states.getOrDefault(peer, State.UNKNOWN);
  }

  /** The running nodes that this node cannot reach, in a stable order. */
  public List<NodeId> broken() {
    return states.entrySet().stream()
        .filter(e -> e.getValue() == State.BROKEN)
        .flatMap(e -> PekkoMemberInspector.nodeOf(e.getKey()).stream())
        .sorted(Comparator.comparing(NodeId::uuid))
        .limit(MAX_REPORTED)
        .toList();
  }

  private static final class Id extends ExtensionId<PeerLinks> {
    @Override
    public PeerLinks createExtension(ActorSystem<?> system) {
      return new PeerLinks();
    }
  }
}
