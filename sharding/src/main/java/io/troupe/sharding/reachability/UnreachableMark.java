package io.troupe.sharding.reachability;

import java.util.List;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Reachability;
import org.apache.pekko.cluster.UniqueAddress;
import scala.jdk.javaapi.CollectionConverters;

/**
 * One member's statement in Pekko's gossip that it cannot reach another.
 *
 * @param isPermanent whether it lasts as long as both are members, as after a quarantine
 */
public record UnreachableMark(UniqueAddress observer, UniqueAddress subject, boolean isPermanent) {
  /**
   * Reads Pekko's internal table, as its split-brain resolver does. The public API omits observers.
   */
  public static List<UnreachableMark> allOf(Cluster cluster) {
    return CollectionConverters.asJava(cluster.readView().reachability().records()).stream()
        .filter(r -> !(r.status() instanceof Reachability.Reachable$))
        .map(
            r ->
                new UnreachableMark(
                    r.observer(), r.subject(), r.status() instanceof Reachability.Terminated$))
        .toList();
  }
}
