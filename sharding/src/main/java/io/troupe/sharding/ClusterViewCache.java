package io.troupe.sharding;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterUpdate;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NetworkDistance;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.SiteDistances;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.id.NodeId;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.jspecify.annotations.Nullable;

/** The newest view of the DIR that this process has seen. Thread-safe, with lock-free reads. */
public final class ClusterViewCache implements Extension {
  private static final Id ID = new Id();

  private final LatestClusterViewHolder view = new LatestClusterViewHolder();
  private volatile List<NodeId> lastKnownDirMembers = List.of();
  private volatile @Nullable NodeId self;
  private volatile boolean hasOlderClients;

  /** The last result of {@link #topology}, which every replication group needs at each tick. */
  private volatile SiteTopology topology = SiteTopology.NONE;

  private volatile Supplier<CompletionStage<ClusterUpdate>> refresher =
      () ->
          CompletableFuture.failedFuture(
              new IllegalStateException("this process has not joined a cluster yet"));

  private ClusterViewCache() {}

  public static ClusterViewCache get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  public ClusterView view() {
    return view.get();
  }

  /**
   * The labels and plug-ins of the nodes, and the policies of every volume and set that an earlier
   * call of {@link #view} has returned.
   */
  public ClusterPolicies policies() {
    return view.policies();
  }

  /** The round trips between sites that the DIR published last. */
  public SiteDistances distances() {
    return view.distances();
  }

  /** This node's site, the sites of all nodes, and the round trips between them. */
  @SuppressWarnings("ReferenceEquality") // comparing the contents would scan all nodes
  public SiteTopology topology() {
    NodeId node = self;
    ClusterPolicies policies = policies();
    SiteDistances distances = distances();
    if (node == null) {
      return new SiteTopology("", policies, distances);
    }
    SiteTopology known = topology;
    if (known.policies() != policies || known.distances() != distances) {
      known = new SiteTopology(policies.siteOf(node), policies, distances);
      topology = known;
    }
    return known;
  }

  /** How far the farthest of these nodes is from this one. */
  public NetworkDistance distanceTo(Collection<NodeId> nodes) {
    return NetworkDistance.toFarthest(topology(), nodes);
  }

  /** The distance between the two sites that are farthest apart. */
  public NetworkDistance longestDistance() {
    return new NetworkDistance(distances().longest());
  }

  /** The node that this process is. Throws {@link IllegalStateException} before it has joined. */
  public NodeId self() {
    NodeId node = self;
    if (node == null) {
      throw new IllegalStateException("this process is not a cluster node");
    }
    return node;
  }

  /**
   * The known voting members of the DIR; empty if they are unknown. An unreplicated DIR is listed
   * only on its own node.
   */
  public List<NodeId> dirMembers() {
    return view().keepers().map(PartitionRecord::members).orElse(lastKnownDirMembers);
  }

  /** Sets the DIR members from this node's last run, which apply until a view arrives. */
  public void assumeDirMembers(List<NodeId> nodes) {
    lastKnownDirMembers = List.copyOf(nodes);
  }

  /** True unless the DIR says that the node is offline or does not know it. */
  public boolean isOnline(NodeId node) {
    return view().isOnline(node);
  }

  /** Whether the node has been declared permanently lost. */
  public boolean isDecommissioned(NodeId node) {
    return view().service(node).filter(s -> s.record().isGivenUp()).isPresent();
  }

  /**
   * Fetches a view no older than this call, or fails with {@link
   * io.troupe.actors.errors.FsException} EIO if the DIR does not answer in time.
   */
  public CompletionStage<ClusterView> refresh() {
    return refresher
        .get()
        .thenApply(
            answer -> {
              apply(answer);
              return view();
            });
  }

  /** Adopts a view unless a newer one is known. */
  public void publish(ClusterView received) {
    view.update(received);
  }

  /** Adopts a view and its policies unless a newer view is known. */
  public void publish(ClusterView received, ClusterPolicies policies) {
    view.update(received, policies);
  }

  void apply(ClusterUpdate delta) {
    hasOlderClients = delta.hasOlderClients();
    view.update(delta);
  }

  /** Whether a client before release 0.4 was connected at the last heartbeat. */
  public boolean hasOlderClients() {
    return hasOlderClients;
  }

  /** Sets this node's id. Must be called before any component needs it. */
  void setSelf(NodeId node) {
    self = node;
  }

  void setRefresher(Supplier<CompletionStage<ClusterUpdate>> ask) {
    refresher = ask;
  }

  private static final class Id extends ExtensionId<ClusterViewCache> {
    @Override
    public ClusterViewCache createExtension(ActorSystem<?> system) {
      return new ClusterViewCache();
    }
  }
}
