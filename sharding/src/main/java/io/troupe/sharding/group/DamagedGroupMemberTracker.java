package io.troupe.sharding.group;

import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.PartitionId;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Store;
import io.troupe.lsm.group.GroupMemberStorageLifecycle;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import io.troupe.lsm.group.ReplicationGroupId;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.lsm.tool.Loss;
import io.troupe.sharding.DirServiceReplicaCount;
import io.troupe.sharding.ReplicationGroupIdFactory;
import java.io.IOException;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the groups whose local member may have lost promises or acknowledged data, because a store
 * repair dropped part of their logs or state. Such a member must not vote. Once the others serve
 * without it, it is removed and the node joins as a new member. Its data stays until then, in case
 * it is needed.
 *
 * <p>The node may also have lost groups entirely, and must never bootstrap those under its old
 * member id. The losses are therefore remembered across restarts, until the node participates in
 * all groups that the catalog assigns to it. Thread-safe.
 */
public final class DamagedGroupMemberTracker implements Extension {
  /** The kinds of groups, each of which reports separately that all are joined. */
  public enum Kind {
    PARTITIONS,
    DIRECTORY,
    SETS
  }

  private static final Id ID = new Id();
  private static final Logger LOG = LoggerFactory.getLogger(DamagedGroupMemberTracker.class);

  private static final String INDICES = "group.";
  private static final String NAMESPACE = "mrc.";
  private static final String ROLES = "pekko.cluster.roles";

  /** The setting by which the operator accepts what a repair of the store has discarded. */
  public static final String TRUST_REPAIRED_KEY = "troupe.node.trust-repaired";

  private final Store store;
  private final Executor blocking;
  private final List<Loss> losses;

  /** With such a gap, a member would miss files or volumes, and free referenced blocks. */
  private final List<Loss> lossesOfState;

  private final Set<ReplicationGroupId> groups = new HashSet<>();
  private final Set<Kind> incomplete = EnumSet.noneOf(Kind.class);

  private DamagedGroupMemberTracker(ActorSystem<?> system) {
    this.blocking = system.dispatchers().lookup(DispatcherSelector.blocking());
    this.store = LsmStores.get(system).store();
    this.losses = store.losses(INDICES);
    this.lossesOfState = lossesOfState(store);
    if (!hasLosses()) {
      return;
    }
    Set<String> roles = Set.copyOf(system.settings().config().getStringList(ROLES));
    if (roles.contains(Role.MRC.label())) {
      incomplete.add(Kind.PARTITIONS);
    }
    if (roles.contains(Role.OSD.label())) {
      incomplete.add(Kind.SETS);
    }
    if (roles.contains(Role.DIR.label()) && DirServiceReplicaCount.ofRoles(roles) > 1) {
      incomplete.add(Kind.DIRECTORY);
    }
    ReplicationGroupBackingStore all = ReplicationGroupBackingStore.of(store);
    GroupMemberStorageLifecycle.names(all).entrySet().stream()
        .filter(group -> !losses.isEmpty() || mayHaveLostState(group.getValue()))
        .forEach(group -> groups.add(group.getKey()));
    if (isDamaged(DirServiceStorageKeys.RANGES)
        && GroupMemberStorageLifecycle.exists(all, ReplicationGroupIdFactory.DIR)) {
      groups.add(ReplicationGroupIdFactory.DIR);
    }
    if (system.settings().config().getBoolean(TRUST_REPAIRED_KEY)) {
      int affected = groups.size();
      groups.removeIf(group -> GroupMemberStorageLifecycle.salvageLog(all, group));
      LOG.warn(
          "event=trusts-repaired-store groups={} still-damaged={}",
          affected - groups.size(),
          groups.size());
    } else if (!groups.isEmpty()) {
      LOG.warn(
          "event=repaired-store groups={} detail=\"a repair dropped part of this node's replicated"
              + " state, which it will recover from the other members once they serve. If most"
              + " of them are lost, too, start this node once with {} = true: it continues with what"
              + " is left, and the last changes may be missing\"",
          groups.size(),
          TRUST_REPAIRED_KEY);
    }
    resolveIfNone();
  }

  /** Whether a repair has dropped records of logs or state that groups may own. */
  public static boolean wasRepaired(Store store) {
    return !store.losses(INDICES).isEmpty() || !lossesOfState(store).isEmpty();
  }

  /** A loss in an unknown index has no index name, and counts as a loss in the logs. */
  private static List<Loss> lossesOfState(Store store) {
    return store.losses("").stream()
        .filter(l -> l.indexName().startsWith(ReplicaSet.INDICES) || isMetadata(l.indexName()))
        .toList();
  }

  /** The entities of a partition persist in the same indices as the DIR. */
  private static boolean isMetadata(String index) {
    return index.startsWith(NAMESPACE)
        || DirServiceStorageKeys.RANGES.ranges().stream()
            .anyMatch(owned -> owned.index().equals(index));
  }

  /** Judges a partition or set by index only; {@link #clearIfIntact} compares the keys. */
  private boolean mayHaveLostState(String group) {
    if (group.indexOf('/') <= 0) {
      return false;
    }
    int set = ReplicaSet.ofLog(PartitionId.of(group));
    return lossesOfState.stream()
        .map(Loss::indexName)
        .anyMatch(
            index -> set == 0 ? isMetadata(index) : index.startsWith(ReplicaSet.indices(set)));
  }

  private boolean isDamaged(GroupRanges ranges) {
    return !losses.isEmpty() || ranges.ranges().stream().anyMatch(this::hasLostKeys);
  }

  private boolean hasLostKeys(GroupRanges.Owned owned) {
    return lossesOfState.stream()
        .anyMatch(loss -> loss.indexName().equals(owned.index()) && overlaps(loss, owned.range()));
  }

  private static boolean overlaps(Loss loss, KeyRange range) {
    byte[] first = loss.from().orElse(range.from());
    return range.to().map(end -> Arrays.compareUnsigned(first, end) < 0).orElse(true)
        && loss.through().map(last -> Arrays.compareUnsigned(range.from(), last) <= 0).orElse(true);
  }

  /** Keeps the vote of a member that only shares a damaged index with other groups. */
  void clearIfIntact(ReplicationGroupId group, GroupRanges ranges) {
    if (!isDamaged(ranges)) {
      clear(group);
    }
  }

  /** The tracker for this ActorSystem's store. The first call may block on the disk. */
  public static DamagedGroupMemberTracker get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  /**
   * Whether the store may have lost groups entirely, such as one that was being rejoined when the
   * node stopped.
   */
  public boolean hasLosses() {
    return !losses.isEmpty() || !lossesOfState.isEmpty();
  }

  public synchronized boolean contains(ReplicationGroupId group) {
    return groups.contains(group);
  }

  /** The node has rejoined the group, has left it, or has no member to restore it from. */
  public synchronized void clear(ReplicationGroupId group) {
    if (groups.remove(group)) {
      resolveIfNone();
    }
  }

  /** Records that the node participates in all its groups of a kind. */
  public synchronized void markAllJoined(Kind kind) {
    if (incomplete.remove(kind)) {
      resolveIfNone();
    }
  }

  private void resolveIfNone() {
    if (groups.isEmpty() && incomplete.isEmpty()) {
      blocking.execute(this::resolve);
    }
  }

  private void resolve() {
    try {
      store.resolveLosses(INDICES, losses);
      store.resolveLosses("", lossesOfState);
    } catch (IOException e) {
      LOG.warn(
          "event=losses-not-resolved detail=\"the node will rejoin its groups at the next start\"",
          e);
    }
  }

  private static final class Id extends ExtensionId<DamagedGroupMemberTracker> {
    @Override
    public DamagedGroupMemberTracker createExtension(ActorSystem<?> system) {
      return new DamagedGroupMemberTracker(system);
    }
  }
}
