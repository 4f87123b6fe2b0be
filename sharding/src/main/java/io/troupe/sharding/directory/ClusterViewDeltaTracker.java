package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterUpdate;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ClusterViewDelta;
import io.troupe.actors.directory.KeyedList;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The view that one DIR incarnation publishes, with the version at which each part last changed, so
 * that holders of older views get only the difference. A version always has the same content.
 */
final class ClusterViewDeltaTracker {
  /** Above this number tombstones are purged, and holders of older views get the full view. */
  private static final int MAX_TOMBSTONES = 10_000;

  /**
   * Free space counts as changed if it differs by more than 1/128 of the capacity or 1/8 of the
   * previous free space.
   */
  private static final int CAPACITY_CHANGE_DIVISOR = 128;

  private static final int FREE_CHANGE_DIVISOR = 8;

  /**
   * A change of this size times the number of services also counts. So df(1) reflects recent
   * writes, while many filling disks do not each change the view every second.
   */
  private static final long BYTES_PER_SERVICE = 16L << 20;

  /** Load always fluctuates, so it counts as changed only if it differs by more than a quarter. */
  private static final int LOAD_CHANGE_DIVISOR = 4;

  private final VersionedMap<NodeId, RegisteredNode> services =
      new VersionedMap<>(s -> s.record().node(), this::isSame);
  private final VersionedMap<VolumeId, RegisteredVolume> volumes =
      new VersionedMap<>(RegisteredVolume::id, RegisteredVolume::equals);
  private final VersionedMap<Integer, ReplicaSet> sets =
      new VersionedMap<>(ReplicaSet::number, ReplicaSet::equals);
  private Optional<PartitionRecord> dirGroup = Optional.empty();
  private int protocol = ProtocolVersions.FIRST;
  private ViewVersion version = ViewVersion.NONE;
  private int numberOfServices;

  /** Nearly always the same list as at the next update, which makes their comparison free. */
  private List<ReplicaSet> lastSets = List.of();

  private ClusterPolicies policies = ClusterPolicies.NONE;

  /** The number of the version at which the policies last changed. */
  private long policiesChangedAt;

  /** Views from now on are newer than all of earlier incarnations. */
  void begin(long incarnation) {
    version = new ViewVersion(incarnation, 1);
  }

  /** Records the current state, without replica sets. */
  void update(
      List<RegisteredNode> nowServices,
      List<RegisteredVolume> nowVolumes,
      Optional<PartitionRecord> nowDirGroup,
      int nowProtocol) {
    update(nowServices, nowVolumes, nowDirGroup, nowProtocol, List.of());
  }

  /** Records the current state. */
  void update(
      List<RegisteredNode> nowServices,
      List<RegisteredVolume> nowVolumes,
      Optional<PartitionRecord> nowDirGroup,
      int nowProtocol,
      List<ReplicaSet> nowSets) {
    long next = version.number() + 1;
    numberOfServices = nowServices.size();
    boolean changed = !nowDirGroup.equals(dirGroup) || nowProtocol != protocol;
    dirGroup = nowDirGroup;
    protocol = nowProtocol;
    changed |= services.update(nowServices, next);
    changed |= !nowSets.equals(lastSets) && sets.update(nowSets, next);
    lastSets = KeyedList.ofSets(nowSets);
    if (volumes.update(nowVolumes, next) || changed) {
      version = new ViewVersion(version.incarnation(), next);
    }
  }

  /** Records the current policies. */
  void updatePolicies(ClusterPolicies now) {
    if (!now.equals(policies)) {
      policies = now;
      policiesChangedAt = version.number() + 1;
      version = new ViewVersion(version.incarnation(), policiesChangedAt);
    }
  }

  /** Adds the policies to a delta, unless its receiver has them. */
  ClusterUpdate withPolicies(ClusterViewDelta news) {
    boolean isKnown =
        !news.since().equals(ViewVersion.NONE) && news.since().number() >= policiesChangedAt;
    return new ClusterUpdate(
        news, isKnown ? Optional.empty() : Optional.of(policies), Optional.empty(), false);
  }

  /** The full current view. */
  ClusterView view() {
    return new ClusterView(
        version,
        services.changedAfter(-1),
        volumes.changedAfter(-1),
        dirGroup,
        protocol,
        sets.changedAfter(-1));
  }

  /** The changes from the given version to the current one. */
  ClusterViewDelta since(ViewVersion known) {
    boolean all =
        known.incarnation() != version.incarnation()
            || known.number() > version.number() // the DIR was restored from a backup
            || known.number() < Math.max(services.purgedUpTo, volumes.purgedUpTo);
    long after = all ? -1 : known.number();
    return new ClusterViewDelta(
        all ? ViewVersion.NONE : known,
        version,
        services.changedAfter(after),
        all ? List.of() : services.removedAfter(after),
        volumes.changedAfter(after),
        all ? List.of() : volumes.removedAfter(after),
        dirGroup,
        protocol,
        sets.changedAfter(after));
  }

  /**
   * Whether a status has no significant change. The silence is ignored: it changes constantly, and
   * is irrelevant while a service is online.
   */
  private boolean isSame(RegisteredNode published, RegisteredNode now) {
    NodeRegistration before = published.record();
    NodeRegistration after = now.record();
    return published.online() == now.online()
        && published.clockAheadSeconds() == now.clockAheadSeconds()
        && published.drains() == now.drains()
        && published.gone() == now.gone()
        && published.maintenanceEndSeconds() == now.maintenanceEndSeconds()
        && published.replacementPaused() == now.replacementPaused()
        && ServiceRegistrar.sameService(before, after)
        && before.filesOnlyHere().equals(after.filesOnlyHere())
        && before.unreachablePeers().equals(after.unreachablePeers())
        && before.stays().equals(after.stays())
        && Math.abs(before.loadMibPerSecond() - after.loadMibPerSecond())
            <= before.loadMibPerSecond() / LOAD_CHANGE_DIVISOR
        && Math.abs(before.freeBytes() - after.freeBytes())
            <= Math.min(
                BYTES_PER_SERVICE * numberOfServices,
                Math.min(
                    before.capacityBytes() / CAPACITY_CHANGE_DIVISOR,
                    before.freeBytes() / FREE_CHANGE_DIVISOR));
  }

  private static final class VersionedMap<K, V> {
    private final Function<V, K> key;
    private final BiPredicate<V, V> same;

    /** The entries in insertion order; an empty value is a tombstone. */
    private final Map<K, Versioned<V>> all = new LinkedHashMap<>();

    private int tombstones;
    private long changedAt;

    /** The version at which tombstones were last purged. */
    private long purgedUpTo;

    private record Versioned<V>(Optional<V> value, long number) {}

    VersionedMap(Function<V, K> key, BiPredicate<V, V> same) {
      this.key = key;
      this.same = same;
    }

    boolean update(List<V> now, long number) {
      boolean changed = false;
      for (V v : now) {
        K k = key.apply(v);
        Versioned<V> published = all.get(k);
        if (published != null
            && published.value().isPresent()
            && same.test(published.value().get(), v)) {
          continue;
        }
        if (published != null && published.value().isEmpty()) {
          tombstones--;
        }
        all.put(k, new Versioned<>(Optional.of(v), number));
        changed = true;
      }
      if (all.size() - tombstones > now.size()) {
        Set<K> present = now.stream().map(key).collect(Collectors.toSet());
        for (Map.Entry<K, Versioned<V>> e : all.entrySet()) {
          if (e.getValue().value().isPresent() && !present.contains(e.getKey())) {
            e.setValue(new Versioned<>(Optional.empty(), number));
            tombstones++;
            changed = true;
          }
        }
        purgeTombstones(number);
      }
      changedAt = changed ? number : changedAt;
      return changed;
    }

    private void purgeTombstones(long number) {
      if (tombstones > MAX_TOMBSTONES) {
        all.values().removeIf(t -> t.value().isEmpty());
        tombstones = 0;
        purgedUpTo = number;
      }
    }

    List<V> changedAfter(long number) {
      if (changedAt <= number) {
        return List.of();
      }
      List<V> changed = new ArrayList<>();
      for (Versioned<V> t : all.values()) {
        if (t.number() > number) {
          t.value().ifPresent(changed::add);
        }
      }
      return changed;
    }

    List<K> removedAfter(long number) {
      List<K> some = new ArrayList<>();
      all.forEach(
          (k, t) -> {
            if (t.number() > number && t.value().isEmpty()) {
              some.add(k);
            }
          });
      return some;
    }
  }
}
