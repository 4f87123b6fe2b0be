package io.troupe.sharding.directory;

import com.typesafe.config.Config;
import io.troupe.actors.errors.Done;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.NodeId;
import io.troupe.lsm.Store;
import io.troupe.lsm.group.GroupMemberStorageLifecycle;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.ReplicationGroupIdFactory;
import io.troupe.sharding.group.DamagedGroupMemberTracker;
import io.troupe.sharding.group.DirServiceStorageKeys;
import io.troupe.sharding.group.ReplicationGroup;
import io.troupe.sharding.group.ReplicationGroupHandle;
import io.troupe.sharding.group.ReplicationGroupHost;
import io.troupe.sharding.group.ReplicationGroupSpec;
import io.troupe.sharding.group.ReplicationGroupSpec.StartMode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;

/** This node's participation in the DIR's group. Thread-safe. */
public final class DirServiceReplicationGroup {
  private static final LeasedResourceId CELL = new LeasedResourceId("directory");

  private final ActorSystem<?> system;
  private final int replicas;
  private volatile ReplicationGroup group;

  /**
   * Routes the DIR entity's writes to the group. Must run before the entity first starts on this
   * node.
   */
  public DirServiceReplicationGroup(ActorSystem<?> system, int replicas) {
    this.system = system;
    this.replicas = replicas;
    this.group = replicas > 1 ? ReplicationGroup.ABSENT : ReplicationGroup.SOLE;
    LsmStores.get(system)
        .addRoute(
            id ->
                id.equals(DirServiceEntity.PERSISTENCE_ID)
                    ? group.commitRoute()
                    : Optional.empty());
  }

  /** The group as this node sees it now. */
  public ReplicationGroup current() {
    return group;
  }

  /**
   * Participates while this node is a member of the DIR; at bootstrap, once all members are
   * present. May block on the disk.
   *
   * @param onServing runs each time this node starts to serve
   * @return completes once this node participates or knows that the DIR is on other nodes; fails
   *     with an {@link IllegalStateException} if it cannot be a member
   */
  public CompletionStage<Done> participate(
      NodeId self, ReplicationGroupHost replicationGroupHost, Runnable onServing) {
    if (group.isSole()) {
      throw new IllegalStateException(
          "cannot join the DIR's replicated log: the DIR is configured with one replica");
    }
    Config config = system.settings().config().getConfig("troupe.directory");
    Store store = LsmStores.get(system).store();
    DirServiceMemberListStore members = new DirServiceMemberListStore(store);
    if (members.known().isEmpty() && !LocalClusterCatalogReader.isEmpty(system)) {
      members.assume(new DirServiceMemberList(List.of(self), false));
    }
    ClusterViewCache dirViewCache = ClusterViewCache.get(system);
    members.known().ifPresent(m -> dirViewCache.assumeDirMembers(m.nodes()));
    boolean exists =
        GroupMemberStorageLifecycle.exists(
            ReplicationGroupBackingStore.of(store), ReplicationGroupIdFactory.DIR);
    DamagedGroupMemberTracker damagedMemberTracker = DamagedGroupMemberTracker.get(system);
    LocalMember localMember =
        new LocalMember(
            replicationGroupHost,
            damagedMemberTracker,
            onServing,
            config.getDuration("lease-duration"));
    CompletableFuture<Done> done = new CompletableFuture<>();
    system.systemActorOf(
        DirServiceBootstrapActor.create(
            self,
            replicas,
            config.getBoolean("create"),
            members,
            nodes -> {
              CompletableFuture<Done> begun = new CompletableFuture<>();
              // A member that may have lost its promises waits until the others serve.
              boolean waits =
                  nodes.size() > 1 && damagedMemberTracker.contains(ReplicationGroupIdFactory.DIR);
              Optional<StartMode> first =
                  waits
                      ? Optional.empty()
                      : startMode(exists, damagedMemberTracker.hasLosses(), self, nodes);
              system.systemActorOf(
                  DirServiceMembershipActor.create(
                      self, dirViewCache, members, localMember, first, nodes, begun),
                  DirServiceMembershipActor.NAME,
                  Props.empty());
              return begun;
            },
            done),
        DirServiceBootstrapActor.NAME,
        Props.empty());
    return done;
  }

  /**
   * Decides how this node starts its member, if at all. Local group state overrides the member
   * list, because the quorum may need it. Joining also finishes an interrupted removal.
   *
   * @param mayHaveLostState whether the node may have lost an earlier member's state, and so needs
   *     a new identity
   */
  static Optional<StartMode> startMode(
      boolean exists, boolean mayHaveLostState, NodeId self, List<NodeId> nodes) {
    if (exists) {
      return Optional.of(StartMode.JOINING);
    }
    if (!nodes.contains(self)) {
      return Optional.empty();
    }
    if (nodes.size() == 1) {
      return Optional.of(StartMode.ADOPTING);
    }
    return Optional.of(mayHaveLostState ? StartMode.JOINING : StartMode.EMPTY);
  }

  private final class LocalMember implements DirServiceMembershipActor.MemberControl {
    private final ReplicationGroupHost replicationGroupHost;
    private final DamagedGroupMemberTracker damagedMemberTracker;
    private final Runnable onServing;
    private final Duration lease;

    LocalMember(
        ReplicationGroupHost replicationGroupHost,
        DamagedGroupMemberTracker damagedMemberTracker,
        Runnable onServing,
        Duration lease) {
      this.replicationGroupHost = replicationGroupHost;
      this.damagedMemberTracker = damagedMemberTracker;
      this.onServing = onServing;
      this.lease = lease;
    }

    @Override
    public CompletionStage<ReplicationGroupHandle> join(StartMode startMode, List<NodeId> known) {
      boolean mustRejoin =
          known.size() > 1 && damagedMemberTracker.contains(ReplicationGroupIdFactory.DIR);
      return (mustRejoin ? leave(Integer.MAX_VALUE) : CompletableFuture.completedStage(true))
          .thenCompose(ready -> begin(startMode, known))
          .whenComplete(
              (joined, failure) -> {
                if (failure == null) {
                  damagedMemberTracker.clear(ReplicationGroupIdFactory.DIR);
                }
              });
    }

    private CompletionStage<ReplicationGroupHandle> begin(StartMode startMode, List<NodeId> known) {
      return replicationGroupHost
          .join(
              new ReplicationGroupSpec(
                  ReplicationGroupIdFactory.DIR,
                  CELL.name(),
                  CELL,
                  startMode,
                  known,
                  DirServiceStorageKeys.RANGES,
                  lease),
              onServing)
          .thenApply(
              joined -> {
                group = joined;
                return joined;
              });
    }

    @Override
    public void markReconciled() {
      damagedMemberTracker.markAllJoined(DamagedGroupMemberTracker.Kind.DIRECTORY);
    }

    @Override
    public CompletionStage<Boolean> leave(int view) {
      return replicationGroupHost
          .leave(ReplicationGroupIdFactory.DIR, DirServiceStorageKeys.RANGES, view)
          .thenApply(
              left -> {
                group = left ? ReplicationGroup.ABSENT : group;
                return left;
              });
    }
  }
}
