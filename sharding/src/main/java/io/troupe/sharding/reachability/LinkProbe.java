package io.troupe.sharding.reachability;

import io.troupe.actors.schema.KryoSerializable;
import java.util.List;

/**
 * Tests the link to a member, and asks it about other members. A process is named by its unique id
 * in Pekko's member list.
 *
 * @param sentNanos on the sender's clock
 * @param suspects the processes that do not answer the sender
 */
public record LinkProbe(long from, long sentNanos, List<Long> suspects)
    implements KryoSerializable {
  public LinkProbe {
    suspects = List.copyOf(suspects);
  }

  /**
   * The answer to a probe.
   *
   * @param sentNanos copied from the probe
   */
  public record Reply(long from, long sentNanos, List<Contact> contacts)
      implements KryoSerializable {
    public Reply {
      contacts = List.copyOf(contacts);
    }
  }

  /** How long ago a suspect was last known to be running. */
  public record Contact(long process, long ageNanos) implements KryoSerializable {}
}
