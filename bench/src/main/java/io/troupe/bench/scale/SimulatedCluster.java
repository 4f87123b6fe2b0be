package io.troupe.bench.scale;

import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.PlacementScope;
import io.troupe.actors.directory.ProtocolVersions;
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
import io.troupe.sharding.directory.RepairForecast;
import io.troupe.sharding.directory.SimulatedDirService;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Modelled disks under the real planner and the real file placement, with three copies. Backfills
 * take no time, except in {@link #runBackfills}.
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

  /**
   * Between two heartbeats, clients write at most this part of the capacity and of the free space.
   */
  private static final int CAPACITY_DIVISOR = 64;

  private static final int FREE_DIVISOR = 8;
  private static final Optional<Build> BUILD =
      Optional.of(new Build("simulated", ProtocolVersions.NEWEST, Instant.EPOCH));

  private record Disk(NodeId id, String host, long capacityBytes) {}

  private final SimulatedDirService dir = new SimulatedDirService(SETTINGS);
  private final PlacementEvaluator evaluator =
      new PlacementEvaluator(PolicyRegistry.withBuiltIn(List.of()), () -> 0);
  private final Map<NodeId, Disk> disks = new LinkedHashMap<>();
  private final Map<NodeId, Long> freeBytes = new HashMap<>();
  private final Map<Integer, Long> bytesBySet = new HashMap<>();
  private final Random random;
  private boolean hasSharedAHost;
  private long movedBytes;

  SimulatedCluster(Random random) {
    this.random = random;
  }

  void addDisk(int host, long capacityBytes) {
    Disk disk =
        new Disk(
            new NodeId(new UUID(random.nextLong(), random.nextLong())),
            "host" + host,
            capacityBytes);
    disks.put(disk.id(), disk);
    freeBytes.put(disk.id(), capacityBytes);
  }

  void createVolume() {
    tick();
    dir.createSets(COPIES);
    dir.view().sets().forEach(this::checkHosts);
    tick();
  }

  /** Runs the planner until it has nothing left to do. */
  void settle() {
    int quiet = 0;
    while (quiet < QUIET_TICKS) {
      quiet = tick() ? 0 : quiet + 1;
    }
  }

  /** Returns whether the planner has changed a set. */
  boolean tick() {
    List<ReplicaSet> changed = planAfter(TICK);
    complete(changed);
    return !changed.isEmpty();
  }

  private List<ReplicaSet> planAfter(Duration time) {
    dir.advance(time, disks.values().stream().map(this::heartbeat).toList());
    return dir.plan(this::bytes);
  }

  private void complete(List<ReplicaSet> sets) {
    for (ReplicaSet set : sets) {
      consume(set.keepers().members(), -bytes(set));
      consume(set.replicas(), bytes(set));
      movedBytes += bytes(set);
      checkHosts(set);
    }
    dir.complete(sets);
  }

  /**
   * Runs the planner with backfills at the speed of disks, until none of the selected sets is
   * changing. Returns the time taken.
   */
  Duration runBackfills(Predicate<ReplicaSet> isSelected) {
    SimulatedBackfills backfills = new SimulatedBackfills(disks::containsKey, this::bytes);
    Duration elapsed = TICK;
    List<ReplicaSet> changing = planAfter(TICK);
    while (changing.stream().anyMatch(isSelected)) {
      SimulatedBackfills.Step step = backfills.untilOneEnds(changing);
      complete(step.finished());
      elapsed = elapsed.plus(step.time());
      changing = planAfter(step.time());
    }
    return elapsed;
  }

  /** Removes a disk, and waits until the DIR is about to replace it. */
  void lose(NodeId osd) {
    disks.remove(osd);
    complete(planAfter(SETTINGS.replaceAfter()));
  }

  ClusterView view() {
    return dir.view();
  }

  /** Returns the bytes that backfills have copied. */
  long movedBytes() {
    return movedBytes;
  }

  RepairForecast forecast() {
    return new RepairForecast(
        view(),
        ClusterPolicies.NONE,
        view().sets().stream()
            .map(
                set ->
                    new PartitionStatus(
                        ReplicaSet.log(set.number()),
                        set.replicas().getFirst(),
                        1,
                        1,
                        List.of(),
                        bytes(set)))
            .toList());
  }

  /**
   * Writes files until that much more is stored or placement fails with ENOSPC, and returns the
   * bytes written. A file is cut short at a full disk.
   */
  long fill(long limitBytes, long fileBytes) {
    long written = 0;
    while (written < limitBytes) {
      ClusterView view = dir.view();
      Map<Integer, ReplicaSet> sets =
          view.sets().stream().collect(Collectors.toMap(ReplicaSet::number, set -> set));
      List<PlacementCandidates.Candidate> candidates =
          new PlacementCandidates(
                  view,
                  ClusterPolicies.NONE,
                  VOLUME,
                  "",
                  evaluator.weights(view, ClusterPolicies.NONE, ""))
              .list(COPIES.number());
      long files =
          1
              + Math.min(
                      optimumBytes() / CAPACITY_DIVISOR,
                      optimumBytes(d -> free(d.id())) / FREE_DIVISOR)
                  / fileBytes;
      for (long i = 0; i < files && written < limitBytes; i++) {
        Result<ReplicaLocationList> placed =
            RendezvousPlacement.place(UNSTRIPED, candidates, random.nextLong());
        if (placed instanceof Result.Failed<ReplicaLocationList> f && f.errno() == Errno.ENOSPC) {
          return written;
        }
        ReplicaSet set =
            Objects.requireNonNull(sets.get(placed.orThrow().first().osds().getFirst().set()));
        long bytes = set.replicas().stream().mapToLong(this::free).reduce(fileBytes, Math::min);
        consume(set.replicas(), bytes);
        bytesBySet.merge(set.number(), bytes, Long::sum);
        written += bytes;
      }
      tick();
    }
    return written;
  }

  /** Returns the available space that {@code df} shows. */
  long dfBytes() {
    return new UsableSpace(dir.view(), PlacementScope.ALL, COPIES, 1).freeBytes();
  }

  /** Returns the most data that any placement on separate hosts could store. */
  long optimumBytes() {
    return optimumBytes(Disk::capacityBytes);
  }

  private long optimumBytes(ToLongFunction<Disk> space) {
    List<Long> hosts =
        disks.values().stream()
            .collect(Collectors.groupingBy(Disk::host, Collectors.summingLong(space)))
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
        set.replicas().stream()
                .flatMap(osd -> Stream.ofNullable(disks.get(osd)))
                .map(Disk::host)
                .distinct()
                .count()
            < COPIES.copies();
  }

  private void consume(List<NodeId> osds, long bytes) {
    osds.forEach(osd -> freeBytes.merge(osd, -bytes, Long::sum));
  }

  private long free(NodeId osd) {
    return Math.max(0, freeBytes.getOrDefault(osd, 0L));
  }

  /** A master reports 1 for an empty set. */
  long bytes(ReplicaSet set) {
    return bytesBySet.getOrDefault(set.number(), 1L);
  }

  private NodeRegistration heartbeat(Disk disk) {
    return new NodeRegistration(
        disk.id(),
        List.of(Role.OSD),
        disk.host() + ":1",
        Optional.empty(),
        disk.capacityBytes(),
        free(disk.id()),
        BUILD,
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
