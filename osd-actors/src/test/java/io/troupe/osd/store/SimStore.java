package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.tool.Loss;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * The object store of an OSD whose disk, log and clock are in memory, and as bad as a test wants
 * them. What the store leaves to other threads is done at once, or {@linkplain #later} when the
 * test says so.
 */
public final class SimStore {
  public static final OsdId OSD = new OsdId(new UUID(1, 1));
  static final int SEGMENT_BYTES = 1 << 20;

  /** Some dozens of small objects. */
  private static final int CACHE_BYTES = 16 << 10;

  private final ObjectStore.Sizes sizes;
  private final Random random;
  private final boolean later;
  private final Deque<Runnable> syncs = new ArrayDeque<>();
  private final Deque<Runnable> background = new ArrayDeque<>();
  private SimBlockDisk disk;
  private SimRecords records = new SimRecords();
  private Instant now = Instant.ofEpochSecond(1_000_000);
  private Inlining.Limits limits = Inlining.Limits.WITHOUT_STAGING;
  private ObjectStore store;

  /** One that puts all blocks into segments. */
  public SimStore() throws IOException {
    this(0);
  }

  /**
   * Makes one.
   *
   * @param inlineBlocks that may wait for their sync
   */
  public SimStore(int inlineBlocks) throws IOException {
    this(new ObjectStore.Sizes(SEGMENT_BYTES, 0, CACHE_BYTES, 0, inlineBlocks, 256), 1, false);
  }

  private SimStore(ObjectStore.Sizes sizes, long seed, boolean later) throws IOException {
    this.sizes = sizes;
    this.random = new Random(seed);
    this.later = later;
    this.disk = new SimBlockDisk(random.nextLong());
    this.store = open();
  }

  /**
   * One of which each step is taken by the test.
   *
   * @param preparedBlocks zeros that are written ahead
   * @param inlineBlocks that may wait for their sync
   * @param cacheBytes for block maps
   */
  public static SimStore later(long seed, int preparedBlocks, int inlineBlocks, long cacheBytes)
      throws IOException {
    return new SimStore(
        new ObjectStore.Sizes(64 * 4096, 0, cacheBytes, preparedBlocks, inlineBlocks, 2),
        seed,
        true);
  }

  private ObjectStore open() throws IOException {
    return open(List.of());
  }

  private ObjectStore open(List<Loss> givenUp) throws IOException {
    records.hold(false);
    records.endWith(disk::isDead);
    syncs.clear();
    background.clear();
    Executor syncing = later ? syncs::add : Runnable::run;
    Executor behind = later ? background::add : Runnable::run;
    ObjectStore opened =
        new ObjectStore(
            OSD, records, GivenUp.objects(givenUp), disk, sizes, () -> now, syncing, behind);
    opened.inlining().limitBy(() -> limits);
    records.hold(later);
    return opened;
  }

  /** Turns staging on, with limits that suit the size of a test's objects; survives restarts. */
  public void stage(int ofObject, int ofSync, int staged) {
    limit(new Inlining.Limits(ofObject, ofSync, staged));
  }

  void limit(Inlining.Limits next) {
    limits = next;
  }

  /** The power fails: what was not synced is gone, and commits that are held may be. */
  public void losePower() throws IOException {
    records = records.afterPowerLoss(random);
    disk = disk.afterPowerLoss();
    store = open();
  }

  /** The process ends. */
  public void kill() throws IOException {
    records = records.afterKill(random);
    disk = disk.afterKill();
    store = open();
  }

  /** It ends in order, when all owners have left. */
  public boolean stop() throws IOException {
    records.hold(false);
    while (runSync() || runBackground()) {}
    boolean unbroken = store.close(Duration.ZERO);
    disk = disk.afterKill();
    records = records.asOf(records.done());
    store = open();
    return unbroken;
  }

  void close() throws IOException {
    store.close();
  }

  /** It starts with an index as it was after so many commits. */
  public void startWith(int commits) throws IOException {
    SimRecords newest = records;
    records = newest.asOf(commits);
    disk = disk.afterKill();
    store = open();
  }

  /**
   * It starts with an index of which a repair has given up a table or two.
   *
   * @param all of any kind; else none that says where blocks lie
   */
  public void startRepaired(boolean all) throws IOException {
    int first = all ? 0 : 1;
    List<SimRecords.Table> tables = new ArrayList<>();
    List<Loss> losses = new ArrayList<>();
    for (int i = random.nextInt(2); i >= 0; i--) {
      // Most often the one that says what was cut off.
      String index =
          random.nextBoolean()
              ? "osd.file"
              : SimRecords.INDICES.get(random.nextInt(first, SimRecords.INDICES.size()));
      int below = random.nextBoolean() ? records.done() : 1 + random.nextInt(records.done());
      tables.add(new SimRecords.Table(index, KeyRange.all(), random.nextInt(below), below));
      Optional<byte[]> end = Optional.empty();
      losses.add(new Loss("a table", 0, 1, index, end, end, 0, 0, "injected"));
    }
    records = records.without(tables);
    disk = disk.afterKill();
    store = open(losses);
  }

  /** It starts with an index of which a repair has found no more of a commit in the log. */
  void startWithout(int commit) throws IOException {
    Optional<byte[]> end = Optional.empty();
    records =
        records.without(
            SimRecords.INDICES.stream()
                .map(index -> new SimRecords.Table(index, KeyRange.all(), commit, commit + 1))
                .toList());
    disk = disk.afterKill();
    store = open(List.of(new Loss("a log", 0, -1, "", end, end, commit, commit, "injected")));
  }

  /** It starts with an index of which a repair has given up all records of files. */
  void startWithoutFiles() throws IOException {
    Optional<byte[]> end = Optional.empty();
    records =
        records.without(
            List.of(new SimRecords.Table("osd.file", KeyRange.all(), 0, records.done())));
    disk = disk.afterKill();
    store = open(List.of(new Loss("a table", 0, 1, "osd.file", end, end, 0, 0, "injected")));
  }

  /** The same, and the copies of those that say what was cut off. */
  void startWithoutFilesAndCuts() throws IOException {
    Optional<byte[]> end = Optional.empty();
    List<String> indices = List.of("osd.file", "osd.cut");
    records =
        records.without(
            indices.stream()
                .map(i -> new SimRecords.Table(i, KeyRange.all(), 0, records.done()))
                .toList());
    disk = disk.afterKill();
    store =
        open(
            indices.stream()
                .map(i -> new Loss("a table", 0, 1, i, end, end, 0, 0, "injected"))
                .toList());
  }

  public int commits() {
    return records.done();
  }

  public static Records emptyRecords() {
    return new SimRecords();
  }

  /** Lets the index take commits of a set's size only. */
  public void limitCommits(long bytes) {
    records.limit(bytes);
  }

  /** The power will be gone before the next step, unless it is already. */
  public boolean isDead() {
    return disk.isDead();
  }

  public FileObjects open(FileId file) throws StoreFailure {
    return store.open(file);
  }

  CompletionStage<List<FileId>> delete(List<FileId> unused) {
    return store.delete(unused);
  }

  Optional<Long> contentBytes() {
    return store.contentBytes();
  }

  void setFreeBytes(long bytes) {
    disk.leave(bytes);
  }

  public List<FileId> toBeCleared() {
    return store.toBeCleared();
  }

  Optional<Long> countFiles(boolean wanted) {
    store.countFiles(wanted);
    return store.files();
  }

  public void pass(Duration time) {
    now = now.plus(time);
  }

  // ---- steps, where they are left to the test

  /** The next task for the thread that syncs; false if there is none. */
  public boolean runSync() {
    return run(syncs);
  }

  /** The next task that nobody waits for; false if there is none. */
  public boolean runBackground() {
    return run(background);
  }

  private static boolean run(Deque<Runnable> tasks) {
    Runnable next = tasks.poll();
    if (next != null) {
      next.run();
    }
    return next != null;
  }

  /** The next commit of the log; false if there is none. */
  public boolean commit() {
    return records.step();
  }

  public void hold(boolean commits) {
    records.hold(commits);
  }

  public int heldCommits() {
    return records.waiting();
  }

  // ---- faults

  public void failHeld(StoreException.Kind kind) {
    records.fail(kind);
  }

  public void refuse(Optional<StoreException.Kind> kind) {
    records.refuse(kind);
  }

  /** The next write or force fails. */
  public void failNext() {
    disk.inject(SimBlockDisk.Fault.IO_ERROR, 0);
  }

  /** A write or force fails soon. */
  public void failSoon(boolean noSpace) {
    disk.inject(
        noSpace ? SimBlockDisk.Fault.NO_SPACE : SimBlockDisk.Fault.IO_ERROR, random.nextInt(10));
  }

  /** The power fails within one of the next operations of the disk. */
  public void losePowerSoon() {
    disk.inject(SimBlockDisk.Fault.POWER_LOSS, random.nextInt(10));
  }

  public void heal() {
    disk.inject(SimBlockDisk.Fault.NONE, 0);
    disk.leave(1L << 30);
  }

  /** No data finds room from now on. */
  public void fill() {
    disk.leave(0);
    store.space().changed();
  }

  /** From now on segments are not synced, though the disk says so. */
  public void syncNoSegments() {
    disk.lie();
  }

  /** From now on commits are not synced, though the log says so. */
  public void syncNoCommits() {
    records.lie();
  }

  /** From now on nobody remembers which objects of the index were cut off. */
  public void forgetCuts() {
    records.forgetCuts();
  }

  /** From now on what was cut off is lost with one table. */
  public void forgetCopiesOfCuts() {
    records.forgetCopies();
  }

  // ---- what there is

  /** A loss of power would take nothing that was committed. */
  public boolean isSynced() {
    return records.synced() == records.done();
  }

  /** Blocks that the disk holds, of those that the index knows. */
  public boolean leaksNothing() {
    return disk.allocatedBlocks() == records.liveBlocks() && records.hasNoStrayInlineBlocks();
  }

  /** Blocks on the disk that the index does not know: what was prepared, and what leaked. */
  public long unknownBlocks() {
    return disk.allocatedBlocks() - records.liveBlocks();
  }

  public boolean hasNoStrayInlineBlocks() {
    return records.hasNoStrayInlineBlocks();
  }

  /** Flips a bit in each stored block that begins with this byte, and returns their number. */
  public int corruptBlocksOf(byte first) throws IOException {
    int corrupted = 0;
    for (int id : disk.list()) {
      BlockFile segment = disk.open(id);
      for (long at = 0; at < sizes.segmentBytes(); at += BlockMap.BLOCK_BYTES) {
        ByteBuffer block = ByteBuffer.allocate(BlockMap.BLOCK_BYTES);
        segment.read(at, block);
        if (block.get(0) == first) {
          segment.write(at, block.put(0, (byte) (first ^ 1)).clear());
          corrupted++;
        }
      }
    }
    return corrupted;
  }

  public void failReads(boolean fail) {
    disk.failReads(fail);
  }

  public int punches() {
    return disk.punches();
  }

  public long allocatedBlocks() {
    return disk.allocatedBlocks();
  }

  /** Objects in the index, gone or not. */
  public int objectsInIndex() {
    return records.objects();
  }

  SimRecords records() {
    return records;
  }

  BlockMapCache blockMaps() {
    return store.blockMaps();
  }

  /** Blocks in memory that wait for the index. */
  public long inlineBlocksHeld() {
    return store.inlining().held();
  }

  /** Blocks that count against the store's budget for staging. */
  public long stagedBlocks() {
    return store.inlining().staged();
  }

  /** How often a segment was forced since the last start. */
  int forces() {
    return disk.forces();
  }

  public int segments() {
    return disk.segments();
  }
}
