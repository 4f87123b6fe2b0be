package io.troupe.node.runtime;

import static io.troupe.sharding.group.DamagedGroupMemberTracker.TRUST_REPAIRED_KEY;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.lsm.Index;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.GroupMemberStorageLifecycle;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import io.troupe.lsm.group.ReplicationGroupId;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.mrc.PartitionKeyRanges;
import io.troupe.mrc.namespace.MetadataTableId;
import io.troupe.mrc.namespace.RecoveryInodeNumberSkip;
import io.troupe.osd.replicaset.ReplicaSetKeyRanges;
import io.troupe.sharding.ReplicationGroupIdFactory;
import io.troupe.sharding.directory.LocalClusterCatalogReader;
import io.troupe.sharding.directory.ReplicationGroupCatalogEntry;
import io.troupe.sharding.group.DamagedGroupMemberTracker;
import io.troupe.sharding.group.DirServiceStorageKeys;
import io.troupe.sharding.group.ForcedRecoveryVerdict;
import io.troupe.sharding.group.OfflineGroupMemberStorage;
import io.troupe.sharding.joining.FencedNodes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Recovers groups that have lost their majority, in the data directory of a stopped surviving node.
 */
public final class QuorumLossRecovery implements AutoCloseable {
  private static final long CLOSE_SECONDS = 60;

  private final DataDirectory data;
  private final ClusterPeerStore clusterPeerStore;

  /** Only reads the catalog and owns the store; it opens no port. */
  private final ActorSystem<Void> system;

  private QuorumLossRecovery(DataDirectory data, Config config) throws IOException {
    this.data = data;
    this.clusterPeerStore = new ClusterPeerStore(data.root());
    if (clusterPeerStore.fenced().containsKey(data.node())) {
      throw new IOException(FencedNodes.refusal(data.node()));
    }
    this.system =
        ActorSystem.create(
            Behaviors.empty(),
            "recover",
            ConfigFactory.parseMap(Map.of("pekko.actor.provider", "local"))
                .withFallback(NodeStarter.withStore(config, data, "127.0.0.1")));
  }

  /**
   * Locks the directory.
   *
   * @throws IOException if its node is running or fenced, or a part of it is missing
   */
  public static QuorumLossRecovery open(Path root, Config config) throws IOException {
    if (!DataDirectory.hasStore(root)) {
      throw new IOException(
          root + " is not a readable data directory; use the node's --data, as the node's user");
    }
    DataDirectory data = DataDirectory.open(root, true, "");
    try {
      return new QuorumLossRecovery(data, config);
    } catch (IOException | RuntimeException e) {
      data.close();
      throw e;
    }
  }

  public NodeId node() {
    return data.node();
  }

  /** The nodes that earlier recoveries have declared lost, with their addresses. */
  public Map<NodeId, String> fenced() {
    return clusterPeerStore.fenced();
  }

  /** The catalog, if this node has a usable replica of the DIR. */
  public Optional<ClusterView> catalog() {
    if (!salvageIfTrusted(ReplicationGroupIdFactory.DIR)) {
      return Optional.empty();
    }
    var unused = member(Optional.empty()); // finishes an interrupted snapshot installation
    return LocalClusterCatalogReader.catalog(system);
  }

  /** Whether a repair of the store has dropped records of replicated logs or state. */
  public boolean wasRepaired() {
    return DamagedGroupMemberTracker.wasRepaired(store());
  }

  /**
   * A group without a majority.
   *
   * @param survivors its remaining voters
   */
  public record Finding(
      ReplicationGroupCatalogEntry group, ForcedRecoveryVerdict verdict, List<NodeId> survivors) {}

  /** Finds the groups that have no majority without the lost nodes. */
  public List<Finding> examine(ClusterView catalog, Set<NodeId> lost) {
    List<Finding> findings = new ArrayList<>();
    for (ReplicationGroupCatalogEntry group : ReplicationGroupCatalogEntry.all(catalog)) {
      Optional<PartitionRecord> logged =
          member(group.log()).map(OfflineGroupMemberStorage::membership);
      ForcedRecoveryVerdict verdict =
          ForcedRecoveryVerdict.of(node(), group.record(), logged, group.witnesses(), lost);
      if (verdict != ForcedRecoveryVerdict.HAS_QUORUM) {
        findings.add(
            new Finding(
                group,
                verdict,
                ForcedRecoveryVerdict.voters(group.record(), logged).stream()
                    .filter(n -> !lost.contains(n))
                    .toList()));
      }
    }
    return findings;
  }

  /**
   * Fences the lost nodes, and only then makes this node the only voter of each group. Each step is
   * atomic, so a second run completes an interrupted one.
   *
   * @param lost with their addresses; includes those that are already {@link #fenced}
   */
  public void recover(List<ReplicationGroupCatalogEntry> groups, Map<NodeId, String> lost)
      throws IOException {
    clusterPeerStore.fence(lost);
    for (ReplicationGroupCatalogEntry group : groups) {
      member(group.log())
          .orElseThrow()
          .continueAlone(
              batch -> {
                if (group.role() == Role.MRC) {
                  skipInodes(group.log().orElseThrow(), batch);
                }
              });
    }
  }

  private void skipInodes(PartitionId partition, WriteBatch batch) {
    Index heads = store().index(MetadataTableId.HEAD.index());
    byte[] key = MetadataTableId.prefixOf(partition);
    store()
        .get(heads, key)
        .ifPresent(head -> batch.put(heads, key, RecoveryInodeNumberSkip.skip(head)));
  }

  private Optional<OfflineGroupMemberStorage> member(Optional<PartitionId> log) {
    ReplicationGroupBackingStore groups = ReplicationGroupBackingStore.of(store());
    ReplicationGroupId group =
        log.map(ReplicationGroupIdFactory::of).orElse(ReplicationGroupIdFactory.DIR);
    GroupRanges ranges = log.map(QuorumLossRecovery::ranges).orElse(DirServiceStorageKeys.RANGES);
    if (!salvageIfTrusted(group)) {
      return Optional.empty();
    }
    try {
      return OfflineGroupMemberStorage.voter(groups, node(), group, ranges);
    } catch (StoreException e) {
      if (e.kind() != StoreException.Kind.CORRUPT || !wasRepaired()) {
        throw e;
      }
      throw new StoreException(
          e.kind(),
          "the store's repair left a gap in a replicated log (%s); add -D%s=on to discard the unapplied entries after the gap, even in a dry run"
              .formatted(e.getMessage(), TRUST_REPAIRED_KEY),
          e);
    }
  }

  /** Returns false if the operator trusts the repaired store, but the replica is unusable. */
  private boolean salvageIfTrusted(ReplicationGroupId group) {
    return !wasRepaired()
        || !system.settings().config().getBoolean(TRUST_REPAIRED_KEY)
        || GroupMemberStorageLifecycle.salvageLog(ReplicationGroupBackingStore.of(store()), group);
  }

  private static GroupRanges ranges(PartitionId log) {
    int set = ReplicaSet.ofLog(log);
    return set == 0 ? PartitionKeyRanges.of(log) : ReplicaSetKeyRanges.of(set);
  }

  private Store store() {
    return LsmStores.get(system).store();
  }

  @Override
  public void close() throws IOException {
    try (data) {
      system.terminate();
      system
          .getWhenTerminated()
          .toCompletableFuture()
          .orTimeout(CLOSE_SECONDS, TimeUnit.SECONDS)
          .join();
    }
  }
}
