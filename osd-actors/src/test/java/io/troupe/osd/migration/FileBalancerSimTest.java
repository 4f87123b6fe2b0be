package io.troupe.osd.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.DiskBalance;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.ReplicaSetBound;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.osd.store.IndexedFiles.IndexedFile;
import io.troupe.testkit.SeededSimulationRunner;
import java.util.ArrayList;
import java.util.Collections;
import java.util.DoubleSummaryStatistics;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Runs the balancers of all OSDs against a view that is a round old. Migrations are modelled. */
final class FileBalancerSimTest {
  private static final VolumeId VOLUME = new VolumeId(new UUID(1, 2));
  private static final long MIB = 1 << 20;
  private static final long DISK = 3200 * MIB;
  private static final long BOUND = ReplicaSetBound.ofDisk(DISK);
  private static final OsdId SET = OsdId.ofSet(1);

  private final List<Osd> osds = new ArrayList<>();
  private final Map<OsdId, NavigableMap<Long, Long>> stores = new ConcurrentHashMap<>();
  private final List<Long> moves = Collections.synchronizedList(new ArrayList<>());
  private final Set<Long> pinned = new HashSet<>();
  private final Set<NodeId> excluded = new HashSet<>();
  private Random random = new Random(1);
  private List<ReplicaSet> sets = List.of();
  private ClusterView view = ClusterView.EMPTY;
  private long inodes;
  private long nanos;
  private boolean refuses;

  private final class Osd implements FileBalancer.Environment {
    final OsdId id = new OsdId(new UUID(7, osds.size() + 1));
    final FileBalancer balancer = new FileBalancer(this, random);
    long capacity = DISK;
    long foreignBytes;
    long maintenanceEnd;
    boolean isGone;

    RegisteredNode report() {
      return new RegisteredNode(
          new NodeRegistration(
              id.node(),
              List.of(Role.OSD),
              id + ":1",
              Optional.empty(),
              capacity,
              capacity - foreignBytes - bytes(id),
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
              List.of()),
          !isGone,
          0,
          0,
          false,
          isGone,
          maintenanceEnd,
          false);
    }

    @Override
    public ClusterView view() {
      return view;
    }

    @Override
    public List<FileBalancer.ServedStore> stores() {
      return (this == osds.getFirst() ? Stream.of(id, SET) : Stream.of(id))
          .map(
              store -> new FileBalancer.ServedStore(store, bytes(store), last -> page(store, last)))
          .toList();
    }

    @Override
    public Predicate<NodeId> allowedOsds(VolumeId volume) {
      return osd -> !excluded.contains(osd);
    }

    @Override
    public boolean mayBePinned(FileId file) {
      return pinned.contains(file.inode());
    }

    @Override
    public Result<ReplicasStatus> move(IndexedFile file, OsdId from, Optional<OsdId> to) {
      if (refuses) {
        moves.add(file.id().inode());
        return Result.failed(Errno.ENOSPC, "no target");
      }
      files(from).remove(file.id().inode());
      files(to.orElse(OsdId.ofSet(2))).put(file.id().inode(), file.bytes());
      moves.add(file.id().inode());
      return Result.ok(new ReplicasStatus(1, 1, file.bytes()));
    }

    @Override
    public boolean servesClients() {
      return false;
    }

    @Override
    public boolean rebuildsShards() {
      return false;
    }

    @Override
    public boolean isStopping() {
      return false;
    }

    @Override
    public long nanos() {
      return nanos;
    }
  }

  private NavigableMap<Long, Long> files(OsdId store) {
    return stores.computeIfAbsent(store, _ -> new ConcurrentSkipListMap<>());
  }

  private List<IndexedFile> page(OsdId store, Optional<FileId> last) {
    return files(store).tailMap(last.map(FileId::inode).orElse(0L), false).entrySet().stream()
        .limit(50)
        .map(e -> new IndexedFile(new FileId(VOLUME, e.getKey()), e.getValue()))
        .toList();
  }

  private long bytes(OsdId store) {
    return files(store).values().stream().mapToLong(b -> b).sum();
  }

  private void fill(OsdId store, double bytes) {
    for (long stored = 0; stored < bytes; ) {
      long size = random.nextLong(1, 16 * MIB);
      files(store).put(++inodes, size);
      stored += size;
    }
  }

  private Osd add(double fill) {
    osds.add(new Osd());
    fill(osds.getLast().id, fill * DISK);
    return osds.getLast();
  }

  private void addSet(double bounds) {
    sets =
        List.of(
            new ReplicaSet(
                1,
                PartitionRecord.first(
                    Stream.of(add(0), add(0), add(0)).map(o -> o.id.node()).toList()),
                false,
                List.of(),
                0));
    fill(SET, bounds * BOUND);
  }

  /** Returns the files that have moved. */
  private List<Long> run() throws InterruptedException {
    moves.clear();
    for (int round = 0; round < 60; round++) {
      nanos += DiskBalance.ROUND.toNanos();
      view =
          new ClusterView(
              ViewVersion.NONE,
              osds.stream().map(Osd::report).toList(),
              List.of(),
              Optional.empty(),
              ProtocolVersions.NEWEST,
              sets);
      for (Osd osd : osds) {
        osd.balancer.round();
      }
    }
    return moves;
  }

  @Test
  void unequalDisksConvergeAndNoFileMovesTwice() {
    SeededSimulationRunner.each(10, seed -> new FileBalancerSimTest().converge(seed));
  }

  private void converge(long seed) throws InterruptedException {
    random = new Random(seed);
    for (int i = random.nextInt(3, 14); i > 0; i--) {
      add(random.nextDouble(0.6, 0.95));
    }
    add(0).capacity = DISK / 2;
    add(0).capacity = random.nextLong(DISK, 2 * DISK);

    assertThat(run()).doesNotHaveDuplicates();
    DoubleSummaryStatistics fills =
        DiskBalance.usableDisks(view).stream()
            .mapToDouble(DiskBalance.Disk::fill)
            .summaryStatistics();
    assertThat(fills.getMax() - fills.getMin()).isLessThan(0.06);
    assertThat(run()).isEmpty();
  }

  @Test
  void leavesNearlyEmptyDisksAlone() throws InterruptedException {
    add(0.2);
    add(0.002).foreignBytes = DISK / 2;
    add(0);

    assertThat(run()).isEmpty();
  }

  @Test
  void movesNothingWithinAFileSystem() throws InterruptedException {
    long used = bytes(add(0.8).id);
    add(0).foreignBytes = used - DISK / 128;

    assertThat(run()).isEmpty();
  }

  @Test
  void keepsPinsAndPolicies() throws InterruptedException {
    add(0.8);
    add(0);
    excluded.add(add(0).id.node());
    pinned.addAll(List.of(1L, 2L));

    assertThat(run()).isNotEmpty().doesNotContainAnyElementsOf(pinned);
    assertThat(bytes(osds.getLast().id)).isZero();
  }

  @Test
  void waitsForMaintenanceAndBackfill() throws InterruptedException {
    addSet(5);
    add(0.9).maintenanceEnd = 1;
    assertThat(run()).isEmpty();

    osds.getLast().maintenanceEnd = 0;
    sets =
        List.of(
            sets.getFirst()
                .wanting(osds.stream().skip(1).map(o -> o.id.node()).toList(), Optional.empty()));
    assertThat(run()).isEmpty();
  }

  @Test
  void shrinksAnOversizedSetToItsBoundOnceThereIsAnotherOsd() throws InterruptedException {
    addSet(10);
    assertThat(run()).isEmpty();

    add(0);
    assertThat(run()).isNotEmpty();
    assertThat(bytes(SET)).isBetween(BOUND - 16 * MIB, BOUND);

    fill(SET, 0.5 * BOUND);
    assertThat(run()).isEmpty();
  }

  @Test
  void shrinksADegradedSetThatFitsNowhere() throws InterruptedException {
    addSet(1.7);
    osds.getLast().isGone = true;
    Osd spare = add(0);
    assertThat(run()).isEmpty();

    spare.foreignBytes = DISK - 2 * BOUND;
    pinned.addAll(files(SET).keySet());
    assertThat(run()).isNotEmpty();
    assertThat(bytes(SET)).isLessThanOrEqualTo(BOUND);
  }

  @Test
  void shrinksASetWhoseMoveIsStuckOnAFullDisk() throws InterruptedException {
    addSet(10);
    add(0).foreignBytes = DISK;
    sets =
        List.of(
            sets.getFirst()
                .wanting(osds.stream().skip(1).map(o -> o.id.node()).toList(), Optional.empty()));

    assertThat(run()).isNotEmpty();
  }

  @Test
  void movesEvenTheLastFileThatExceedsTheBound() throws InterruptedException {
    addSet(0);
    add(0);
    for (long inode = 1; inode <= 4; inode++) {
      files(SET).put(inode, 3 * BOUND);
    }

    assertThat(run()).hasSize(4);
  }

  @Test
  void asksRarelyWhileNoSetTakesFiles() throws InterruptedException {
    addSet(0);
    add(0);
    for (long inode = 1; inode <= 20; inode++) {
      files(SET).put(inode, BOUND);
    }
    refuses = true;
    assertThat(run()).hasSizeBetween(1, 10);

    refuses = false;
    assertThat(run()).hasSize(19);
  }
}
