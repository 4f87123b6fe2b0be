package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.snapshot.SnapshotSet;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.lsm.Durability;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.osd.replicaset.ReplicaSetHealingCoordinator;
import io.troupe.osd.replicaset.ReplicaStatusReport;
import io.troupe.osd.replicaset.ReplicaWatermark;
import io.troupe.osd.replicaset.ReplicatedDisk;
import io.troupe.osd.replicaset.ReplicationFlowControl;
import io.troupe.testkit.SeededSimulationRunner;
import io.troupe.transport.ReadRedirect;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Simulates a set of three OSDs whose disks lose unsynced data and whose network loses messages.
 * One member at a time is unreachable, restarts, suffers bit rot, fills up, is restored from a
 * backup, or is replaced, and any other may become master. All synced data must survive, and reads
 * must return only data that was written.
 */
class ReplicaSetSimTest {
  private static final int SEEDS = 350;
  private static final int STEPS = 120;

  /** Preserved blocks make each check of a member slower. */
  private static final int STEPS_WITH_SNAPSHOTS = 40;

  /** Three members, and a fourth during a replacement. */
  private static final int NODES = 4;

  /** Below the limit of writes in flight to a member. */
  private static final int MAX_DELAYED = 8;

  /** More steps than any member needs to heal or reclaim. */
  private static final int STEPS_TO_FINISH = 500;

  private static final int OBJECT = 16 * 4096;
  private static final int OBJECTS = 3;
  private static final int FILES = 2;
  private static final int BLOCK = BlockMap.BLOCK_BYTES;
  private static final OsdId SET = OsdId.ofSet(1);
  private static final ReplicaLocation LOCATION =
      new ReplicaLocation(new StripingPolicy(OBJECT, 1), List.of(SET));

  private static final ExecutorService REPLY_THREADS =
      Executors.newCachedThreadPool(Thread.ofPlatform().daemon().factory());

  private static final LongAdder REDIRECTED_READS = new LongAdder();

  @Test
  void syncedDataSurvivesTheLossOfAnyMember() {
    SeededSimulationRunner.each(SEEDS, seed -> new Simulation(seed, Mutant.NONE).go());
    assertThat(REDIRECTED_READS.sum()).isPositive();
  }

  @Test
  void twoReplicasWithAWitnessLoseNothingWhileTheyTakeTurns() {
    SeededSimulationRunner.each(SEEDS, seed -> new Simulation(seed, Mutant.NONE, true).go());

    assertThat(
            SeededSimulationRunner.anyFails(
                41, 300, seed -> new Simulation(seed, Mutant.ABSENT_IS_LOST).go()))
        .isTrue();
  }

  @Test
  void snapshotsSurviveTheLossOfAnyMember() {
    SeededSimulationRunner.each(
        SEEDS, seed -> new Simulation(seed, Mutant.NONE).withSnapshots().go());
  }

  @Test
  void membersHealAndReclaimThroughTheSegmentIndex() {
    SeededSimulationRunner.each(
        SEEDS / 2,
        seed -> new Simulation(seed, Mutant.NONE).withSnapshots().withSegmentIndex().go());
  }

  @Test
  void aMemberFetchesAMissedBlockThatIsPreservedMeanwhile() throws Exception {
    new Simulation(1, Mutant.NONE).withSnapshots().overwriteDuringHealing();
  }

  @Test
  void detectsEachDisabledRule() {
    for (Mutant m : Mutant.values()) {
      if (m != Mutant.NONE && m != Mutant.ABSENT_IS_LOST) {
        long first = m == Mutant.VOTES_TOO_EARLY ? 113 : 1; // saves a long search
        assertThat(
                SeededSimulationRunner.anyFails(first, 1_000, seed -> new Simulation(seed, m).go()))
            .as(m.name())
            .isTrue();
      }
    }
  }

  /** An injected bug that the simulation must detect. */
  private enum Mutant {
    NONE,
    /** One of two replicas is declared lost although it was not decommissioned. */
    ABSENT_IS_LOST,
    /** Members acknowledge syncs without syncing. */
    COPIES_NOT_SYNCED,
    /** A restarted member keeps its incarnation. */
    SAME_INCARNATION,
    /** Members do not fetch what they lack. */
    NOT_REFILLED,
    /** A member counts as complete as soon as it has the log. */
    VOTES_TOO_EARLY,
    /** Only reads detect bit rot. */
    NOT_SCRUBBED,
    /** Redirected readers ignore checksum errors. */
    TRUSTED,
    /** A restored copy keeps its newer watermark. */
    NOT_MARKED,
    /** A member's confirmations stay valid after its restart. */
    RESTART_NOT_DOUBTED,
    /** A full member acknowledges writes that it has dropped. */
    FULL_TAKES_ALL,
    /** A checkpoint covers blocks that are not committed yet. */
    SETTLED_TOO_EARLY,
    /** Members do not see which objects the log changes. */
    CHANGES_NOT_OBSERVED,
    /** Members read their index while a snapshot is being installed. */
    READS_PARTIAL_INDEX,
    /** Members keep the blocks that were deleted while they were unreachable. */
    NOT_RECLAIMED
  }

  private static final class Simulation {
    private final Random random;
    private final Mutant mutant;
    private final SimSegmentDisk[] disks = new SimSegmentDisk[NODES];
    private final SimReplicaSetMember[] nodes = new SimReplicaSetMember[NODES];
    private long now;
    private SimIndexRecordStore records = new SimIndexRecordStore();
    private final List<Integer> voters = new ArrayList<>(List.of(0, 1, 2));

    /** The joining member that is being backfilled, or -1. */
    private int learner = -1;

    /** The member that leaves once the learner votes, or -1. */
    private int leaving = -1;

    /** How often each node has joined. */
    private final int[] joined = new int[NODES];

    private int unreachable = -1;

    /** Whether the unreachable member counts as lost if it is being replaced. It still returns. */
    private boolean isDeclaredLost;

    private boolean dropsMessages;

    /** Earlier states of the disks. */
    private final Map<Integer, SimSegmentDisk> backups = new HashMap<>();

    /** The member whose disk is full, or -1. */
    private int full = -1;

    /** The number of the master's waits or writes until space is freed. */
    private int fullFor;

    /** Whether a backfill is running, with concurrent writes. */
    private boolean isBackfilling;

    private boolean listsLearner;

    /** Whether requests may be delayed for long before they run. */
    private boolean mayBeLate;

    private final List<Runnable> late = new ArrayList<>();
    private int master;
    private int leaderships;
    private ReplicatedDisk disk;
    private ObjectStore store;
    private ReplicaSetHealingCoordinator monitor;
    private final FileDataHandle[] files = new FileDataHandle[FILES];

    /**
     * A redirect that its reader may follow late.
     *
     * @param content the data at the time of the redirect
     */
    private record Redirect(List<ReadRedirect.BlockRun> to, byte[] content) {}

    private static final int MAX_REDIRECTS = 8;
    private final List<Redirect> redirects = new ArrayList<>();

    /** A separate generator, so that readers do not affect the other choices. */
    private final Random readers;

    /** The values that each block may hold, from the synced one to the newest. */
    private final List<List<byte[]>> blocks = new ArrayList<>();

    /** Two replicas, either of which syncs alone while the other is unreachable. */
    private final boolean hasWitness;

    private boolean takesSnapshots;
    private boolean indexesSegments;
    private Optional<Runnable> beforeNextFetch = Optional.empty();
    private SnapshotSet set = SnapshotSet.NONE;

    /** The blocks of each snapshot. */
    private final Map<Integer, List<byte[]>> snapshots = new TreeMap<>();

    Simulation(long seed, Mutant mutant) throws IOException, ObjectStoreException {
      this(seed, mutant, mutant == Mutant.ABSENT_IS_LOST);
    }

    Simulation(long seed, Mutant mutant, boolean hasWitness)
        throws IOException, ObjectStoreException {
      this.hasWitness = hasWitness;
      if (hasWitness) {
        voters.removeLast();
      }
      this.random = new Random(seed);
      this.readers = new Random(~seed);
      this.mutant = mutant;
      for (int i = 0; i < disks.length; i++) {
        disks[i] = new SimSegmentDisk(random.nextLong());
        start(i, new SimIndexRecordStore());
        nodes[i].runsOldRelease = seed % 4 == 0; // until it restarts or serves
      }
      for (int b = 0; b < FILES * OBJECTS * OBJECT / BLOCK; b++) {
        blocks.add(new ArrayList<>(List.of(new byte[BLOCK])));
      }
      serve(0);
    }

    Simulation withSegmentIndex() {
      indexesSegments = true;
      return this;
    }

    Simulation withSnapshots() {
      takesSnapshots = true;
      Arrays.stream(nodes).forEach(node -> node.runsOldRelease = false);
      return this;
    }

    void go() throws Exception {
      for (int i = 0; i < (takesSnapshots ? STEPS_WITH_SNAPSHOTS : STEPS); i++) {
        dropsMessages = random.nextInt(4) == 0;
        if (random.nextInt(4) == 0) {
          deliverDelayed();
        }
        step(random.nextInt(111));
        if (indexesSegments && random.nextInt(4) == 0) {
          store.indexSegmentsWhen(() -> true);
          records.requireCorrectSegmentIndex();
        }
        if (takesSnapshots && random.nextInt(12) == 0) {
          takeSnapshot();
        }
        if (readers.nextInt(3) == 0) {
          redirectReader(readers.nextInt(FILES));
        }
        if (!redirects.isEmpty() && readers.nextInt(4) == 0) {
          followRedirect(redirects.remove(readers.nextInt(redirects.size())));
        }
      }
      unreachable = -1;
      dropsMessages = false;
      freeSpace();
      verify();
      syncAll();
      if (mutant != Mutant.NOT_REFILLED) {
        converge();
        requireEqualCopies();
        requireNothingLeft();
        injectBitRot();
      }
      // All members are complete now, so two may be lost.
      int last = voters.get(random.nextInt(voters.size()));
      for (int i = 0; i < NODES; i++) {
        if (i != last) {
          loseDisk(i);
        }
      }
      serve(last);
      verify();
      verifySnapshots();
    }

    void overwriteDuringHealing() throws IOException {
      unreachable = 1;
      fillFirstObject(1);
      takeSnapshot();
      unreachable = -1;
      beforeNextFetch =
          Optional.of(
              () -> {
                fillFirstObject(2);
                nodes[1].follow(records, Integer.MAX_VALUE);
              });

      converge();

      assertThat(beforeNextFetch).isEmpty();
      assertThat(records.versions()).hasSize(1);
      assertThat(nodes[1].holdsAll(records)).isTrue();
    }

    private void fillFirstObject(int value) {
      try {
        FileDataHandleSteps.fill(files[0], 0, 0, OBJECT, value);
      } catch (ObjectStoreException e) {
        throw new AssertionError(e);
      }
      sync(0);
    }

    /** Keeps three snapshots, and does not trim the removed ones. */
    private void takeSnapshot() {
      syncAll();
      if (Arrays.stream(files).noneMatch(FileDataHandle::isDirty)) {
        if (set.live().size() == 3) {
          snapshots.remove(set.live().getFirst());
          set = SnapshotRequests.without(set, set.live().getFirst());
        }
        set = SnapshotRequests.plusOne(set);
        SnapshotRequests.install(files[0], () -> false, set);
        snapshots.put(set.last(), blocks.stream().map(List::getLast).toList());
      }
    }

    private void verifySnapshots() throws ObjectStoreException {
      MemorySegment scratch = MemorySegment.ofArray(new byte[BLOCK]);
      int perObject = OBJECT / BLOCK;
      for (Map.Entry<Integer, List<byte[]>> snapshot : snapshots.entrySet()) {
        for (int b = 0; b < blocks.size(); b++) {
          MemorySegment is =
              files[b / perObject / OBJECTS]
                  .versions()
                  .locate(snapshot.getKey(), b / perObject % OBJECTS, b % perObject * BLOCK, BLOCK)
                  .read(scratch);
          assertThat(is.mismatch(MemorySegment.ofArray(snapshot.getValue().get(b))))
              .as("block %d of snapshot %d", b, snapshot.getKey())
              .isNegative();
        }
      }
    }

    /** A member that counts as complete has all referenced blocks on its disk, before any scrub. */
    private void requireEqualCopies() throws IOException {
      for (int i : members()) {
        if (i != unreachable && monitor.isComplete(node(i))) {
          assertThat(nodes[i].holdsAll(records)).as("member %d is complete", i).isTrue();
        }
      }
    }

    private List<Integer> members() {
      return IntStream.range(0, NODES)
          .filter(i -> i == learner || voters.contains(i))
          .boxed()
          .toList();
    }

    private void start(int i, SimIndexRecordStore index) {
      long incarnation = mutant == Mutant.SAME_INCARNATION ? 0 : random.nextLong();
      nodes[i] =
          new SimReplicaSetMember(
              node(i), "" + joined[i], disks[i], index, incarnation, new Links(i), () -> now);
      nodes[i].observesChanges = mutant != Mutant.CHANGES_NOT_OBSERVED;
    }

    private void syncAll() {
      for (int f = 0; f < FILES; f++) {
        sync(f);
      }
    }

    /** Without faults, all members become complete. */
    private void converge() {
      syncAll();
      deliverDelayed();
      for (int i = 0; !round(true) || i == 0; i++) {
        assertThat(i).as("rounds until all are complete").isLessThan(20);
      }
    }

    /** Lets the members and the master work, and returns whether all members are complete. */
    private boolean round(boolean isThorough) {
      now +=
          Duration.ofSeconds(isThorough ? 20 : random.nextInt(8) == 0 ? 700 : random.nextInt(8))
              .toNanos();
      if (mutant == Mutant.SETTLED_TOO_EARLY) {
        var unused =
            store
                .allocations()
                .publish(new ReplicaHealingCheckpoint(store.allocations().end(), 0, Map.of(), 0));
      }
      for (int i : members()) {
        work(
            i,
            isThorough || random.nextBoolean() ? STEPS_TO_FINISH : random.nextInt(3),
            !isThorough && i != master && random.nextInt(10) == 0);
      }
      listsLearner = true;
      var unused = monitor.healLegacyMembers();
      monitor.step();
      listsLearner = false;
      return unreachable < 0 && members().stream().allMatch(i -> monitor.isComplete(node(i)));
    }

    private void work(int i, int steps, boolean installsSnapshot) {
      SimReplicaSetMember node = nodes[i];
      node.follow(
          records,
          i == unreachable ? 0 : steps == STEPS_TO_FINISH ? Integer.MAX_VALUE : random.nextInt(10));
      node.index.hideObjects(installsSnapshot);
      if (installsSnapshot && mutant != Mutant.READS_PARTIAL_INDEX) {
        node.index.failReads(Optional.of(StoreException.Kind.OVERLOADED));
      }
      node.heal(steps);
      node.reclaim(mutant == Mutant.NOT_RECLAIMED ? 0 : 4 * steps);
      node.index.hideObjects(false);
      node.index.failReads(Optional.empty());
    }

    /** A member that returns frees all blocks that the index does not refer to. */
    private void requireNothingLeft() {
      int member = other();
      restart(member);
      converge();
      assertThat(disks[member].allocatedBlocks()).isLessThanOrEqualTo(records.liveBlocks());
    }

    /**
     * Corrupts one member of a complete set. Readers must not notice, and the damage must be
     * repaired.
     */
    private void injectBitRot() throws IOException, ObjectStoreException {
      dropsMessages = false;
      freeSpace();
      if (unreachable >= 0 || (mutant != Mutant.NONE && mutant != Mutant.NOT_SCRUBBED)) {
        return;
      }
      converge();
      requireEqualCopies();
      int member = voters.get(random.nextInt(voters.size()));
      damage(member);
      readAny(random.nextInt(FILES));
      if (mutant == Mutant.NOT_SCRUBBED) {
        return;
      }
      if (nodes[member].runsOldRelease || (!takesSnapshots && random.nextInt(4) == 0)) {
        check();
      } else {
        isBackfilling = true;
        nodes[member].scrub();
        isBackfilling = false;
        converge();
      }
    }

    private void check() throws ObjectStoreException {
      for (int f = 0; f < FILES; f++) {
        for (long next = 0; next != Long.MAX_VALUE; ) {
          ReplicaExtents checked = files[f].check(next);
          assertThat(checked.damaged() + checked.notCompared()).isZero();
          next = checked.nextObject();
        }
      }
    }

    /** Silently corrupts blocks of one disk. */
    private void damage(int member) throws IOException {
      for (int segment : disks[member].list()) {
        SegmentFileHandle file = disks[member].open(segment);
        for (long at = 0; at < file.sizeBytes(); at += BLOCK) {
          if (random.nextInt(4) == 0) {
            disks[member].corrupt(segment, at + 100, new byte[] {1, 2, 3});
          }
        }
      }
    }

    private void step(int dice) throws Exception {
      int file = random.nextInt(FILES);
      if (dice < 45) {
        write(file);
      } else if (dice >= 108) {
        fillDisk(voters.get(random.nextInt(voters.size())));
      } else if (dice >= 104) {
        restore();
      } else if (dice >= 100) {
        backUp();
      } else if (dice < 65) {
        sync(file);
      } else if (dice < 69) {
        truncate(file);
      } else if (dice < 71) {
        findEnd(file);
      } else if (dice < 73) {
        readAny(file);
      } else if (dice < 78 && mutant != Mutant.NOT_REFILLED) {
        backfill();
      } else if (dice < 84) {
        unreachable = unreachable >= 0 ? -1 : other();
        isDeclaredLost = hasWitness ? mutant == Mutant.ABSENT_IS_LOST : random.nextInt(4) == 0;
      } else if (dice < 88) {
        restart(other());
      } else if (dice < 89) {
        wipeDisk(other());
      } else if (dice < 90) {
        injectBitRot();
      } else if (dice < 96) {
        replaceMember();
      } else {
        failOver();
      }
    }

    /** Runs recovery with concurrent writes and syncs. */
    private boolean backfill() throws IOException {
      isBackfilling = true;
      try {
        boolean isFullyReplicated = false;
        for (int i = random.nextInt(3); i >= 0; i--) {
          isFullyReplicated = round(false);
          requireEqualCopies();
        }
        return isFullyReplicated;
      } finally {
        isBackfilling = false;
      }
    }

    private void writeConcurrently() {
      if (!isBackfilling || random.nextInt(3) > 0) {
        return;
      }
      isBackfilling = false;
      try {
        int file = random.nextInt(FILES);
        write(file);
        sync(file);
      } catch (ObjectStoreException e) {
        throw new AssertionError(e);
      } finally {
        isBackfilling = true;
      }
    }

    private void deliverDelayed() {
      List<Runnable> all = List.copyOf(late);
      late.clear();
      all.forEach(Runnable::run);
    }

    private int other() {
      List<Integer> others = new ArrayList<>(voters);
      others.remove((Integer) master);
      return others.get(random.nextInt(others.size()));
    }

    /**
     * Runs one step of a replacement: a learner joins and votes once it is complete, and another
     * member then leaves with its replica. That node may later rejoin empty.
     */
    private void replaceMember() throws IOException {
      if (learner < 0 && leaving < 0) {
        learner = (hasWitness ? 3 : 6) - voters.stream().mapToInt(i -> i).sum();
        joined[learner]++;
        loseDisk(learner);
        leaving = other();
      } else if (learner >= 0 && isReady(learner)) {
        voters.add(learner);
        learner = -1;
      } else if (learner < 0
          && leaving != master
          && (leaving != unreachable || hasWitness)
          && voters.stream().allMatch(i -> i == leaving || isReady(i))) {
        voters.remove((Integer) leaving);
        loseDisk(leaving);
        leaving = -1;
      } else if (mutant != Mutant.NOT_REFILLED) {
        backfill();
      }
    }

    private boolean isReady(int member) {
      GroupMemberId as = new GroupMemberId(member + "/" + joined[member]);
      return monitor.recoveredPercent(node(member), as) == 100 || mutant == Mutant.VOTES_TOO_EARLY;
    }

    private void loseDisk(int member) {
      disks[member] = new SimSegmentDisk(random.nextLong());
      start(member, new SimIndexRecordStore());
    }

    private void restart(int member) {
      boolean power = random.nextBoolean();
      disks[member] = power ? disks[member].afterPowerLoss() : disks[member].afterKill();
      start(member, nodes[member].index);
    }

    /** Replaces a disk while the other members are complete. */
    private void wipeDisk(int member) throws IOException {
      dropsMessages = false;
      if (unreachable < 0 && mutant != Mutant.NOT_REFILLED && isFullyReplicated()) {
        loseDisk(member);
      }
    }

    private boolean isFullyReplicated() throws IOException {
      if (full < 0 && random.nextBoolean()) {
        converge();
      }
      return backfill();
    }

    private void backUp() throws IOException {
      int member = voters.get(random.nextInt(voters.size()));
      backups.put(member, disks[member].backup());
    }

    /**
     * Restores a backup while the other members are complete. A restored master may be elected
     * again.
     */
    private void restore() throws IOException, ObjectStoreException {
      int member = voters.stream().filter(backups::containsKey).findFirst().orElse(-1);
      dropsMessages = false;
      freeSpace();
      if (unreachable >= 0 || member < 0 || mutant == Mutant.NOT_REFILLED || !isFullyReplicated()) {
        return;
      }
      requireEqualCopies();
      Optional<byte[]> mark = disks[member].readNote("mark");
      disks[member] = Objects.requireNonNull(backups.remove(member));
      if (mutant == Mutant.NOT_MARKED && mark.isPresent()) {
        disks[member].writeNote("mark", mark.get());
      }
      start(member, nodes[member].index);
      if (member == master) {
        records = records.afterKill(random);
        late.clear();
        serve(random.nextBoolean() ? member : other());
        verify();
      }
    }

    private void fillDisk(int member) {
      freeSpace();
      full = member;
      fullFor = 1 + random.nextInt(60);
      disks[member].setFull(true);
    }

    private void freeSpace() {
      if (full >= 0) {
        disks[full].setFull(false);
        full = -1;
      }
    }

    /** The master leaves, and a replica that may have missed its syncs takes over. */
    private void failOverToStaleReplica() throws IOException, ObjectStoreException {
      freeSpace();
      for (int f = 0; f < FILES; f++) {
        sync(f);
      }
      int next = other();
      unreachable = master;
      restart(master);
      records = records.afterKill(random);
      late.clear();
      serve(next);
      for (int f = 0; f < FILES; f++) {
        readAny(f);
      }
      for (int i = random.nextInt(8); i > 0; i--) {
        replaceMember(); // must not remove the only replica of a block
      }
    }

    private void failOver() throws IOException, ObjectStoreException {
      if (hasWitness && (unreachable >= 0 || random.nextBoolean())) {
        failOverToStaleReplica();
        return;
      }
      int before = master;
      int next = other();
      while (next == unreachable) {
        next = other();
      }
      if (unreachable < 0 && !hasWitness) {
        unreachable = random.nextBoolean() ? before : -1;
      }
      restart(before);
      records = records.afterKill(random);
      late.clear();
      serve(next);
      dropsMessages = random.nextBoolean();
      for (int f = 0; f < FILES; f++) {
        readAny(f);
      }
      dropsMessages = false;
      verify();
    }

    private void serve(int next) throws IOException, ObjectStoreException {
      master = next;
      dropsMessages = false;
      records.hold(false);
      nodes[next].lead(records);
      int leadership = ++leaderships;
      disk =
          new ReplicatedDisk(
              new ReplicationFlowControl(1L << 30),
              nodes[next].member,
              new Links(next),
              notes(),
              Duration.ZERO,
              () -> leadership == leaderships && onQuorumWait(),
              why -> {});
      store =
          new ObjectStore(
              SET,
              records,
              List.of(),
              disk,
              new ObjectStore.Sizes(32L * BLOCK, 0, 16 << 10, 0, 0, 16),
              () -> Instant.ofEpochSecond(1_000_000, indexesSegments ? now : 0),
              Runnable::run,
              Runnable::run);
      monitor = new ReplicaSetHealingCoordinator(disk, store);
      for (int f = 0; f < FILES; f++) {
        files[f] = store.open(file(f));
      }
    }

    /** Delivers delayed messages, since a sync calls this while it waits for a majority. */
    private boolean onQuorumWait() {
      if (--fullFor == 0) {
        freeSpace();
      }
      if (!mayBeLate) {
        deliverDelayed();
      }
      return true;
    }

    private static FileId file(int f) {
      return new FileId(new VolumeId(new UUID(7, 7)), f + 2);
    }

    private static NodeId node(int i) {
      return new NodeId(new UUID(0, i + 1));
    }

    private ReplicatedDisk.NoteStore notes() {
      Map<String, byte[]> all = records.notes();
      return new ReplicatedDisk.NoteStore() {
        @Override
        public Optional<byte[]> read(String note) {
          return Optional.ofNullable(all.get(note));
        }

        @Override
        public void write(String note, Optional<byte[]> bytes) {
          bytes.ifPresentOrElse(b -> all.put(note, b), () -> all.remove(note));
        }
      };
    }

    // ---- files

    private void write(int f) throws ObjectStoreException {
      int object = random.nextInt(OBJECTS);
      boolean isLarge = random.nextBoolean(); // large writes are replicated at once
      int first = random.nextInt(isLarge ? 7 : OBJECT / BLOCK);
      int n = isLarge ? 9 : 1 + random.nextInt(Math.min(6, OBJECT / BLOCK - first));
      byte[] bytes = new byte[n * BLOCK];
      new SplittableRandom(random.nextLong()).nextBytes(bytes); // many times as fast
      ChecksumCollisions.sprinkle(bytes);
      mayBeLate = random.nextInt(3) == 0;
      boolean mayBeRefused = full == master;
      try {
        if (random.nextInt(5) == 0) {
          Arrays.fill(bytes, (byte) 0);
          files[f].punch(object, first * BLOCK, bytes.length);
        } else {
          files[f].write(object, first * BLOCK, MemorySegment.ofArray(bytes));
        }
      } catch (ObjectStoreException e) {
        assertThat(mayBeRefused && e.errno() == Errno.ENOSPC).as(e.detail()).isTrue();
        return;
      } finally {
        mayBeLate = false;
      }
      for (int k = 0; k < n; k++) {
        block(f, object, first + k).add(Arrays.copyOfRange(bytes, k * BLOCK, (k + 1) * BLOCK));
      }
    }

    private List<byte[]> block(int f, int object, int b) {
      return blocks.get((f * OBJECTS + object) * (OBJECT / BLOCK) + b);
    }

    private void sync(int f) {
      boolean wasFull = full >= 0;
      CompletableFuture<Void> done = files[f].sync(Durability.SYNC).toCompletableFuture();
      if (commits(f, done, wasFull)) {
        settle(f);
      }
    }

    /** A commit is refused only while a member is full, and is then retried by a later sync. */
    private boolean commits(int f, CompletableFuture<Void> done, boolean wasFull) {
      if (done.isCompletedExceptionally()) {
        assertThat(done.exceptionNow()).hasCauseInstanceOf(NoQuorumException.class);
        assertThat(wasFull || dropsMessages).isTrue();
        files[f].notCommitted();
        return false;
      }
      assertThat(done).isCompleted();
      files[f].committed();
      return true;
    }

    /** Keeps only the newest value of each block. */
    private void settle(int f) {
      for (int o = 0; o < OBJECTS; o++) {
        for (int b = 0; b < OBJECT / BLOCK; b++) {
          List<byte[]> may = block(f, o, b);
          may.subList(0, may.size() - 1).clear();
        }
      }
    }

    /** Truncates to a random size. An unaligned one requires a read of the last block. */
    private void truncate(int f) throws ObjectStoreException {
      int size = 1 + random.nextInt(OBJECTS * OBJECT);
      if (random.nextBoolean()) {
        size = Math.ceilDiv(size, BLOCK) * BLOCK;
      }
      if (full == master) {
        freeSpace(); // a truncate uses the reserve
      }
      CompletableFuture<Void> done;
      boolean wasFull = full >= 0;
      try {
        done =
            files[f].truncate(files[f].truncateEpoch() + 1, size, LOCATION).toCompletableFuture();
      } catch (ObjectStoreException e) {
        requireBusy(e);
        return;
      }
      if (!commits(f, done, wasFull)) {
        return;
      }
      for (int b = size / BLOCK; b < OBJECTS * OBJECT / BLOCK; b++) {
        List<byte[]> may = block(f, b / (OBJECT / BLOCK), b % (OBJECT / BLOCK));
        int kept = Math.max(0, size - b * BLOCK);
        may.add(Arrays.copyOf(Arrays.copyOf(may.getLast(), kept), BLOCK));
      }
      settle(f);
    }

    /** Temporarily unreadable data must not be reported as lost. */
    private void requireBusy(ObjectStoreException e) {
      assertThat(e.errno()).as(e.detail()).isEqualTo(Errno.EBUSY);
      assertThat(dropsMessages || unreachable >= 0).isTrue();
    }

    /** Checks the offset that an append would get. */
    private void findEnd(int f) throws ObjectStoreException {
      int object = random.nextInt(OBJECTS);
      int end = OBJECT;
      while (end > 0 && block(f, object, (end - 1) / BLOCK).getLast()[(end - 1) % BLOCK] == 0) {
        end--;
      }
      try {
        assertThat(files[f].content().endOf(object, 0)).isGreaterThanOrEqualTo(end);
      } catch (ObjectStoreException e) {
        requireBusy(e);
      }
    }

    private void readAny(int f) {
      int object = random.nextInt(OBJECTS);
      int b = random.nextInt(OBJECT / BLOCK);
      MemorySegment scratch = MemorySegment.ofArray(new byte[BLOCK]);
      try {
        byte[] is =
            files[f]
                .content()
                .locate(object, b * BLOCK, BLOCK)
                .read(scratch)
                .toArray(ValueLayout.JAVA_BYTE);
        assertThat(block(f, object, b)).anyMatch(may -> Arrays.equals(may, is));
      } catch (ObjectStoreException e) {
        requireBusy(e);
      }
    }

    /** Creates a redirect for a range, which may end within a block. */
    private void redirectReader(int f) throws ObjectStoreException {
      int first = readers.nextInt(OBJECT / BLOCK);
      int length = (1 + readers.nextInt(OBJECT / BLOCK - first)) * BLOCK - readers.nextInt(BLOCK);
      ObjectReadPlan range =
          files[f].content().locate(readers.nextInt(OBJECTS), first * BLOCK, length);
      Optional<List<ReadRedirect.BlockRun>> places = range.segmentRuns();
      if (places.isEmpty() || redirects.size() == MAX_REDIRECTS) {
        return;
      }
      try {
        MemorySegment is = range.read(MemorySegment.ofArray(new byte[range.scratchBytes()]));
        redirects.add(new Redirect(places.get(), is.toArray(ValueLayout.JAVA_BYTE)));
      } catch (ObjectStoreException e) {
        requireBusy(e);
      }
    }

    /** Follows a redirect to a random node, since correctness must not depend on the choice. */
    private void followRedirect(Redirect reader) {
      int member = readers.nextInt(NODES);
      MemorySegment memory = MemorySegment.ofArray(new byte[reader.content.length]);
      ReadRedirect.FetchResult fetchResult =
          new ReadRedirect(
                  node(member),
                  0,
                  new ObjectIoResult.Read(reader.content.length, 0, 0, false, OptionalInt.empty()),
                  reader.to)
              .fetch(
                  1,
                  (target, o, at, into) -> read(member, (int) target.file().inode(), o, at, into),
                  memory)
              .toCompletableFuture()
              .join();
      if (fetchResult == ReadRedirect.FetchResult.RIGHT
          || (fetchResult == ReadRedirect.FetchResult.WRONG && mutant == Mutant.TRUSTED)) {
        assertThat(memory.toArray(ValueLayout.JAVA_BYTE)).isEqualTo(reader.content);
        REDIRECTED_READS.increment();
      }
    }

    private CompletionStage<Boolean> read(
        int member, int segment, long object, int offset, MemorySegment into) {
      try {
        boolean isAvailable = member != unreachable && disks[member].list().contains(segment);
        if (isAvailable) {
          disks[member]
              .open(segment)
              .read(object * ReadRedirect.PART + offset, into.asByteBuffer());
        }
        return CompletableFuture.completedFuture(isAvailable);
      } catch (IOException e) {
        return CompletableFuture.completedFuture(false);
      }
    }

    /** Verifies all blocks, and expects their current values from now on. */
    private void verify() throws ObjectStoreException {
      MemorySegment scratch = MemorySegment.ofArray(new byte[OBJECT + BLOCK]);
      for (int f = 0; f < FILES; f++) {
        for (int o = 0; o < OBJECTS; o++) {
          byte[] all =
              files[f].content().locate(o, 0, OBJECT).read(scratch).toArray(ValueLayout.JAVA_BYTE);
          for (int b = 0; b < OBJECT / BLOCK; b++) {
            byte[] is = Arrays.copyOfRange(all, b * BLOCK, (b + 1) * BLOCK);
            List<byte[]> may = block(f, o, b);
            assertThat(may.stream().anyMatch(m -> Arrays.equals(m, is)))
                .as("file %d, object %d, block %d", f, o, b)
                .isTrue();
            may.clear();
            may.add(is);
          }
        }
      }
    }

    // ---- the network

    private final class Links extends SimReplicaSetClient {
      private final int self;

      Links(int self) {
        this.self = self;
      }

      @Override
      public List<Member> peers() {
        return Simulation.this.members().stream()
            .filter(i -> i != self)
            .map(i -> member(i, false))
            .toList();
      }

      @Override
      public List<Member> members() {
        List<Member> members = new ArrayList<>();
        for (int i : voters) {
          if (i != master) {
            members.add(member(i, !hasWitness || i != unreachable));
          }
        }
        if (learner >= 0 && (listsLearner || random.nextInt(8) > 0)) {
          // the learner is sometimes missing from the list
          members.add(member(learner, false));
        }
        return members;
      }

      private Member member(int i, boolean votes) {
        boolean isWanted = i != leaving;
        return new Member(
            node(i),
            votes,
            i != unreachable,
            isWanted,
            !isWanted && i == unreachable && isDeclaredLost,
            false);
      }

      private interface Task {
        void run() throws IOException;
      }

      /**
       * Runs a task on another thread, as real replies arrive. Only occasionally, because it is
       * slow.
       */
      private void byAnotherThread(Task task) throws IOException {
        if (random.nextInt(100) > 0) {
          task.run();
          return;
        }
        try {
          REPLY_THREADS
              .submit(
                  () -> {
                    task.run();
                    return true;
                  })
              .get();
        } catch (ExecutionException e) {
          if (e.getCause() instanceof IOException io) {
            throw io;
          }
          throw new IllegalStateException(e);
        } catch (InterruptedException e) {
          throw new IllegalStateException(e);
        }
      }

      @Override
      <T> CompletionStage<T> ask(NodeId member, RemoteCall<T> remoteCall) {
        int i = (int) member.uuid().getLeastSignificantBits() - 1;
        boolean lost = dropsMessages && random.nextInt(3) == 0;
        writeConcurrently();
        if (takesSnapshots && isBackfilling && self != unreachable) {
          nodes[self].follow(
              records, Integer.MAX_VALUE); // the block that is being fetched may move to a version
        }
        CompletableFuture<T> answer = new CompletableFuture<>();
        try {
          if (i == unreachable || self == unreachable || (lost && random.nextBoolean())) {
            throw new IOException("no answer");
          }
          byAnotherThread(() -> answer.complete(remoteCall.runOn(nodes[i])));
          if (lost) {
            throw new IOException("no answer, though it was done");
          }
          return answer;
        } catch (IOException e) {
          return CompletableFuture.failedFuture(e);
        }
      }

      private CompletionStage<Long> writeNow(
          NodeId member, int segment, long offset, MemorySegment bytes) {
        return mutant == Mutant.FULL_TAKES_ALL && member.equals(node(full))
            ? request(member, m -> {})
            : super.write(member, segment, offset, bytes);
      }

      @Override
      public CompletionStage<Long> write(
          NodeId member, int segment, long offset, MemorySegment bytes) {
        if (!mayBeLate || late.size() == MAX_DELAYED || random.nextInt(4) == 0) {
          return writeNow(member, segment, offset, bytes);
        }
        CompletableFuture<Long> answer = new CompletableFuture<>();
        late.add(
            () ->
                writeNow(member, segment, offset, bytes)
                    .whenComplete(
                        (incarnation, failure) -> {
                          if (failure == null) {
                            answer.complete(incarnation);
                          } else {
                            answer.completeExceptionally(failure);
                          }
                        }));
        return answer;
      }

      @Override
      public CompletionStage<Void> read(
          NodeId member, int segment, long offset, MemorySegment into) {
        Optional<Runnable> first = beforeNextFetch;
        beforeNextFetch = Optional.empty();
        first.ifPresent(Runnable::run);
        return super.read(member, segment, offset, into);
      }

      @Override
      public CompletionStage<Long> sync(NodeId member, int segment) {
        return mutant == Mutant.COPIES_NOT_SYNCED
            ? request(member, m -> {})
            : super.sync(member, segment);
      }

      @Override
      public CompletionStage<ReplicaStatusReport> report(NodeId member) {
        return super.report(member)
            .thenApply(
                r ->
                    mutant == Mutant.RESTART_NOT_DOUBTED && r.healsItself()
                        ? new ReplicaStatusReport(
                            new ReplicaWatermark(r.state().replicaId(), 0, 0, 0, true),
                            true,
                            r.progress(),
                            r.health(),
                            false)
                        : r);
      }
    }
  }
}
