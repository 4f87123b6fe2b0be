package io.troupe.gateway.rpc;

import io.troupe.actors.id.NodeId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A client's single cache of the master of each partition and replica set. It is only a hint,
 * because other members refuse requests. Thread-safe.
 */
final class ClientMasterLocationCache {
  /** Entries of removed volumes are never used again, so a full cache starts over. */
  private static final int MAX_GROUPS = 100_000;

  private final Map<Object, NodeId> masters = new ConcurrentHashMap<>();

  /** The member to ask first; {@code members} is not empty. */
  NodeId of(Object group, List<NodeId> members) {
    NodeId master = members.size() == 1 ? null : masters.get(group);
    return master != null && members.contains(master) ? master : members.getFirst();
  }

  /** Returns all members, beginning with the presumed master. */
  List<NodeId> inOrder(Object group, List<NodeId> members) {
    List<NodeId> all = new ArrayList<>(members);
    Collections.rotate(all, -members.indexOf(of(group, members)));
    return all;
  }

  void set(Object group, NodeId master) {
    if (!master.equals(masters.get(group))) {
      if (masters.size() >= MAX_GROUPS) {
        masters.clear();
      }
      masters.put(group, master);
    }
  }

  /** Presumes that the member after {@code node} is the master. */
  void skip(Object group, List<NodeId> members, NodeId node) {
    set(group, members.get((members.indexOf(node) + 1) % members.size()));
  }
}
