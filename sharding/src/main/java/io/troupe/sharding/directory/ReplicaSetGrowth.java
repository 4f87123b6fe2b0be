package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.HostRule;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.ReplicaSetBound;
import io.troupe.actors.id.NodeId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.ToLongFunction;

/**
 * Adds replica sets before the present ones reach their {@link ReplicaSetBound} or fill a disk. A
 * new set gets only space that the other sets of its kind have not claimed, which limits their
 * number. Pure.
 */
final class ReplicaSetGrowth {
  /** A set gets a successor when less than this part of its bound is left. */
  private static final int LOW_ROOM_DIVISOR = 4;

  /** What clients may write per OSD while new sets start. On small disks it takes many sets. */
  private static final long LEAD_BYTES_PER_OSD = 256L << 20;

  /** The lead is at most this multiple of the stored data, so that an empty cluster needs none. */
  private static final int MAX_LEAD_FACTOR = 3;

  /** Less than this part of an OSD's own bound is not worth a new set. */
  private static final int MIN_ROOM_DIVISOR = 128;

  private static final long MIN_ROOM_BYTES = 2L << 20;

  /** Sets fill at different rates, so the free space of a disk is promised this many times. */
  private static final int OVERCOMMIT = 2;

  private final SetPlacementRules rules;
  private final ReplicaSetBound bound;
  private final ToLongFunction<ReplicaSet> bytes;
  private final ClusterView view;

  ReplicaSetGrowth(SetPlacementRules rules, ClusterView view, ToLongFunction<ReplicaSet> bytes) {
    this.rules = rules;
    this.bound = new ReplicaSetBound(view);
    this.bytes = bytes;
    this.view = view;
  }

  /** Returns the sets whose recorded size is too far off, with their present size. */
  List<ReplicaSet> resized(List<ReplicaSet> sets) {
    List<ReplicaSet> changed = new ArrayList<>();
    for (ReplicaSet set : sets) {
      long size = bytes.applyAsLong(set);
      long limit = bound.bytes(set);
      if (Math.abs(size - set.recordedBytes()) >= limit / 4
          || (size >= limit && !bound.isFull(set))) {
        changed.add(set.withRecordedBytes(size));
      }
    }
    return changed;
  }

  /**
   * Plans the sets that keep one set per OSD open for new files.
   *
   * @param kind the sets with one placement policy and redundancy
   * @param osds the OSDs that may become their members
   */
  List<ReplicaSet> successors(
      List<ReplicaSet> known, List<ReplicaSet> kind, List<NodeRegistration> osds) {
    ReplicaSet sample = kind.getFirst();
    HostRule hosts = rules.hosts().apply(sample);
    Map<Integer, Long> room = new HashMap<>();
    long lackingSets = Math.min(kind.size(), osds.size());
    long lackingBytes =
        Math.min(
            LEAD_BYTES_PER_OSD * osds.size(),
            MAX_LEAD_FACTOR * kind.stream().mapToLong(bytes).sum());
    lackingBytes =
        Math.min(
            lackingBytes,
            osds.stream().mapToLong(NodeRegistration::freeBytes).sum() / sample.replicas().size());
    for (ReplicaSet set : kind) {
      // An empty set that breaks the host rule is about to be moved apart.
      if (!bound.isFull(set)
          && (set.recordedBytes() == 0 || hosts.overloadedHosts(set).isEmpty())) {
        long left = roomBytes(set);
        room.put(set.number(), left);
        lackingBytes -= left;
        lackingSets -= left >= bound.bytes(set) / LOW_ROOM_DIVISOR ? 1 : 0;
      }
    }
    if (lackingSets <= 0 && lackingBytes <= 0) {
      return List.of();
    }
    SiteRule sites = rules.sites(sample);
    OsdLoadTable loads =
        OsdLoadTable.byFinalSize(
            rules.siteOf(),
            known,
            osds,
            bytes,
            set -> room.getOrDefault(set.number(), 0L) / OVERCOMMIT);
    List<ReplicaSet> created = new ArrayList<>();
    for (; lackingSets > 0 || lackingBytes > 0; lackingSets--) {
      List<NodeId> chosen =
          ReplicaSetPlacement.choose(
              sites,
              hosts,
              loads,
              sample.replicas().size(),
              ReplicaSetGrowth::hasUnclaimedSpace,
              false);
      OptionalInt number =
          ReplicaSetPlacement.nextNumber(
              known, created, sample.redundancy(), kind.size() + created.size());
      if (chosen.isEmpty()
          || number.isEmpty()
          || sites.misplaced(chosen) > 0
          || isLessSeparated(chosen, kind)) {
        break;
      }
      ReplicaSet set =
          new ReplicaSet(number.getAsInt(), PartitionRecord.first(chosen), true, List.of(), 0);
      room.put(set.number(), roomBytes(set));
      lackingBytes -= roomBytes(set);
      loads.add(set);
      created.add(set);
    }
    return created;
  }

  private static boolean hasUnclaimedSpace(OsdLoad osd) {
    return Math.min(osd.record.freeBytes(), osd.spaceBytes - osd.weightBytes)
        > Math.max(
            MIN_ROOM_BYTES, ReplicaSetBound.ofDisk(osd.record.capacityBytes()) / MIN_ROOM_DIVISOR);
  }

  /** Neither a full nor an offline host or zone may lower the protection of new files. */
  private boolean isLessSeparated(List<NodeId> chosen, List<ReplicaSet> kind) {
    FailureDomainOverlap overlap = FailureDomainOverlap.of(registered(chosen));
    return !overlap.equals(FailureDomainOverlap.NONE)
        && kind.stream()
            .map(set -> registered(set.replicas()))
            .anyMatch(
                replicas ->
                    replicas.size() == chosen.size()
                        && FailureDomainOverlap.of(replicas).compareTo(overlap) < 0);
  }

  private List<NodeRegistration> registered(List<NodeId> osds) {
    return osds.stream()
        .flatMap(n -> view.service(n).stream())
        .map(RegisteredNode::record)
        .filter(s -> !s.isGivenUp())
        .toList();
  }

  /**
   * What a set can still take. Sets are permanent, so an outage must not count as a lack of room.
   */
  private long roomBytes(ReplicaSet set) {
    long room = bound.bytes(set) - bytes.applyAsLong(set);
    for (NodeId replica : set.replicas()) {
      room =
          Math.min(
              room,
              view.service(replica)
                  .filter(RegisteredNode::online)
                  .map(osd -> osd.record().freeBytes())
                  .orElse(room));
    }
    return Math.max(0, room);
  }
}
