package io.troupe.lease.flease;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.LeaseMessage;
import java.util.List;

/** The outputs of the lease state machine, which calls them synchronously. */
interface LeaseStateMachineOutputs {
  void send(NodeId to, LeaseMessage message);

  void emit(LeaseEvent event);

  /**
   * Returns a random number in [0, bound), used as jitter so that competitors do not keep
   * colliding.
   */
  long random(long bound);

  /**
   * Returns the microseconds to allow for an exchange with these nodes, beyond the message timeout.
   */
  long allowance(List<NodeId> nodes);
}
