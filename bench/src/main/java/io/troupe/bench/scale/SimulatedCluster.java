package io.troupe.bench.scale;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PlacementScope;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.UsableSpace;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.PolicyRegistry;
import io.troupe.mrc.placement.PlacementCandidates;
import io.troupe.mrc.placement.RendezvousPlacement;
import io.troupe.sharding.PlacementEvaluator;
import io.troupe.sharding.directory.DirServiceSettings;
import io.troupe.sharding.directory.SimulatedDirService;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Modelled disks under the real planner and the real file placement, with three copies. Backfills
 * take no time.
 */
final class SimulatedCluster {
  private static final VolumeId VOLUME = new VolumeId(new UUID(1, 1));
  private static final Redundancy COPIES = new Redundancy(3);
  private static final StripingPolicy UNSTRIPED = new StripingPolicy(1 << 20, 1);
  private static final DirServiceSettings SETTINGS =
      new DirServiceSettings(
          Duration.ofSeconds(10),
          Duration.ofDays(1),
          Integer.MAX_VALUE,
          Duration.ofSeconds(10),
          Duration.ofMinutes(10));
  private static final Duration TICK = Duration.ofSeconds(5);

  /** Longer than the planner waits before it creates sets on new OSDs. */
  private static final int QUIET_TICKS = 15;

  private static final int FILES_PER_TICK = 100;

  private record Disk(NodeId id, String host, long capacityBytes) {}

  private final SimulatedDirService dir = new SimulatedDirService(SETTINGS);
  private final PlacementEvaluator evaluator =
      new PlacementEvaluator(PolicyRegistry.withBuiltIn(List.of()), () -> 0);
  private final List<Disk> disks = new ArrayList<>();
  private final Map<NodeId, Long> freeBytes = new HashMap<>();
  private final Map<Integer, Long> bytesBySet = new HashMap<>();
  private final Random random;
  private boolean hasSharedAHost;

  SimulatedCluster(Random random) {
    this.random = random;
  }

  void addDisk(int host, long capacityBytes) {
    Disk disk =
        new Disk(
            new NodeId(new UUID(random.nextLong(), random.nextLong())),
            "host" + host,
            capacityBytes);
    disks.add(disk);
    freeBytes.put(disk.id(), capacityBytes);
  }

  void createVolume() {
    tick();
    dir.createSets(COPIES);
    dir.view().sets().forEach(this::checkHosts);
    settle();
  }

  /** Runs the planner until it has nothing left to do. */
  void settle() {
    int quiet = 0;
    while (quiet < QUIET_TICKS) {
      quiet = tick() ? 0 : quiet + 1;
    }
  }

  /** Returns whether the planner has changed a set. */
  private boolean tick() {
    dir.advance(TICK, disks.stream().map(this::heartbeat).toList());
    List<ReplicaSet> changed = dir.plan(this::bytes);
    for (ReplicaSet set : changed) {
      consume(set.keepers().members(), -bytes(set));
      consume(set.replicas(), bytes(set));
      dir.complete(set);
      checkHosts(set);
    }
    return !changed.isEmpty();
  }

  /**
   * Writes files until that much more is stored or placement fails with ENOSPC, and returns the
   * bytes written. A file is cut short at a full disk.
   */
  long fill(long limitBytes, long fileBytes) {
    long written = 0;
    while (written < limitBytes) {
      ClusterView view = dir.view();
      List<PlacementCandidates.Candidate> candidates =
          new PlacementCandidates(
                  view,
                  ClusterPolicies.NONE,
                  VOLUME,
                  "",
                  evaluator.weights(view, ClusterPolicies.NONE, ""))
              .list(COPIES.number());
      for (int i = 0; i < FILES_PER_TICK; i++) {
        Result<ReplicaLocationList> placed =
            RendezvousPlacement.place(UNSTRIPED, candidates, random.nextLong());
        if (placed instanceof Result.Failed<ReplicaLocationList> f && f.errno() == Errno.ENOSPC) {
          return written;
        }
        ReplicaSet set = view.set(placed.orThrow().first().osds().getFirst().set()).orElseThrow();
        long bytes = set.replicas().stream().mapToLong(this::free).reduce(fileBytes, Math::min);
        consume(set.replicas(), bytes);
        bytesBySet.merge(set.number(), bytes, Long::sum);
        written += bytes;
      }
      if (tick()) {
        settle();
      }
    }
    return written;
  }

  /** Returns the available space that {@code df} shows. */
  long dfBytes() {
    return new UsableSpace(dir.view(), PlacementScope.ALL, COPIES, 1).freeBytes();
  }

  /** Returns the most data that any placement on separate hosts could store. */
  long optimumBytes() {
    List<Long> hosts =
        disks.stream()
            .collect(Collectors.groupingBy(Disk::host, Collectors.summingLong(Disk::capacityBytes)))
            .values()
            .stream()
            .sorted(Comparator.reverseOrder())
            .toList();
    return IntStream.range(0, COPIES.copies())
        .mapToLong(
            largest ->
                hosts.stream().skip(largest).mapToLong(b -> b).sum() / (COPIES.copies() - largest))
        .min()
        .orElseThrow();
  }

  /** Whether any set has ever had two copies on one host. */
  boolean hasSharedAHost() {
    return hasSharedAHost;
  }

  private void checkHosts(ReplicaSet set) {
    hasSharedAHost |=
        disks.stream()
                .filter(d -> set.replicas().contains(d.id()))
                .map(Disk::host)
                .distinct()
                .count()
            < COPIES.copies();
  }

  private void consume(List<NodeId> osds, long bytes) {
    osds.forEach(osd -> freeBytes.merge(osd, -bytes, Long::sum));
  }

  private long free(NodeId osd) {
    return freeBytes.getOrDefault(osd, 0L);
  }

  private long bytes(ReplicaSet set) {
    return bytesBySet.getOrDefault(set.number(), 0L);
  }

  private NodeRegistration heartbeat(Disk disk) {
    return new NodeRegistration(
        disk.id(),
        List.of(Role.OSD),
        disk.host() + ":1",
        Optional.empty(),
        disk.capacityBytes(),
        free(disk.id()),
        Optional.empty(),
        "",
        Optional.empty(),
        Optional.empty(),
        0,
        0,
        Optional.empty(),
        0,
        0,
        Optional.empty(),
        List.of());
  }
}
