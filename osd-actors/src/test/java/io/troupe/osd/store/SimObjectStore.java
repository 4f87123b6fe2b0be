package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.RecoveryReserve;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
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
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * The real object store over an in-memory disk, log and clock, with fault injection. Its background
 * tasks run at once, or {@linkplain #stepwise step by step} under the test's control.
 */
public final class SimObjectStore {
  public static final OsdId OSD = new OsdId(new UUID(1, 1));
  static final int SEGMENT_BYTES = 1 << 20;

  /** Some dozens of small objects. */
  private static final int CACHE_BYTES = 16 << 10;

  private ObjectStore.Sizes sizes;
  private final Random random;
  private final boolean stepwise;
  private final Deque<Runnable> syncs = new ArrayDeque<>();
  private final Deque<Runnable> background = new ArrayDeque<>();
  private SimSegmentDisk disk;
  private SimIndexRecordStore records = new SimIndexRecordStore();
  private Instant now = Instant.ofEpochSecond(1_000_000);
  private InlineDataPolicy.Limits limits = InlineDataPolicy.Limits.WITHOUT_STAGING;
  private boolean extendsVersions = true;
  private boolean indexesSegments;
  private boolean refusesStartRecords;
  private Optional<SimStoreCoder> coder = Optional.empty();
  private ObjectStore store;

  /** Creates a store without inline data. */
  public SimObjectStore() throws IOException {
    this(0);
  }

  /**
   * Creates a store.
   *
   * @param inlineBlocks the limit of unsynced inline blocks
   */
  public SimObjectStore(int inlineBlocks) throws IOException {
    this(new ObjectStore.Sizes(SEGMENT_BYTES, 0, CACHE_BYTES, 0, inlineBlocks, 256), 1, false);
  }

  private SimObjectStore(ObjectStore.Sizes sizes, long seed, boolean stepwise) throws IOException {
    this.sizes = sizes;
    this.random = new Random(seed);
    this.stepwise = stepwise;
    this.disk = new SimSegmentDisk(random.nextLong());
    this.store = open();
  }

  /**
   * Creates a store whose steps the test runs.
   *
   * @param preparedBlocks blocks to preallocate at a time
   * @param inlineBlocks the limit of unsynced inline blocks
   * @param cacheBytes the size of the block map cache
   */
  public static SimObjectStore stepwise(
      long seed, int preparedBlocks, int inlineBlocks, long cacheBytes) throws IOException {
    return new SimObjectStore(
        new ObjectStore.Sizes(64 * 4096, 0, cacheBytes, preparedBlocks, inlineBlocks, 2),
        seed,
        true);
  }

  /** Creates a store without inline data, with segments of another size. */
  static SimObjectStore withSegments(long segmentBytes) throws IOException {
    return new SimObjectStore(
        new ObjectStore.Sizes(segmentBytes, 0, CACHE_BYTES, 0, 0, 256), 1, false);
  }

  /** Restarts as the master of a coded set. */
  public SimStoreCoder useCode(ErasureCode code) throws IOException {
    coder = Optional.of(new SimStoreCoder(code, sizes.segmentBytes(), random.nextLong()));
    kill();
    return coder.get();
  }

  private ObjectStore open() throws IOException {
    return open(List.of());
  }

  private ObjectStore open(List<Loss> discarded) throws IOException {
    records.hold(false);
    records.losePowerWith(disk::isDead);
    disk.refuseStartRecord(refusesStartRecords);
    syncs.clear();
    background.clear();
    Executor syncing = stepwise ? syncs::add : Runnable::run;
    Executor backgroundExecutor = stepwise ? background::add : Runnable::run;
    SimStoreCoder.StoreFactory factory =
        segments ->
            new ObjectStore(
                OSD,
                records,
                RepairLossAnalyzer.affectedRanges(discarded),
                segments,
                sizes,
                () -> now,
                syncing,
                backgroundExecutor);
    ObjectStore opened =
        coder.isPresent() ? coder.get().open(disk, records, factory) : factory.open(disk);
    opened.inlineBudget().limitBy(() -> limits);
    opened.extendVersionsWhen(() -> extendsVersions);
    opened.indexSegmentsWhen(() -> indexesSegments);
    records.hold(stepwise);
    return opened;
  }

  /** See {@link ObjectStore#extendVersionsWhen}; on at first, and survives restarts. */
  void extendVersions(boolean isOn) {
    extendsVersions = isOn;
  }

  /** Enables the segment index, and lets its next round begin. */
  public void indexSegments() {
    indexesSegments = true;
    advanceTime(Duration.ofMinutes(1));
    store.indexSegmentsWhen(() -> true);
  }

  /** See {@link SimIndexRecordStore#requireCorrectSegmentIndex}. */
  public void requireCorrectSegmentIndex() {
    records.requireCorrectSegmentIndex();
  }

  List<PreservedVersion> versionsOf(FileId file) throws ObjectStoreException {
    return store
        .index()
        .readVersions(file, index -> index.after(file, Optional.empty(), Integer.MAX_VALUE));
  }

  /** Turns staging on, with limits that suit the size of a test's objects; survives restarts. */
  public void stage(int ofObject, int ofSync, int staged) {
    limit(new InlineDataPolicy.Limits(ofObject, ofSync, staged));
  }

  void limit(InlineDataPolicy.Limits next) {
    limits = next;
  }

  /** Restarts after a power loss, which may lose unsynced data and held commits. */
  public void losePower() throws IOException {
    records = records.afterPowerLoss(random);
    disk = disk.afterPowerLoss();
    store = open();
  }

  /** Restarts after a process crash. */
  public void kill() throws IOException {
    records = records.afterKill(random);
    disk = disk.afterKill();
    store = open();
  }

  /** Restarts cleanly. All files must have been released. */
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

  /** Restarts with the index as it was after the given number of commits. */
  public void startWith(int commits) throws IOException {
    SimIndexRecordStore newest = records;
    records = newest.asOf(commits);
    disk = disk.afterKill();
    store = open();
  }

  /**
   * Restarts after a repair has discarded one or two tables.
   *
   * @param all whether tables of block maps may be among them
   */
  public void startRepaired(boolean all) throws IOException {
    int first = all ? 0 : 1;
    List<SimIndexRecordStore.Table> tables = new ArrayList<>();
    List<Loss> losses = new ArrayList<>();
    for (int i = random.nextInt(2); i >= 0; i--) {
      // Prefer the index that records truncates.
      String index =
          random.nextBoolean()
              ? "osd.file"
              : SimIndexRecordStore.INDICES.get(
                  random.nextInt(first, SimIndexRecordStore.INDICES.size()));
      int below = random.nextBoolean() ? records.done() : 1 + random.nextInt(records.done());
      tables.add(
          new SimIndexRecordStore.Table(index, KeyRange.all(), random.nextInt(below), below));
      Optional<byte[]> end = Optional.empty();
      losses.add(new Loss("a table", 0, 1, index, end, end, 0, 0, "injected"));
    }
    records = records.without(tables);
    disk = disk.afterKill();
    store = open(losses);
  }

  /** Restarts after a repair has discarded one commit of the log. */
  void startWithout(int commit) throws IOException {
    Optional<byte[]> end = Optional.empty();
    records =
        records.without(
            SimIndexRecordStore.INDICES.stream()
                .map(
                    index ->
                        new SimIndexRecordStore.Table(index, KeyRange.all(), commit, commit + 1))
                .toList());
    disk = disk.afterKill();
    store = open(List.of(new Loss("a log", 0, -1, "", end, end, commit, commit, "injected")));
  }

  /** Restarts after a repair has discarded what some commits have written to one index. */
  public void startWithout(String index, int from, int below) throws IOException {
    Optional<byte[]> end = Optional.empty();
    records =
        records.without(List.of(new SimIndexRecordStore.Table(index, KeyRange.all(), from, below)));
    disk = disk.afterKill();
    store = open(List.of(new Loss("a table", 0, 1, index, end, end, 0, 0, "injected")));
  }

  /** Restarts after a repair has discarded all file records. */
  void startWithoutFiles() throws IOException {
    Optional<byte[]> end = Optional.empty();
    records =
        records.without(
            List.of(new SimIndexRecordStore.Table("osd.file", KeyRange.all(), 0, records.done())));
    disk = disk.afterKill();
    store = open(List.of(new Loss("a table", 0, 1, "osd.file", end, end, 0, 0, "injected")));
  }

  /** Restarts after a repair has discarded all file records and their second copies. */
  void startWithoutBothFileRecords() throws IOException {
    Optional<byte[]> end = Optional.empty();
    List<String> indices = List.of("osd.file", "osd.cut");
    records =
        records.without(
            indices.stream()
                .map(i -> new SimIndexRecordStore.Table(i, KeyRange.all(), 0, records.done()))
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

  public static ObjectIndexRecordStore emptyRecords() {
    return new SimIndexRecordStore();
  }

  /** Limits the size of commits, as in a replica set. */
  public void limitCommits(long bytes) {
    records.limit(bytes);
  }

  /** Whether the disk has lost power, so that the store must restart before the next step. */
  public boolean isDead() {
    return disk.isDead();
  }

  /** Returns the store since the last restart. */
  public ObjectStore current() {
    return store;
  }

  public FileDataHandle open(FileId file) throws ObjectStoreException {
    return store.open(file);
  }

  CompletionStage<List<FileId>> delete(List<FileId> unused) {
    return store.delete(unused);
  }

  Optional<Long> contentBytes() {
    return store.contentBytes();
  }

  void setFreeBytes(long bytes) {
    disk.setFreeBytes(bytes);
  }

  public List<FileId> filesWithPendingWork() {
    return store.filesWithPendingWork();
  }

  Optional<Long> countFiles(boolean wanted) {
    store.countFiles(wanted);
    return store.files();
  }

  public void advanceTime(Duration time) {
    now = now.plus(time);
  }

  // ---- manual steps

  /** Runs the next sync task. Returns false if there is none. */
  public boolean runSync() {
    return run(syncs);
  }

  /** Runs the next background task. Returns false if there is none. */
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

  /** Completes the next commit. Returns false if there is none. */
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
    disk.inject(SimSegmentDisk.Fault.IO_ERROR, 0);
  }

  /** A write or force fails soon. */
  public void failSoon(boolean noSpace) {
    disk.inject(
        noSpace ? SimSegmentDisk.Fault.NO_SPACE : SimSegmentDisk.Fault.IO_ERROR,
        random.nextInt(10));
  }

  /** The power fails within one of the next operations of the disk. */
  public void losePowerSoon() {
    disk.inject(SimSegmentDisk.Fault.POWER_LOSS, random.nextInt(10));
  }

  public void heal() {
    disk.inject(SimSegmentDisk.Fault.NONE, 0);
    disk.setFreeBytes(1L << 30);
  }

  /** Gives the disk a recovery reserve, from the next start on. */
  public void keepReserve() {
    sizes =
        new ObjectStore.Sizes(
            sizes.segmentBytes(),
            1,
            sizes.blockMapCacheBytes(),
            sizes.preallocatedBlocks(),
            sizes.inlineBlocks(),
            sizes.objectsPerStep());
  }

  /** Fills the disk as far as clients can; see {@link #keepReserve}. */
  public void fillToReserve() {
    disk.setFreeBytes(RecoveryReserve.bytes(disk.totalBytes()));
    store.space().changed();
  }

  /** Makes the disk full for data writes. */
  public void fill() {
    disk.setFreeBytes(0);
    store.space().changed();
  }

  /** Makes the disk too full to record further starts, whose writes then get no ranks. */
  public void refuseStartRecords() {
    refusesStartRecords = true;
  }

  public void acceptStartRecords() {
    refusesStartRecords = false;
    disk.refuseStartRecord(false);
  }

  /** Injects a bug until the next restart. */
  public void disable(SnapshotSafetyRule rule) {
    store.followOnly(EnumSet.complementOf(EnumSet.of(rule)));
  }

  /** Injects a bug: the disk acknowledges forces without syncing. */
  public void syncNoSegments() {
    disk.skipSyncs();
  }

  /** Injects a bug: the log acknowledges commits without syncing. */
  public void syncNoCommits() {
    records.skipSyncs();
  }

  /** Injects a bug: file records lose their pending truncates. */
  public void dropPendingTruncates() {
    records.dropPendingTruncates();
  }

  /** Injects a bug: pending truncates are stored in only one table. */
  public void dropSecondCopies() {
    records.dropSecondCopies();
  }

  // ---- inspection

  /** Opens a file in a copy of the store that has lost all unsynced data. */
  public FileDataHandle openDurable(FileId file) throws IOException, ObjectStoreException {
    return new ObjectStore(
            OSD,
            records.asOf(records.synced()),
            List.of(),
            disk.backup(),
            sizes,
            () -> now,
            Runnable::run,
            task -> {})
        .open(file);
  }

  /** Whether all commits would survive a power loss. */
  public boolean isSynced() {
    return records.synced() == records.done();
  }

  /** Whether the store holds exactly the blocks that the index references. */
  public boolean leaksNothing() {
    return disk.allocatedBlocks() == records.liveBlocks() && records.hasNoStrayInlineBlocks();
  }

  /** Counts the blocks that the index does not reference, which are preallocated or leaked. */
  public long unreferencedBlocks() {
    long surplus = disk.allocatedBlocks() - records.liveBlocks();
    return coder.isPresent() ? Math.max(0, surplus) : surplus; // coded blocks have no copy
  }

  public boolean hasNoStrayInlineBlocks() {
    return records.hasNoStrayInlineBlocks();
  }

  /** Flips a bit in each stored block that begins with this byte, and returns their number. */
  public int corruptBlocksOf(byte first) throws IOException {
    int corrupted = 0;
    for (int id : disk.list()) {
      SegmentFileHandle segment = disk.open(id);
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

  /** Counts the preserved versions, and checks that each has one marker. */
  public int versions() {
    List<PreservedVersion> versions = records.versions();
    assertThat(records.versionMarkers()).as("markers").isEqualTo(versions.size());
    return versions.size();
  }

  /** Counts the blocks of all preserved versions, without holes. */
  public long preservedBlocks() {
    return records.versions().stream().mapToLong(v -> v.allocated().cardinality()).sum();
  }

  public boolean referencesNoBlockTwice() {
    return records.referencesNoBlockTwice();
  }

  public int punches() {
    return disk.punches();
  }

  public long allocatedBlocks() {
    return disk.allocatedBlocks();
  }

  /** Counts the objects in the index, including unpurged ones. */
  public int objectsInIndex() {
    return records.objects();
  }

  ObjectStore objectStore() {
    return store;
  }

  SimIndexRecordStore records() {
    return records;
  }

  BlockMapCache blockMaps() {
    return store.blockMaps();
  }

  /** Counts the unsynced inline blocks. */
  public long inlineBlocksHeld() {
    return store.inlineBudget().held();
  }

  /** Blocks that count against the store's budget for staging. */
  public long stagedBlocks() {
    return store.inlineBudget().staged();
  }

  /** How often a segment was forced since the last start. */
  int forces() {
    return disk.forces();
  }

  public int segments() {
    return disk.segments();
  }
}
