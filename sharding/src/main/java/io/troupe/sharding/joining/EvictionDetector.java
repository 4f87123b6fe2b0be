package io.troupe.sharding.joining;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.TlsContext;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.PekkoMemberInspector;
import io.troupe.sharding.link.EvictionQuery;
import io.troupe.sharding.link.NodeConnectionListener;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out that this node was evicted while it was cut off, however long ago that was.
 *
 * <p>While the node is not in contact with a majority of the DIR, it sends an {@link EvictionQuery}
 * to a random peer every second. A peer that has this contact, and does not count the node as a
 * member, belongs to the part of the cluster that has continued. The node then stops, so that it
 * can join that part. This also ends a second membership that restarted nodes have formed on the
 * wrong side of a partition. A wrong verdict costs a restart and nothing else.
 */
final class EvictionDetector {
  private static final Logger LOG = LoggerFactory.getLogger(EvictionDetector.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /**
   * Queries continue for so many intervals after contact returns, since peers also answer the
   * heartbeats of a node that they have forgotten.
   */
  private static final int LINGER_INTERVALS = 30;

  /** A query to an unreachable or hung peer takes many intervals. */
  private static final int MAX_QUERIES = 8;

  private final Cluster cluster;
  private final ClusterViewCache dirViewCache;
  private final TlsContext tlsContext;
  private final Supplier<Optional<UUID>> clusterId;
  private final long graceIntervals;
  private final Semaphore queries = new Semaphore(MAX_QUERIES);

  private final Set<String> knownAddresses;

  // Used only by the scheduled task.

  private long cutOffIntervals;
  private int queriesLeft;

  private EvictionDetector(
      ActorSystem<?> system,
      Collection<String> knownAddresses,
      Supplier<Optional<UUID>> clusterId) {
    this.cluster = Cluster.get(system.classicSystem());
    this.dirViewCache = ClusterViewCache.get(system);
    this.tlsContext = TlsContext.of(system);
    this.knownAddresses = Set.copyOf(knownAddresses);
    this.clusterId = clusterId;
    this.graceIntervals =
        system.settings().config().getDuration("troupe.node.down-after").dividedBy(INTERVAL);
  }

  /**
   * Starts to ask and to answer queries, until the system terminates.
   *
   * @param knownAddresses are asked besides the members
   */
  static void start(
      ActorSystem<?> system,
      NodeConnectionListener port,
      Collection<String> knownAddresses,
      Supplier<Optional<UUID>> clusterId) {
    var detector = new EvictionDetector(system, knownAddresses, clusterId);
    port.answerEvictionQueries(detector::isEvicted);
    system
        .scheduler()
        .scheduleWithFixedDelay(INTERVAL, INTERVAL, detector::tick, system.executionContext());
  }

  /**
   * Whether this node is not up yet, or lacks a majority of DIR members that every node reaches.
   */
  static boolean isCutOff(Cluster cluster, ClusterViewCache dirViewCache) {
    List<NodeId> dirMembers = dirViewCache.dirMembers();
    Set<Member> unreachable = cluster.state().getUnreachable();
    long reachable =
        members(cluster)
            .filter(
                m -> PekkoMemberInspector.isDirMember(m, dirMembers) && !unreachable.contains(m))
            .count();
    return !cluster.selfMember().status().equals(MemberStatus.up())
        || 2 * reachable <= PekkoMemberInspector.dirMemberCount(cluster, dirMembers);
  }

  private static Stream<Member> members(Cluster cluster) {
    return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
        .filter(m -> !m.status().equals(MemberStatus.down()));
  }

  private boolean isEvicted(long process) {
    return !isCutOff(cluster, dirViewCache)
        && members(cluster).noneMatch(m -> m.uniqueAddress().longUid() == process);
  }

  private void tick() {
    boolean isMember =
        members(cluster).anyMatch(m -> m.uniqueAddress().equals(cluster.selfUniqueAddress()));
    cutOffIntervals = isMember && isCutOff(cluster, dirViewCache) ? cutOffIntervals + 1 : 0;
    queriesLeft =
        cutOffIntervals > graceIntervals ? LINGER_INTERVALS : Math.max(0, queriesLeft - 1);
    if (isMember && queriesLeft > 0) {
      clusterId.get().ifPresent(this::askRandomPeer);
    }
  }

  private void askRandomPeer(UUID id) {
    String self = NodeAddresses.hostPort(cluster.selfAddress());
    List<String> peers =
        Stream.concat(
                knownAddresses.stream(),
                // A member that is down may have restarted, and joined the other side.
                StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                    .map(m -> NodeAddresses.hostPort(m.address())))
            .filter(address -> !address.equals(self))
            .distinct()
            .toList();
    if (!peers.isEmpty() && queries.tryAcquire()) {
      String peer = peers.get(ThreadLocalRandom.current().nextInt(peers.size()));
      Thread.startVirtualThread(
          () -> ask(peer, new EvictionQuery(id, cluster.selfUniqueAddress().longUid())));
    }
  }

  private void ask(String peer, EvictionQuery query) {
    try {
      if (query.ask(NodeAddresses.socket(peer), tlsContext) && !cluster.isTerminated()) {
        LOG.error("event=taken-out by={}; this node was evicted and is stopping", peer);
        cluster.down(cluster.selfAddress());
      }
    } catch (IOException e) {
      LOG.debug("node={} event=no-link reason=\"{}\"", peer, e.getMessage());
    } finally {
      queries.release();
    }
  }
}
