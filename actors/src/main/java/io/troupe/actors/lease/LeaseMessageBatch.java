package io.troupe.actors.lease;

import io.troupe.actors.id.NodeId;
import java.util.List;

/** A batch of lease messages from one node to another, for all cells that they share. */
public record LeaseMessageBatch(NodeId from, List<LeaseMessage> messages)
    implements LeaseNodeCommand {
  public LeaseMessageBatch {
    messages = List.copyOf(messages);
  }
}
