package io.troupe.lease.flease;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.LeaseMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/** Queues outgoing lease messages per destination node. */
final class LeaseMessageOutbox {
  private final LeaseResourceLimits limits;
  private final Map<NodeId, List<LeaseMessage>> queues = new HashMap<>();
  private long dropped;

  LeaseMessageOutbox(LeaseResourceLimits limits) {
    this.limits = limits;
  }

  void add(NodeId to, LeaseMessage message) {
    List<LeaseMessage> queue = queues.computeIfAbsent(to, n -> new ArrayList<>());
    if (queue.size() < limits.queued()) {
      queue.add(message);
    } else {
      dropped++;
    }
  }

  boolean isEmpty() {
    return queues.isEmpty();
  }

  long dropped() {
    return dropped;
  }

  void flush(BiConsumer<NodeId, List<LeaseMessage>> sender) {
    Iterator<Map.Entry<NodeId, List<LeaseMessage>>> i = queues.entrySet().iterator();
    while (i.hasNext()) {
      Map.Entry<NodeId, List<LeaseMessage>> e = i.next();
      // Remove the queue, so that peers without further traffic use no memory.
      i.remove();
      List<LeaseMessage> all = e.getValue();
      for (int begin = 0; begin < all.size(); begin += limits.batch()) {
        sender.accept(e.getKey(), all.subList(begin, Math.min(all.size(), begin + limits.batch())));
      }
    }
  }
}
