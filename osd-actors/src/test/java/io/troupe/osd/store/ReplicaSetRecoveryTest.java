package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.Durability;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.osd.replicaset.PeerSegmentClient;
import io.troupe.osd.replicaset.ReplicaSetHealingCoordinator;
import io.troupe.osd.replicaset.ReplicatedDisk;
import io.troupe.osd.replicaset.ReplicationFlowControl;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests recovery in a replica set under successive faults, and when members may become voters or
 * leave.
 */
final class ReplicaSetRecoveryTest {
  private static final int BLOCK = 4096;
  private static final int OBJECT = 8 * BLOCK;
  private static final int A = 0;
  private static final int E = 1;
  private static final int D = 2;
  private static final FileId FILE = new FileId(new VolumeId(new UUID(7, 7)), 2);

  private final SimSegmentDisk[] disks = {
    new SimSegmentDisk(1), new SimSegmentDisk(2), new SimSegmentDisk(3)
  };

  private final SimReplicaSetMember[] nodes = new SimReplicaSetMember[3];
  private long starts;
  private long now;
  private long segmentBlocks = 32;
  private boolean changesOrder;
  private boolean areOthersFull;

  /** Bytes that members have read from others, and that they have written to others. */
  private long fetched;

  private long pushed;

  /** The memory of the last read from another member. */
  private MemorySegment fetchedInto = MemorySegment.NULL;

  /** The members that are missing in a stale view of the DIR. */
  private List<NodeId> unlisted = List.of();

  /** All members but the master. */
  private final Map<Integer, PeerSegmentClient.Member> members = new TreeMap<>();

  private final SimIndexRecordStore records = new SimIndexRecordStore();

  private ObjectStore store;
  private ReplicaSetHealingCoordinator monitor;

  /** The bursts that a member heals in one step. */
  private int bursts = 1000;

  ReplicaSetRecoveryTest() throws IOException {
    for (int i = 0; i < nodes.length; i++) {
      start(i, disks[i]);
    }
    put(E, true, true, true, false);
    serve();
  }

  private static NodeId node(int i) {
    return new NodeId(new UUID(0, i + 1));
  }

  private void put(int i, boolean votes, boolean reachable, boolean wanted, boolean isLost) {
    members.put(i, new PeerSegmentClient.Member(node(i), votes, reachable, wanted, isLost, false));
  }

  /** Starts a new master on node A. */
  private void serve() throws IOException {
    Map<String, byte[]> all = records.notes();
    nodes[A].lead(records);
    ReplicatedDisk disk =
        new ReplicatedDisk(
            new ReplicationFlowControl(1L << 30),
            nodes[A].member,
            new Links(A),
            new ReplicatedDisk.NoteStore() {
              @Override
              public Optional<byte[]> read(String note) {
                return Optional.ofNullable(all.get(note));
              }

              @Override
              public void write(String note, Optional<byte[]> bytes) {
                bytes.ifPresentOrElse(b -> all.put(note, b), () -> all.remove(note));
              }
            },
            Duration.ZERO,
            () -> true,
            why -> {});
    store =
        new ObjectStore(
            OsdId.ofSet(1),
            disk.watched(records),
            List.of(),
            disk,
            new ObjectStore.Sizes(segmentBlocks * BLOCK, 0, 16 << 10, 0, 0, 16),
            () -> Instant.ofEpochSecond(1_000_000),
            Runnable::run,
            Runnable::run);
    monitor = new ReplicaSetHealingCoordinator(disk, store);
  }

  private static byte[] content(int object) {
    byte[] bytes = new byte[OBJECT];
    new Random(object + 5).nextBytes(bytes);
    return bytes;
  }

  private void write(int objects) throws Exception {
    FileDataHandle file = store.open(FILE);
    for (int o = 0; o < objects; o++) {
      file.write(o, 0, MemorySegment.ofArray(content(o)));
    }
    assertThat(file.sync(Durability.SYNC).toCompletableFuture()).isCompleted();
    file.committed();
    file.release();
  }

  private byte[] read(int object) throws ObjectStoreException {
    return store
        .open(FILE)
        .content()
        .locate(object, 0, OBJECT)
        .read(MemorySegment.ofArray(new byte[OBJECT + BLOCK]))
        .toArray(ValueLayout.JAVA_BYTE);
  }

  @Test
  void aFollowerSoonFreesWhatThePreviousMasterNeverCommitted() throws Exception {
    write(1);
    store.indexSegmentsWhen(() -> true);
    steps(3);
    FileDataHandle file = store.open(FILE);
    for (int o = 1; o < 20; o++) {
      file.write(o, 0, MemorySegment.ofArray(content(o)));
    }
    assertThat(disks[E].allocatedBlocks()).isGreaterThan(records.liveBlocks());

    serve();
    steps(3);

    assertThat(disks[E].allocatedBlocks()).isEqualTo(records.liveBlocks());
    assertThat(nodes[E].holdsAll(records)).isTrue();
  }

  private void steps(int n) {
    for (int i = 0; i < n; i++) {
      now += Duration.ofSeconds(20).toNanos();
      monitor.step();
      for (int m = 0; m < nodes.length; m++) {
        if (isReachable(m)) {
          nodes[m].follow(records, Integer.MAX_VALUE);
          nodes[m].heal(bursts);
          nodes[m].reclaim(1000);
        }
      }
      while (monitor.healLegacyMembers().isPresent()) {}
      monitor.step();
    }
  }

  private boolean isReachable(int i) {
    return i == A || (members.containsKey(i) && members.get(i).isReachable());
  }

  /** Corrupts the first block of the master's last segment, which holds the first object. */
  private void corruptMasterCopy() throws IOException {
    SegmentFileHandle own = disks[A].open(Collections.max(disks[A].list()));
    own.write(0, ByteBuffer.wrap(new byte[BLOCK]));
  }

  @Test
  void waitsForALeavingMemberThatMayHaveTheLastGoodCopy() throws Exception {
    write(2);
    steps(3);
    corruptMasterCopy();
    put(D, false, true, true, false);
    put(E, true, false, false, false); // E is restarting

    steps(2);
    assertThat(monitor.isComplete(node(D))).isFalse();

    put(E, true, true, false, false);
    steps(2);
    assertThat(monitor.isComplete(node(D))).isTrue();
    members.remove(E);
    assertThat(read(0)).isEqualTo(content(0));
  }

  @Test
  void fetchesSkippedBlocksWhenALostMemberReturns() throws Exception {
    write(2);
    steps(3);
    corruptMasterCopy();
    put(D, false, true, true, false);
    put(E, true, false, false, true);

    steps(2);
    assertThat(monitor.isComplete(node(D))).as("somebody has to take its place").isTrue();

    put(E, true, true, false, false);
    assertThat(monitor.isComplete(node(D))).as("E must not go now").isFalse();
    steps(2);
    assertThat(monitor.isComplete(node(D))).isTrue();
    members.remove(E);
    assertThat(read(0)).isEqualTo(content(0));
  }

  @Test
  void fetchesFromALostMemberThatReturnsDuringBackfill() throws Exception {
    int objects = 30;
    write(objects);
    serve();
    steps(3);
    disks[A].open(Collections.min(disks[A].list())).write(0, ByteBuffer.wrap(new byte[BLOCK]));
    put(D, false, true, true, false);
    put(E, true, false, false, true);
    fetched = 0;
    bursts = 3;
    steps(1);
    assertThat(monitor.isComplete(node(D))).isFalse();
    assertThat(fetched).as("it has passed the first object").isPositive();

    put(E, true, true, false, false);
    bursts = 1000;
    steps(4);
    assertThat(monitor.isComplete(node(D))).isTrue();
    members.remove(E);

    for (int o = 0; o < objects; o++) {
      assertThat(read(o)).isEqualTo(content(o));
    }
  }

  @Test
  void aRestartedMemberReadsOnlyTheObjectsOfChangedSegments() throws Exception {
    put(D, true, true, true, false);
    write(200);
    store.indexSegmentsWhen(() -> true);
    steps(3);
    put(E, true, false, true, false);
    write(2);

    restartAfterAbsence(E);

    assertThat(nodes[E].index.objectReads()).isLessThan(40);
    assertThat(nodes[E].holdsAll(records)).isTrue();
    assertThat(disks[E].allocatedBlocks()).isEqualTo(records.liveBlocks());
  }

  @Test
  void aMemberThatIsFarBehindHealsPageByPage() throws Exception {
    put(D, true, true, true, false);
    store.indexSegmentsWhen(() -> true);
    steps(3);
    put(E, true, false, true, false);
    write(200);

    restartAfterAbsence(E);

    assertThat(nodes[E].holdsAll(records)).isTrue();
  }

  /** Fills a hole in a segment that E has recorded as clean. */
  private void writeLate() throws Exception {
    write(8);
    write(1);
    store.indexSegmentsWhen(() -> true);
    steps(40);
    assertThat(disks[E].allocatedBlocks()).isEqualTo(records.liveBlocks());
    nodes[E].file(1).write(0, ByteBuffer.wrap(content(0)));
    nodes[E].file(1).force();
    assertThat(disks[E].allocatedBlocks()).isGreaterThan(records.liveBlocks());
  }

  @Test
  void anIdleMemberFreesALateWriteIntoACleanSegment() throws Exception {
    writeLate();

    steps(40);

    assertThat(disks[E].allocatedBlocks()).isEqualTo(records.liveBlocks());
    assertThat(nodes[E].holdsAll(records)).isTrue();
  }

  @Test
  void aRestartedMemberFreesALateWriteIntoACleanSegment() throws Exception {
    writeLate();
    nodes[E].reclaim(1);

    restartAfterAbsence(E);

    assertThat(disks[E].allocatedBlocks()).isEqualTo(records.liveBlocks());
  }

  @Test
  void theFirstRestartAfterTheConversionReadsFewObjects() throws Exception {
    write(200);
    steps(3);
    store.indexSegmentsWhen(() -> true);
    steps(1);

    restartAfterAbsence(E);

    assertThat(nodes[E].index.objectReads()).isLessThan(40);
  }

  @Test
  void theSecondRoundReclaimsTheLastSegmentsAlthoughTheFirstHaveChanged() throws Exception {
    segmentBlocks = 2;
    serve();
    int blocks = 2 * (SegmentCleaner.SEGMENTS_PER_ROUND + 1);
    writeBlocksAndRecount(blocks, 1);
    int last = new SegmentIndex(records).usage().lastKey();
    disks[A].open(last).write(2 * BLOCK, ByteBuffer.wrap(content(0)));
    reclaimOneRound();
    writeBlocksAndRecount(blocks, 2);
    assertThat(disks[A].allocatedBlocks()).isGreaterThan(records.liveBlocks());

    reclaimOneRound();

    assertThat(disks[A].allocatedBlocks()).isEqualTo(records.liveBlocks());
    assertThat(nodes[A].holdsAll(records)).isTrue();
  }

  private void writeBlocksAndRecount(int below, int stride) throws Exception {
    FileDataHandle file = store.open(FILE);
    for (int b = 0; b < below; b += stride) {
      FileDataHandleSteps.fill(file, b / 256, b % 256 * BLOCK, BLOCK, 1);
    }
    FileDataHandleSteps.done(file, file.sync(Durability.SYNC));
    file.release();
    serve();
    store.indexSegmentsWhen(() -> true);
    monitor.step();
  }

  /** A round ends by recording the clean segments. */
  private void reclaimOneRound() throws IOException {
    Optional<ByteBuffer> before = disks[A].readNote("clean").map(ByteBuffer::wrap);
    while (disks[A].readNote("clean").map(ByteBuffer::wrap).equals(before)) {
      assertThat(nodes[A].member.reclaim()).isTrue();
    }
  }

  private void restartAfterAbsence(int member) {
    start(member, disks[member].afterPowerLoss());
    put(member, true, true, true, false);
    steps(3);
    assertThat(monitor.isComplete(node(member))).isTrue();
  }

  @Test
  void rescansIfTooManyObjectsWereSkipped() throws Exception {
    write(30);
    start(A, new SimSegmentDisk(9));
    serve();
    put(E, true, false, false, true);
    steps(2);
    assertThat(monitor.isComplete(node(A))).isTrue();

    put(E, true, true, false, false);
    assertThat(monitor.isComplete(node(A))).isFalse();
    steps(1);

    assertHasAll(A, 30);
  }

  @Test
  void skippedBlocksAreFetchedAfterAChangeOfMaster() throws Exception {
    write(2);
    steps(3);
    corruptMasterCopy();
    serve();
    put(D, false, true, true, false);
    put(E, true, false, false, true);
    steps(20);
    assertThat(monitor.isComplete(node(D))).isTrue();

    serve();
    put(E, true, true, false, false);
    steps(1);
    assertThat(monitor.isComplete(node(D))).isTrue();
    members.remove(E);

    assertThat(read(0)).isEqualTo(content(0));
  }

  @Test
  void rejoinedMemberIsIncompleteUntilItReports() throws Exception {
    GroupMemberId before = new GroupMemberId("before");
    GroupMemberId after = new GroupMemberId("after");
    put(D, true, true, true, false);
    write(2);
    assertThat(monitor.recoveredPercent(node(D), before)).isLessThan(100);
    steps(3);
    assertThat(monitor.recoveredPercent(node(D), before)).isEqualTo(100);

    members.remove(D); // which deletes its copy
    start(D, new SimSegmentDisk(9));
    steps(2);
    put(D, false, true, true, false);

    assertThat(monitor.recoveredPercent(node(D), after)).isLessThan(100);
    steps(1);
    assertThat(monitor.recoveredPercent(node(D), after)).isEqualTo(100);
    members.remove(E);
    corruptMasterCopy();
    assertThat(read(0)).isEqualTo(content(0));
  }

  @Test
  void oneUnavailableBlockDoesNotRepeatTheBackfill() throws Exception {
    int objects = 30;
    write(objects);
    serve();
    steps(3);
    disks[A].open(Collections.min(disks[A].list())).write(0, ByteBuffer.wrap(new byte[BLOCK]));
    put(D, false, true, true, false);
    put(E, true, false, true, false); // E is restarting
    fetched = 0;

    steps(3);
    assertThat(monitor.isComplete(node(D))).isFalse();
    assertThat(fetched).isLessThan(2L * objects * OBJECT);

    put(E, true, true, true, false);
    steps(2);
    assertThat(monitor.isComplete(node(D))).isTrue();
  }

  @Test
  void eachMemberIsAskedForAGoodCopyThoughTheirOrderChanges() throws Exception {
    put(D, true, true, true, false);
    write(2);
    steps(3);
    for (int good : List.of(D, E)) {
      corruptMasterCopy();
      int bad = D + E - good;
      disks[bad]
          .open(Collections.max(disks[bad].list()))
          .write(0, ByteBuffer.wrap(new byte[BLOCK]));
      changesOrder = true;
      assertThat(read(0)).isEqualTo(content(0));
      changesOrder = false;
      byte[] first = Arrays.copyOf(content(0), BLOCK);
      disks[bad].open(Collections.max(disks[bad].list())).write(0, ByteBuffer.wrap(first));
    }
  }

  private static void scrub(ReplicaScrubTask scrub, Duration from, Duration to) {
    for (long now = from.toMillis(); now < to.toMillis(); ) {
      now += 1 + scrub.step(now, false, bytes -> {}).toMillis();
    }
  }

  @Test
  void checkReportsUnverifiedReplicas() throws Exception {
    write(2);
    steps(3);
    assertThat(new FileScrubber(store, FILE).from(0).notCompared()).isZero();

    put(E, true, false, true, false);

    assertThat(new FileScrubber(store, FILE).from(0).notCompared()).isPositive();
  }

  @Test
  void damageIsUndecidedWhileAReplicaIsUnreachable() throws Exception {
    write(2);
    steps(3);
    ReplicaScrubTask scrub = new ReplicaScrubTask(store.copy(), Duration.ofDays(1), 0);
    corruptMasterCopy();
    put(E, true, false, true, false); // E is restarting

    scrub(scrub, Duration.ZERO, Duration.ofHours(20));
    assertThat(scrub.damaged()).isZero();
    assertThatThrownBy(() -> new FileScrubber(store, FILE).from(0))
        .isInstanceOfSatisfying(
            ObjectStoreException.class, e -> assertThat(e.errno()).isEqualTo(Errno.EBUSY));

    put(E, true, true, true, false);
    SegmentFileHandle other = disks[E].open(Collections.max(disks[E].list()));
    ByteBuffer good = ByteBuffer.allocate(BLOCK);
    other.read(0, good);
    other.write(0, ByteBuffer.wrap(new byte[BLOCK]));
    scrub(scrub, Duration.ofHours(20), Duration.ofHours(21));
    assertThat(scrub.damaged()).as("both are bad").isEqualTo(1);

    other.write(0, good.flip());
    scrub(scrub, Duration.ofHours(21), Duration.ofHours(23));
    assertThat(scrub.damaged()).isZero();
    members.remove(E);
    assertThat(read(0)).isEqualTo(content(0));
  }

  private void start(int i, SimSegmentDisk with) {
    start(i, with, "");
  }

  private void start(int i, SimSegmentDisk with, String membership) {
    disks[i] = with;
    nodes[i] =
        new SimReplicaSetMember(
            node(i),
            membership,
            with,
            records.asOf(records.done()),
            ++starts,
            new Links(i),
            () -> now);
  }

  private void assertHasAll(int member, int objects) throws Exception {
    assertThat(monitor.isComplete(node(member))).isTrue();
    start(A, disks[member].afterPowerLoss());
    members.clear();
    serve();
    for (int o = 0; o < objects; o++) {
      assertThat(read(o)).isEqualTo(content(o));
    }
  }

  /** Leaves the only copy of the objects on E. */
  private void writeAndWipeMaster(int objects) throws Exception {
    write(objects);
    steps(3);
    start(A, new SimSegmentDisk(9));
    serve();
  }

  @Test
  void staleDirViewLosesNoBlock() throws Exception {
    write(2);
    put(D, false, true, true, false);
    unlisted = List.of(node(A), node(E));

    steps(2);
    assertThat(monitor.isComplete(node(D))).isFalse();

    unlisted = List.of();
    steps(1);
    assertHasAll(D, 2);
  }

  @Test
  void outageOfAnIdleDiskLosesNoBlock() throws Exception {
    writeAndWipeMaster(2);
    disks[E].failReads(true);
    disks[E].inject(SimSegmentDisk.Fault.IO_ERROR, 0);

    steps(1);
    assertThat(monitor.isComplete(node(A))).isFalse();

    disks[E].failReads(false);
    steps(1);
    assertHasAll(A, 2);
  }

  @Test
  void badSectorsOfTheLastCopyDoNotBlockHealing() throws Exception {
    writeAndWipeMaster(2);
    disks[E].failReads(true);

    steps(1);

    assertThat(monitor.isComplete(node(A))).isTrue();
  }

  @Test
  void unreachableMemberBlocksTheRemovalOfOthers() throws Exception {
    GroupMemberId id = new GroupMemberId("e");
    write(2);
    assertThat(monitor.recoveredPercent(node(E), id)).isLessThan(100);
    steps(2);
    assertThat(monitor.recoveredPercent(node(E), id)).isEqualTo(100);

    put(E, true, false, true, false);
    start(E, new SimSegmentDisk(9));
    steps(1);

    assertThat(monitor.recoveredPercent(node(E), id)).isLessThan(100);
  }

  @Test
  void aMasterWithoutItsBlocksClosesNoArenaPerRead() throws Exception {
    writeAndWipeMaster(1);

    assertThat(read(0)).isEqualTo(content(0));

    assertThat(fetchedInto.byteSize()).isEqualTo(OBJECT);
    assertThat(fetchedInto.scope().isAlive()).isTrue();
  }

  @Test
  void healerPausesUntilTheOnlySourceReturns() throws Exception {
    writeAndWipeMaster(2);
    put(E, true, false, true, false);
    steps(2);
    fetchedInto = MemorySegment.NULL;

    nodes[A].heal(bursts);
    assertThat(fetchedInto.byteSize()).isZero();

    put(E, true, true, true, false);
    nodes[A].heal(bursts);
    assertThat(nodes[A].holdsAll(records)).isTrue();
  }

  @Test
  void aPlainRestartFetchesNothing() throws Exception {
    write(10);
    steps(30);
    write(1);
    fetched = 0;

    start(E, disks[E].afterKill());
    steps(2);

    assertThat(fetched).isZero();
    assertHasAll(E, 10);
  }

  @Test
  void returningMemberIsIncompleteUntilItReports() throws Exception {
    write(2);
    steps(15);
    SimSegmentDisk backup = disks[E].backup();
    write(3);
    steps(15);
    put(E, true, false, true, false);
    steps(1);

    start(E, backup);
    put(E, true, true, true, false);
    assertThat(monitor.isComplete(node(E))).isFalse();

    fetched = 0;
    steps(1);
    assertThat(fetched).isEqualTo(3L * OBJECT);
    assertHasAll(E, 3);
  }

  @Test
  void restoredMasterBackfillsItself() throws Exception {
    write(2);
    steps(15);
    SimSegmentDisk backup = disks[A].backup();
    write(3);
    steps(15);

    start(A, backup);
    serve();
    steps(2);

    assertHasAll(A, 3);
  }

  @Test
  void aBackfillContinuesAfterARestartAndUnderAnotherMaster() throws Exception {
    write(30);
    put(D, false, true, true, false);
    bursts = 1;
    steps(6);
    assertThat(monitor.recoveredPercent(node(D), new GroupMemberId("d"))).isEqualTo(80);

    start(D, disks[D].afterPowerLoss());
    serve();
    steps(2);

    assertThat(fetched).isEqualTo(30L * OBJECT);
    bursts = 1000;
    steps(1);
    assertHasAll(D, 30);
  }

  @Test
  void originalDiskFetchesWritesMadeToItsClone() throws Exception {
    write(2);
    steps(15);
    SimSegmentDisk copy = disks[E].backup();
    write(2);
    steps(15);
    SimSegmentDisk original = disks[E];
    start(E, copy);
    write(3);
    steps(15);

    start(E, original);
    steps(2);

    assertHasAll(E, 3);
  }

  @Test
  void theMasterHealsAMemberOfAnOlderReleaseWhichKeepsItsProgress() throws Exception {
    write(3);
    nodes[D].runsOldRelease = true;
    put(D, false, true, true, false);
    steps(3);
    assertThat(monitor.isComplete(node(D))).isTrue();

    start(D, disks[D].afterPowerLoss());
    assertThat(nodes[D].report().state().completeTo()).isEqualTo(store.allocations().end());
    steps(1);

    assertHasAll(D, 3);
  }

  @Test
  void aChangeOfMasterScansNoIndexAndReadsNoBlocks() throws Exception {
    write(30);
    steps(3);
    write(2);
    int scans = records.scans() + nodes[A].index.scans() + nodes[E].index.scans();

    serve();
    steps(1);

    assertThat(monitor.isComplete(node(A)) && monitor.isComplete(node(E))).isTrue();
    assertThat(records.scans() + nodes[A].index.scans() + nodes[E].index.scans()).isEqualTo(scans);
    assertThat(fetched).isZero();
    assertThat(store.allocations().bytes()).isEqualTo(30L * OBJECT);
  }

  @Test
  void aNewMasterSoonCountsTheWritesAfterTheLastCheckpoint() throws Exception {
    write(3);
    store.indexSegmentsWhen(() -> true);
    steps(3);
    write(30);

    serve();
    steps(3);

    assertThat(store.allocations().bytes()).isEqualTo(30L * OBJECT);
  }

  @Test
  void aCountDoesNotDropUncommittedWritesFromTheSize() throws Exception {
    FileDataHandle file = store.open(FILE);
    file.write(0, 0, MemorySegment.ofArray(content(0)));
    now += Duration.ofHours(1).toNanos();
    steps(3);

    assertThat(file.sync(Durability.SYNC).toCompletableFuture()).isCompleted();
    file.committed();

    assertThat(store.allocations().bytes()).isEqualTo(OBJECT);
  }

  @Test
  void aBackfillListsNoDirectory() throws Exception {
    write(30);
    steps(3);
    put(D, false, true, true, false);
    nodes[D].follow(records, Integer.MAX_VALUE);
    int listings = Arrays.stream(disks).mapToInt(SimSegmentDisk::listings).sum();

    nodes[D].heal(bursts);

    assertThat(Arrays.stream(disks).mapToInt(SimSegmentDisk::listings).sum()).isEqualTo(listings);
    assertThat(nodes[D].holdsAll(records)).isTrue();
  }

  @Test
  void aMemberThatReturnsFetchesWhatItMissedAndFreesWhatWasDeleted() throws Exception {
    put(D, true, true, true, false);
    write(4);
    steps(2);
    put(D, true, false, true, false);
    write(3);
    steps(1);
    pushed = 0;

    put(D, true, true, true, false);
    steps(1);

    assertThat(disks[D].allocatedBlocks()).isEqualTo(4 * OBJECT / BLOCK);
    assertThat(pushed).isZero();
    assertHasAll(D, 4);
  }

  @Test
  void aCopyIsVerifiedAgainUnderANewMembership() throws Exception {
    write(2);
    steps(3);
    loseBlock(E, 1);

    start(E, disks[E].afterKill(), "rejoined");
    steps(1);

    assertHasAll(E, 2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void aSyncWithoutAQuorumIsRefusedAndCanBeRetried(boolean isFull) throws Exception {
    put(D, true, false, true, false);
    put(E, true, isFull, true, false);
    areOthersFull = isFull;
    FileDataHandle file = store.open(FILE);
    file.write(0, 0, MemorySegment.ofArray(content(0)));

    for (int i = 0; i < 2; i++) {
      Throwable refusal = file.sync(Durability.SYNC).toCompletableFuture().exceptionNow();
      assertThat(ObjectStoreException.errnoOf(refusal))
          .isEqualTo(isFull ? Errno.ENOSPC : Errno.EBUSY);
      file.notCommitted();
    }
    assertThat(monitor.reasonToStepDown().isPresent()).isEqualTo(!isFull);

    put(E, true, true, true, false);
    areOthersFull = false;
    assertThat(file.sync(Durability.SYNC).toCompletableFuture()).isCompleted();
    assertThat(nodes[E].holdsAll(records)).isTrue();
  }

  @Test
  void aDamagedIndexIsBusyAndEndsTheMastershipWhileAnotherMemberHasAGoodOne() throws Exception {
    write(1);
    steps(1);
    records.failReads(Optional.of(StoreException.Kind.CORRUPT));

    assertThatThrownBy(() -> read(0))
        .isInstanceOfSatisfying(
            ObjectStoreException.class, e -> assertThat(e.errno()).isEqualTo(Errno.EBUSY));
    assertThat(monitor.reasonToStepDown()).contains("its index is damaged");

    nodes[E].index.failReads(Optional.of(StoreException.Kind.CORRUPT));
    steps(1);
    assertThatThrownBy(() -> read(0))
        .isInstanceOfSatisfying(
            ObjectStoreException.class, e -> assertThat(e.errno()).isEqualTo(Errno.EIO));
    assertThat(monitor.reasonToStepDown()).isEmpty();
    assertThat(monitor.isComplete(node(E))).isFalse();
  }

  @Test
  void aMasterWhoseDiskHangsStepsDown() throws Exception {
    steps(1);
    List<Optional<String>> reasons = new ArrayList<>();
    disks[A].duringForce(
        () -> {
          reasons.add(monitor.reasonToStepDown());
          now += Duration.ofSeconds(10).toNanos();
          reasons.add(monitor.reasonToStepDown());
        });

    write(1);

    assertThat(reasons)
        .containsExactly(Optional.empty(), Optional.of("its data disk does not respond"));
    assertThat(monitor.reasonToStepDown()).isEmpty();
  }

  /** Writes and syncs an object of one block. */
  private void writeBlock(int object) throws Exception {
    FileDataHandle file = store.open(FILE);
    file.write(object, 0, MemorySegment.ofArray(content(object)).asSlice(0, BLOCK));
    assertThat(file.sync(Durability.SYNC).toCompletableFuture()).isCompleted();
    file.committed();
    file.release();
  }

  /** D misses the even ones of twelve blocks, E the odd ones. */
  private void writeToOneAtATime() throws Exception {
    put(D, true, true, true, false);
    steps(2);
    for (int o = 0; o < 12; o++) {
      put(D, true, o % 2 == 1, true, false);
      put(E, true, o % 2 == 0, true, false);
      writeBlock(o);
    }
    put(E, true, false, true, false);
    put(D, true, false, true, false);
    steps(2);
    put(D, true, true, true, false);
  }

  private void corruptMasterBlock(int block) throws IOException {
    byte[] rotten = Arrays.copyOf(content(99), BLOCK);
    disks[A]
        .open(Collections.max(disks[A].list()))
        .write((long) block * BLOCK, ByteBuffer.wrap(rotten));
  }

  private void assertHasBlocks(int member, int objects) throws Exception {
    assertHasAll(member, 0);
    for (int o = 0; o < objects; o++) {
      assertThat(read(o)).startsWith(Arrays.copyOf(content(o), BLOCK));
    }
  }

  @Test
  void recoveryKeepsGoodBlocksBetweenMissingOnes() throws Exception {
    writeToOneAtATime();
    corruptMasterBlock(1);

    steps(2);

    assertHasBlocks(D, 12);
  }

  /** Whichever write or sync fails, the retry must not trust the page cache. */
  @Test
  void masterBackfillIsDurableAfterAnyDiskError() throws Exception {
    int objects = 6;
    for (int after = 0; after < 20; after++) {
      ReplicaSetRecoveryTest set = new ReplicaSetRecoveryTest();
      set.write(objects);
      set.steps(3);
      set.start(A, new SimSegmentDisk(after));
      set.serve();
      assertThat(set.store.allocations().bytes()).isEqualTo((long) objects * OBJECT);
      set.disks[A].inject(SimSegmentDisk.Fault.IO_ERROR, after);
      set.steps(5);
      assertThat(set.store.allocations().bytes()).isEqualTo((long) objects * OBJECT);
      assertThat(set.monitor.isComplete(node(A))).isTrue();

      set.start(A, set.disks[A].afterPowerLoss());
      set.members.clear();
      set.serve();

      for (int o = 0; o < objects; o++) {
        assertThat(set.read(o)).as("object %d, fault %d", o, after).isEqualTo(content(o));
      }
    }
  }

  /** The client's retry then reaches the next master. */
  @Test
  void masterDiskFaultReturnsEbusy() throws Exception {
    FileDataHandle file = store.open(FILE);
    disks[A].inject(SimSegmentDisk.Fault.IO_ERROR, 0);

    assertThatThrownBy(() -> file.write(0, 0, MemorySegment.ofArray(new byte[BLOCK])))
        .isInstanceOfSatisfying(
            ObjectStoreException.class, e -> assertThat(e.errno()).isEqualTo(Errno.EBUSY));
  }

  /** Block 1 is data with the checksum of zeros, and block 2 is zeros. */
  private static byte[] contentWithChecksumOfZeros() {
    byte[] bytes = content(0);
    ChecksumCollisions.collideWithZeros(bytes, 1);
    Arrays.fill(bytes, 2 * BLOCK, 3 * BLOCK, (byte) 0);
    return bytes;
  }

  /** Writes object 0 to three members, and starts a new master on the same disk. */
  private void writeToAll(byte[] bytes, boolean byOldRelease) throws Exception {
    put(D, true, true, true, false);
    FileDataHandle file = store.open(FILE);
    file.write(0, 0, MemorySegment.ofArray(bytes));
    assertThat(file.sync(Durability.SYNC).toCompletableFuture()).isCompleted();
    file.committed();
    file.release();
    if (byOldRelease) {
      records.dropZeroBlocks();
    }
    serve();
  }

  private byte[] firstObjectOn(int member) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(OBJECT);
    disks[member].open(Collections.min(disks[member].list())).read(0, bytes);
    return bytes.array();
  }

  private void loseBlock(int member, int block) throws IOException {
    disks[member].open(Collections.min(disks[member].list())).punch((long) block * BLOCK, BLOCK);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMasterThatLacksABlockWithTheChecksumOfZerosFetchesIt(boolean byOldRelease)
      throws Exception {
    byte[] bytes = contentWithChecksumOfZeros();
    writeToAll(bytes, byOldRelease);
    start(A, new SimSegmentDisk(9));
    serve();

    steps(3);

    assertThat(monitor.isComplete(node(A))).isTrue();
    for (int member : List.of(A, D, E)) {
      assertThat(firstObjectOn(member)).as("member %d", member).isEqualTo(bytes);
    }
    assertThat(read(0)).isEqualTo(bytes);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCheckRestoresABlockWithTheChecksumOfZerosFromItsLastCopy(boolean byOldRelease)
      throws Exception {
    byte[] bytes = contentWithChecksumOfZeros();
    writeToAll(bytes, byOldRelease);
    steps(3);
    loseBlock(A, 1);
    loseBlock(E, 1);

    var unused = new FileScrubber(store, FILE).from(0);

    for (int member : List.of(A, D, E)) {
      assertThat(firstObjectOn(member)).as("member %d", member).isEqualTo(bytes);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void blockWithTheChecksumOfZerosIsBusyWhileItsOnlyCopyIsUnreachable(boolean byOldRelease)
      throws Exception {
    byte[] bytes = contentWithChecksumOfZeros();
    writeToAll(bytes, byOldRelease);
    loseBlock(A, 1);
    loseBlock(E, 1);
    start(A, disks[A].afterKill());
    start(E, disks[E].afterKill());
    serve();
    put(D, true, false, true, false);

    steps(3);

    assertThat(monitor.isComplete(node(A))).isFalse();
    assertThatThrownBy(() -> read(0))
        .isInstanceOfSatisfying(
            ObjectStoreException.class, e -> assertThat(e.errno()).isEqualTo(Errno.EBUSY));
    put(D, true, true, true, false);
    assertThat(read(0)).isEqualTo(bytes);
  }

  @Test
  void newZeroBlocksAreReadWithoutAnyOtherMember() throws Exception {
    writeToAll(new byte[OBJECT], false);
    put(D, true, false, true, false);
    put(E, true, false, true, false);

    assertThat(read(0)).containsOnly(0);
  }

  @Test
  void oldZeroBlocksAreReadFromACompleteCopyWhileAMemberIsUnreachable() throws Exception {
    writeToAll(new byte[OBJECT], true);
    steps(3);
    put(D, true, false, true, false);

    assertThat(read(0)).containsOnly(0);
    assertThat(store.repaired()).isZero();

    start(A, new SimSegmentDisk(9));
    serve();
    steps(3);

    assertThat(monitor.isComplete(node(A))).isTrue();
    assertThat(read(0)).containsOnly(0);
  }

  @Test
  void aCheckNeverOverwritesABlockThatMatchesItsChecksum() throws Exception {
    writeToAll(contentWithChecksumOfZeros(), false);
    steps(3);
    byte[] other = content(1);
    ChecksumCollisions.collideWithZeros(other, 1);
    disks[A]
        .open(Collections.min(disks[A].list()))
        .write(BLOCK, ByteBuffer.wrap(other, BLOCK, BLOCK));

    var unused = new FileScrubber(store, FILE).from(0);

    assertThat(firstObjectOn(E)).isEqualTo(contentWithChecksumOfZeros());
  }

  @Test
  void readersAreNotRedirectedToBlocksWithTheChecksumOfZeros() throws Exception {
    writeToAll(contentWithChecksumOfZeros(), false);
    FileDataReader fileDataReader = store.open(FILE).content();

    assertThat(fileDataReader.locate(0, 0, BLOCK).segmentRuns()).isPresent();
    assertThat(fileDataReader.locate(0, 0, 2 * BLOCK).segmentRuns()).isEmpty();
  }

  private final class Links extends SimReplicaSetClient {
    private final int self;
    private int order;

    Links(int self) {
      this.self = self;
    }

    @Override
    public List<Member> members() {
      List<Member> all = new ArrayList<>(members.values());
      all.add(new Member(node(A), true, true, true, false, false));
      all.removeIf(m -> m.node().equals(node(self)));
      order = changesOrder ? order + 1 : 0;
      return order / 2 % 2 == 0 ? all : all.reversed();
    }

    @Override
    <T> CompletionStage<T> ask(NodeId node, RemoteCall<T> remoteCall) {
      int i = number(node);
      try {
        return isReachable(i)
            ? CompletableFuture.completedFuture(remoteCall.runOn(nodes[i]))
            : CompletableFuture.failedFuture(new IOException("no answer"));
      } catch (IOException e) {
        return CompletableFuture.failedFuture(e);
      }
    }

    @Override
    public CompletionStage<Long> write(NodeId node, int segment, long at, MemorySegment bytes) {
      pushed += bytes.byteSize();
      return areOthersFull
          ? request(
              node,
              m -> {
                throw new NoSpaceException("full");
              })
          : super.write(node, segment, at, bytes);
    }

    @Override
    public CompletionStage<Void> read(NodeId node, int segment, long at, MemorySegment into) {
      fetchedInto = into;
      return super.read(node, segment, at, into)
          .thenRun(() -> fetched += into.byteSize())
          .exceptionallyCompose(
              e ->
                  CompletableFuture.failedFuture(
                      isReachable(number(node)) ? new FsException(Errno.EIO, "read error") : e));
    }

    @Override
    public List<Member> peers() {
      return members().stream().filter(m -> !unlisted.contains(m.node())).toList();
    }

    private static int number(NodeId node) {
      return (int) node.uuid().getLeastSignificantBits() - 1;
    }
  }
}
