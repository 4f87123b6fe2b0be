package io.troupe.sharding;

import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.sharding.ShardCoordinator.AbstractShardAllocationStrategy;
import org.apache.pekko.dispatch.Futures;
import scala.collection.immutable.IndexedSeq;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Allocates each shard only to the member that owns it. While the owner is absent, the requesting
 * region retries periodically; its buffer is bounded, and callers have their own timeouts.
 */
final class PinnedShardAllocation extends AbstractShardAllocationStrategy {
  private final Cluster cluster;

  PinnedShardAllocation(Cluster cluster) {
    this.cluster = cluster;
  }

  @Override
  public Future<ActorRef> allocateShard(
      ActorRef requester, String shard, Map<ActorRef, IndexedSeq<String>> current) {
    // The coordinator treats an unknown region as just terminated, and silently allocates nothing.
    // A failure would be logged with a stack trace at each attempt.
    return Futures.successful(
        regionOf(shard, current.keySet()).orElse(cluster.system().deadLetters()));
  }

  @Override
  public Future<Set<String>> rebalance(
      Map<ActorRef, IndexedSeq<String>> current, Set<String> inProgress) {
    Set<String> misplaced = new HashSet<>();
    current.forEach(
        (region, shards) -> {
          for (String shard : CollectionConverters.asJava(shards)) {
            Optional<ActorRef> right = regionOf(shard, current.keySet());
            if (right.isPresent() && !right.get().equals(region) && !inProgress.contains(shard)) {
              misplaced.add(shard);
            }
          }
        });
    return Futures.successful(misplaced);
  }

  private Optional<ActorRef> regionOf(String shard, Set<ActorRef> regions) {
    Predicate<Set<String>> owner = ShardOwnerResolver.ownerOf(shard);
    for (Member m : cluster.state().getMembers()) {
      if (m.status().equals(MemberStatus.up()) && owner.test(m.getRoles())) {
        for (ActorRef region : regions) {
          if (addressOf(region).equals(m.address())) {
            return Optional.of(region);
          }
        }
      }
    }
    return Optional.empty();
  }

  /** The path of a region on this node carries no host. */
  private Address addressOf(ActorRef region) {
    Address a = region.path().address();
    return a.host().isEmpty() ? cluster.selfAddress() : a;
  }
}
