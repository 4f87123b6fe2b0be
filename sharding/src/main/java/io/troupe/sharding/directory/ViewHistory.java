package io.troupe.sharding.directory;

import io.troupe.actors.directory.DirectoryNews;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.OsdSet;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.Protocol;
import io.troupe.actors.directory.ServiceRecord;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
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
final class ViewHistory {
  /** Above this number tombstones are purged, and holders of older views get the full view. */
  private static final int MAX_GONE = 10_000;

  /**
   * Free space counts as changed if it differs by more than 1/128 of the capacity or 1/8 of the
   * previous free space.
   */
  private static final int PART_OF_DISK = 128;

  private static final int PART_OF_FREE = 8;

  /**
   * A change of this size times the number of services also counts. So df(1) reflects recent
   * writes, while many filling disks do not each change the view every second.
   */
  private static final long BYTES_PER_SERVICE = 16L << 20;

  /** Load always fluctuates, so it counts as changed only if it differs by more than a quarter. */
  private static final int PART_OF_LOAD = 4;

  private final Changes<NodeId, ServiceStatus> services =
      new Changes<>(s -> s.record().node(), this::isSame);
  private final Changes<VolumeId, VolumeRecord> volumes =
      new Changes<>(VolumeRecord::id, VolumeRecord::equals);
  private final Changes<Integer, OsdSet> sets = new Changes<>(OsdSet::number, OsdSet::equals);
  private Optional<PartitionRecord> keepers = Optional.empty();
  private int protocol = Protocol.FIRST;
  private ViewVersion version = ViewVersion.NONE;
  private int numberOfServices;

  /** Views from now on are newer than all of earlier incarnations. */
  void begin(long incarnation) {
    version = new ViewVersion(incarnation, 1);
  }

  /** Records the current state, without replica sets. */
  void note(
      List<ServiceStatus> nowServices,
      List<VolumeRecord> nowVolumes,
      Optional<PartitionRecord> nowKeepers,
      int nowProtocol) {
    note(nowServices, nowVolumes, nowKeepers, nowProtocol, List.of());
  }

  /** Records the current state. */
  void note(
      List<ServiceStatus> nowServices,
      List<VolumeRecord> nowVolumes,
      Optional<PartitionRecord> nowKeepers,
      int nowProtocol,
      List<OsdSet> nowSets) {
    long next = version.number() + 1;
    numberOfServices = nowServices.size();
    boolean changed = !nowKeepers.equals(keepers) || nowProtocol != protocol;
    keepers = nowKeepers;
    protocol = nowProtocol;
    changed |= services.note(nowServices, next);
    changed |= sets.note(nowSets, next);
    if (volumes.note(nowVolumes, next) || changed) {
      version = new ViewVersion(version.incarnation(), next);
    }
  }

  /** The full current view. */
  DirectoryView view() {
    return new DirectoryView(
        version,
        services.changedAfter(-1),
        volumes.changedAfter(-1),
        keepers,
        protocol,
        sets.changedAfter(-1));
  }

  /** The changes from the given version to the current one. */
  DirectoryNews since(ViewVersion known) {
    boolean all =
        known.incarnation() != version.incarnation()
            || known.number() > version.number() // the DIR was restored from a backup
            || known.number() < Math.max(services.forgotten, volumes.forgotten);
    long after = all ? -1 : known.number();
    return new DirectoryNews(
        all ? ViewVersion.NONE : known,
        version,
        services.changedAfter(after),
        all ? List.of() : services.goneAfter(after),
        volumes.changedAfter(after),
        all ? List.of() : volumes.goneAfter(after),
        keepers,
        protocol,
        sets.changedAfter(after));
  }

  /**
   * Whether a status has no significant change. The silence is ignored: it changes constantly, and
   * is irrelevant while a service is online.
   */
  private boolean isSame(ServiceStatus told, ServiceStatus now) {
    ServiceRecord before = told.record();
    ServiceRecord after = now.record();
    return told.online() == now.online()
        && told.clockAheadSeconds() == now.clockAheadSeconds()
        && told.drains() == now.drains()
        && told.gone() == now.gone()
        && DirectoryCore.sameService(before, after)
        && before.filesOnlyHere().equals(after.filesOnlyHere())
        && before.stays().equals(after.stays())
        && Math.abs(before.loadMibPerSecond() - after.loadMibPerSecond())
            <= before.loadMibPerSecond() / PART_OF_LOAD
        && Math.abs(before.freeBytes() - after.freeBytes())
            <= Math.min(
                BYTES_PER_SERVICE * numberOfServices,
                Math.min(before.capacityBytes() / PART_OF_DISK, before.freeBytes() / PART_OF_FREE));
  }

  private static final class Changes<K, V> {
    private final Function<V, K> key;
    private final BiPredicate<V, V> same;

    /** The entries in insertion order; an empty value is a tombstone. */
    private final Map<K, Told<V>> all = new LinkedHashMap<>();

    private int gone;

    /** The version at which tombstones were last purged. */
    private long forgotten;

    private record Told<V>(Optional<V> value, long number) {}

    Changes(Function<V, K> key, BiPredicate<V, V> same) {
      this.key = key;
      this.same = same;
    }

    boolean note(List<V> now, long number) {
      boolean changed = false;
      for (V v : now) {
        K k = key.apply(v);
        Told<V> told = all.get(k);
        if (told != null && told.value().isPresent() && same.test(told.value().get(), v)) {
          continue;
        }
        if (told != null && told.value().isEmpty()) {
          gone--;
        }
        all.put(k, new Told<>(Optional.of(v), number));
        changed = true;
      }
      if (all.size() - gone > now.size()) {
        Set<K> present = now.stream().map(key).collect(Collectors.toSet());
        for (Map.Entry<K, Told<V>> e : all.entrySet()) {
          if (e.getValue().value().isPresent() && !present.contains(e.getKey())) {
            e.setValue(new Told<>(Optional.empty(), number));
            gone++;
            changed = true;
          }
        }
        forget(number);
      }
      return changed;
    }

    private void forget(long number) {
      if (gone > MAX_GONE) {
        all.values().removeIf(t -> t.value().isEmpty());
        gone = 0;
        forgotten = number;
      }
    }

    List<V> changedAfter(long number) {
      List<V> changed = new ArrayList<>();
      for (Told<V> t : all.values()) {
        if (t.number() > number) {
          t.value().ifPresent(changed::add);
        }
      }
      return changed;
    }

    List<K> goneAfter(long number) {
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
