package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.actors.replica.ByteRange;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Allocates and frees blocks in the segments of a store. Thread-safe. */
final class SegmentBlockAllocator implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentBlockAllocator.class);

  /**
   * Only the newest segments are cleaned at a start. Earlier starts have punched the crash
   * leftovers of older ones.
   */
  private static final int PUNCHED_AT_START = 32;

  /** Begins the write-out of a long write, so that its sync finds little left to do. */
  private static final int WRITE_OUT_BLOCKS = (8 << 20) / BlockMap.BLOCK_BYTES;

  /** Writes of fewer blocks are likely to be synced soon, one by one. */
  private static final int SMALL_BLOCKS = 16;

  /**
   * Beyond this many pending runs, callers reclaim space on their own thread. A randomly written
   * file has one run per block, and a delete produces them faster than they are punched.
   */
  private static final int MAX_PENDING_RUNS = 16_384;

  /**
   * Blocks are reclaimed in batches of this fraction of a segment: 1 MiB of 256. Otherwise each
   * small overwrite would cost a message and a file system update on every replica.
   */
  private static final int FREE_BATCH_DIVISOR = 256;

  /**
   * While the disk has ample space, scattered blocks wait for a pause or for this part of a
   * segment: 64 MiB of 256. Each costs a hole of its own on every replica, unless its neighbours or
   * its whole segment become free meanwhile. What waits at a restart is freed after it.
   */
  private static final int SCATTERED_BATCH_DIVISOR = 4;

  /**
   * While a large file is purged, this many segments' worth of blocks may wait for its next steps.
   */
  private static final int PURGE_BATCH_SEGMENTS = 2;

  /** Up to this many holes are punched without waiting for a pause. */
  private static final int FEW_RUNS = 256;

  private static final long AMPLE_BYTES = 4L << 30;

  /** Covers 128 GiB. Opening a file again costs much less than a read from the disk. */
  static final int MAX_OPEN_FILES = 512;

  private final SegmentDisk disk;
  private final OpenSegmentCache files;
  private final ObjectStoreIdentityVerifier objectStoreIdentity;
  private final int blocksPerSegment;

  /** The zeros that preallocate blocks for small writes; see {@link ObjectStore.Sizes}. */
  private final MemorySegment zeros;

  private final OsdDiskReserveGuard space;
  private final Executor background;
  private final Map<Integer, DataSegment> segments = new ConcurrentHashMap<>();
  private final AtomicInteger freed = new AtomicInteger();

  private final Object freeLock = new Object();

  /** Blocks that are freed but not yet reclaimed. Guarded by {@code freeLock}. */
  private final PendingFreeList pendingFree = new PendingFreeList();

  private boolean hasFreedRecently;

  /** Large files that are being purged, so that more of their blocks follow. */
  private final Set<FileId> purgingFiles = new HashSet<>();

  private boolean hasPurgedRecently;

  private volatile boolean hasAmpleSpace;

  private volatile long missingBlocks;
  private final AtomicBoolean hasEmptiedOldSegment = new AtomicBoolean();

  /** Segments of earlier starts have lower numbers than this. */
  private final int firstNew;

  private DataSegment current;
  private int nextId;
  private int nextBlock;

  /** Read without the lock, whose holder may wait for the disk. */
  private volatile long end;

  /** Blocks of the current segment before this one have been written once, with data or zeros. */
  private int preallocatedBlocks;

  /** The write-out of the current segment has been started up to this block. */
  private int writtenOut;

  /** A contiguous range of new blocks. */
  record Extent(DataSegment segment, int firstBlock, int blocks) {
    long location(int block) {
      return BlockMap.location(segment.id(), firstBlock + block);
    }

    BlockExtentList run() {
      return new BlockExtentList().add(location(0), blocks);
    }
  }

  /**
   * Creates a new segment. The existing ones are opened when they are used.
   *
   * @param settled see {@link BlockAllocationTracker#settled}; not called during construction
   * @param background a serial executor for background work
   */
  SegmentBlockAllocator(
      SegmentDisk disk,
      List<Integer> existing,
      LongSupplier settled,
      ObjectStoreIdentityVerifier objectStoreIdentity,
      ObjectStore.Sizes sizes,
      OsdDiskReserveGuard space,
      Executor background)
      throws IOException {
    this.disk = disk;
    this.objectStoreIdentity = objectStoreIdentity;
    this.blocksPerSegment = Math.toIntExact(sizes.segmentBytes() / BlockMap.BLOCK_BYTES);
    this.zeros =
        Arena.ofAuto()
            .allocate(
                (long) sizes.preallocatedBlocks() * BlockMap.BLOCK_BYTES, BlockMap.BLOCK_BYTES);
    this.space = space;
    this.background = background;
    this.files =
        new OpenSegmentCache(disk, MAX_OPEN_FILES, () -> BlockMap.segmentOf(settled.getAsLong()));
    for (int id : existing) {
      DataSegment old = new DataSegment(id, files.handleOf(id), false);
      old.seal();
      segments.put(id, old);
    }
    this.firstNew = objectStoreIdentity.nextSegment();
    this.nextId = firstNew;
    this.current = createSegment();
  }

  /** Never reuses a number, because the file may exist even if its creation fails. */
  private DataSegment createSegment() throws IOException {
    int id = nextId++;
    objectStoreIdentity.beforeNewSegment(id);
    DataSegment s = new DataSegment(id, files.adopt(id, disk.create(id)), true);
    segments.put(id, s);
    nextBlock = 0;
    end = BlockMap.location(id, 0);
    preallocatedBlocks = 0;
    writtenOut = 0;
    return s;
  }

  long freeBytes() throws IOException {
    return space.freeBytes();
  }

  /**
   * Allocates as many of the wanted blocks as fit contiguously, at least one. The caller has
   * claimed their space.
   */
  synchronized Extent allocate(int wanted) throws ObjectStoreException {
    if (nextBlock == blocksPerSegment || current.hasFailed()) {
      seal();
    }
    int n = Math.min(wanted, blocksPerSegment - nextBlock);
    if (n < SMALL_BLOCKS && nextBlock + n > preallocatedBlocks && zeros.byteSize() > 0) {
      preallocate();
    }
    Extent e = new Extent(current, nextBlock, n);
    nextBlock += n;
    end = BlockMap.location(current.id(), nextBlock);
    current.added(n);
    return e;
  }

  /** Ends the allocations from the current segment, and starts a new one. */
  synchronized void seal() throws ObjectStoreException {
    DataSegment done = current;
    try {
      current = createSegment();
    } catch (IOException e) {
      throw new ObjectStoreException(
          ObjectStoreException.errnoOf(e), "cannot create a segment: " + e.getMessage(), e);
    }
    if (objectStoreIdentity.isNearEnd(
        current.id())) { // in the background, because writers wait for this lock
      int id = current.id();
      background.execute(() -> reserve(id));
    }
    done.seal();
    if (done.isDead()) { // emptied while it was still the current one
      background.execute(() -> discard(done));
    }
  }

  boolean overwrites() {
    return disk.allowsOverwrite();
  }

  /** Returns the lowest location that future allocations can have. */
  long end() {
    return end;
  }

  /** Returns an upper bound of the blocks that this start has allocated from a location on. */
  long blocksAllocatedFrom(long location) {
    long from = Math.max(location, BlockMap.location(firstNew, 0));
    long to = Math.max(from, end);
    return (long) (BlockMap.segmentOf(to) - BlockMap.segmentOf(from)) * blocksPerSegment
        + (int) to
        - (int) from;
  }

  private void reserve(int id) {
    try {
      objectStoreIdentity.reserve(id);
    } catch (IOException e) {
      LOG.warn("objects={} event=not-reserved cause=\"{}\"", disk.name(), e.getMessage());
    }
  }

  /** Best effort: after a failure the write itself extends the file, or reports the error. */
  private void preallocate() {
    long bytes =
        Math.min(zeros.byteSize(), (long) (blocksPerSegment - nextBlock) * BlockMap.BLOCK_BYTES);
    preallocatedBlocks = nextBlock + (int) (bytes / BlockMap.BLOCK_BYTES);
    try {
      current.write(nextBlock, zeros.asSlice(0, bytes));
    } catch (IOException e) {
      LOG.debug("segment={} event=not-prepared cause={}", current.name(), e.getMessage());
    }
  }

  /**
   * Called after a write. Starts the write-out of the current segment once enough data has
   * accumulated. A sync would instead commit the file system's journal, and block further writes.
   * Writes still in progress are left for later.
   */
  synchronized void written() {
    int blocks = nextBlock - writtenOut;
    if (blocks < WRITE_OUT_BLOCKS) {
      return;
    }
    DataSegment s = current;
    int first = writtenOut;
    writtenOut = nextBlock;
    background.execute(() -> s.beginWriteOut(first, blocks));
  }

  DataSegment of(int id) throws ObjectStoreException {
    DataSegment s = segments.get(id);
    if (s == null) {
      s = openMissing(id);
    }
    return s;
  }

  private synchronized DataSegment openMissing(int id) throws ObjectStoreException {
    DataSegment known = segments.get(id);
    if (known != null) {
      return known;
    }
    try {
      Optional<SegmentFileHandle> file = id < firstNew ? disk.find(id) : Optional.empty();
      if (file.isEmpty()) {
        throw ObjectStoreException.damage("there is no segment file with number " + id);
      }
      DataSegment s = new DataSegment(id, files.adopt(id, file.get()), false);
      s.seal();
      segments.put(id, s);
      return s;
    } catch (IOException e) {
      throw new ObjectStoreException(
          ObjectStoreException.errnoOf(e), "segment " + id + ": " + e.getMessage(), e);
    }
  }

  /** Frees blocks that the index no longer references. Their space is reclaimed later. */
  void free(BlockExtentList blocks) {
    if (blocks.isEmpty()) {
      return;
    }
    BlockExtentList batch;
    synchronized (freeLock) {
      pendingFree.add(blocks);
      hasFreedRecently = true;
      batch = takeDue();
    }
    scheduleReclaim(batch);
  }

  /**
   * Frees the blocks of one purge step. Until the last step they wait for the rest of their
   * segments, because deleting a segment is much cheaper than punching it piece by piece.
   */
  void freePurged(FileId file, BlockExtentList blocks, boolean isLastStep) {
    BlockExtentList batch;
    synchronized (freeLock) {
      if (isLastStep) {
        purgingFiles.remove(file);
      } else if (!blocks.isEmpty()) {
        purgingFiles.add(file);
        hasPurgedRecently = true;
      }
      pendingFree.add(blocks);
      hasFreedRecently |= !blocks.isEmpty();
      batch = takeDue();
    }
    scheduleReclaim(batch);
  }

  private BlockExtentList takeDue() {
    if (pendingFree.blocks() >= maxPendingBlocks() || pendingFree.runs() >= MAX_PENDING_RUNS) {
      return pendingFree.take(id -> true);
    }
    return purgingFiles.isEmpty() ? new BlockExtentList() : pendingFree.take(this::isAllFreed);
  }

  private long maxPendingBlocks() {
    if (hasAmpleSpace && !purgingFiles.isEmpty()) {
      return (long) blocksPerSegment * PURGE_BATCH_SEGMENTS;
    }
    return blocksPerSegment / (mayWait() ? SCATTERED_BATCH_DIVISOR : FREE_BATCH_DIVISOR);
  }

  private boolean isAllFreed(int id) {
    DataSegment s = segments.get(id);
    return s != null && s.isDeadWithout(pendingFree.blocksOf(id));
  }

  private void scheduleReclaim(BlockExtentList batch) {
    if (batch.isEmpty()) {
      return;
    }
    if (freed.addAndGet(batch.size()) > MAX_PENDING_RUNS) {
      reclaim(batch);
    } else {
      background.execute(() -> reclaim(batch));
    }
  }

  private boolean mayWait() {
    return hasAmpleSpace && pendingFree.blocks() < (long) SMALL_BLOCKS * pendingFree.runs();
  }

  private void checkSpace() {
    try {
      hasAmpleSpace = space.freeBytes() >= AMPLE_BYTES;
    } catch (IOException e) {
      hasAmpleSpace = false;
    }
  }

  /** Reclaims freed blocks that do not fill a batch. Call it periodically. */
  void reclaimPending() {
    checkSpace();
    BlockExtentList rest;
    synchronized (freeLock) {
      if (!hasPurgedRecently) {
        purgingFiles.clear(); // their entities have stopped
      }
      hasPurgedRecently = false;
      boolean isBusy = hasFreedRecently && pendingFree.runs() > FEW_RUNS;
      hasFreedRecently = false;
      if ((isBusy && mayWait()) || (!purgingFiles.isEmpty() && hasAmpleSpace)) {
        return;
      }
      rest = pendingFree.take(id -> true);
    }
    if (!rest.isEmpty()) {
      freed.addAndGet(rest.size());
      reclaim(rest);
    }
  }

  private void reclaim(BlockExtentList blocks) {
    Map<Integer, List<ByteRange>> bySegment = new TreeMap<>();
    blocks
        .joined()
        .forEach(
            (location, count) ->
                bySegment
                    .computeIfAbsent(BlockMap.segmentOf(location), id -> new ArrayList<>())
                    .add(DataSegment.range(BlockMap.blockOf(location), count)));
    bySegment.forEach(this::reclaim);
    freed.addAndGet(-blocks.size());
    space.changed();
  }

  private void reclaim(int segment, List<ByteRange> ranges) {
    DataSegment s = segments.get(segment);
    if (s == null && disk.isReplicated() && segment > 0) {
      try {
        s = openMissing(segment); // it was missing here at the start, but other members have it
      } catch (ObjectStoreException e) {
        LOG.debug("segment={} event=punch-failed cause=\"{}\"", segment, e.getMessage());
      }
    }
    if (s != null) {
      s.removed((int) (ranges.stream().mapToLong(ByteRange::length).sum() / BlockMap.BLOCK_BYTES));
      if (s.isDead()) {
        discard(s);
      } else {
        punch(s, ranges);
        if (segment < firstNew && s.liveBlocks() <= 0 && !disk.isReplicated()) {
          hasEmptiedOldSegment.set(true);
        }
      }
    }
  }

  /** Whether an uncounted segment seems to have lost its last block since the previous call. */
  boolean takeHasEmptiedOldSegment() {
    return hasEmptiedOldSegment.getAndSet(false);
  }

  /** A failure costs space and nothing else. */
  private static void punch(DataSegment s, List<ByteRange> ranges) {
    try {
      s.punch(ranges);
    } catch (IOException e) {
      LOG.warn("segment={} event=punch-failed cause=\"{}\"", s.name(), e.getMessage());
    }
  }

  private void discard(DataSegment s) {
    if (segments.remove(s.id(), s)) {
      try {
        s.close();
        disk.delete(s.id());
      } catch (IOException e) {
        LOG.warn("segment={} event=delete-failed cause=\"{}\"", s.name(), e.getMessage());
      }
    }
  }

  /** Numbers of the newest segments that earlier starts have left. */
  Set<Integer> newestOld() {
    return segments.values().stream()
        .filter(s -> s.id() < firstNew)
        .map(DataSegment::id)
        .sorted(Comparator.reverseOrder())
        .limit(PUNCHED_AT_START)
        .collect(Collectors.toSet());
  }

  /**
   * Applies the live block count after a start, and reclaims the unreferenced space.
   *
   * @param live the number of blocks that the index referenced at the start, by segment
   * @param newest the referenced blocks of the newest segments
   * @param firstReclaimable segments with lower numbers may hold data that the index has lost
   */
  void counted(Map<Integer, Integer> live, Map<Integer, BitSet> newest, int firstReclaimable) {
    findMissing(live);
    for (DataSegment s : List.copyOf(segments.values())) {
      if (s.id() >= firstReclaimable && s.id() < firstNew) {
        s.counted(live.getOrDefault(s.id(), 0));
        if (s.isDead()) {
          discard(s);
        } else if (newest.containsKey(s.id())) {
          background.execute(() -> punchGaps(s, newest.get(s.id())));
        }
      }
    }
  }

  /**
   * Applies the counts of a {@link SegmentCleaner}, which deletes the dead older segments itself.
   */
  void estimated(Map<Integer, Integer> live, int firstReclaimable) throws IOException {
    findMissing(live);
    for (DataSegment s : List.copyOf(segments.values())) {
      if (s.id() >= firstReclaimable && s.id() < firstNew) {
        s.estimated(live.getOrDefault(s.id(), 0));
        if (!live.containsKey(s.id()) && segments.remove(s.id(), s)) {
          s.close();
        }
      }
    }
  }

  private void findMissing(Map<Integer, Integer> live) {
    long blocks = 0;
    for (Map.Entry<Integer, Integer> e : live.entrySet()) {
      if (e.getKey() < firstNew && !segments.containsKey(e.getKey())) {
        blocks += e.getValue();
      }
    }
    if (blocks > missingBlocks && !disk.isReplicated()) {
      LOG.error(
          "objects={} event=segments-missing blocks={} cause=\"deleted files, or the wrong"
              + " directory; reads return EIO until the segments are restored\"",
          disk.name(),
          blocks);
    }
    missingBlocks = blocks;
  }

  /** Returns the size of the segments that may hold data which the index has lost. */
  long bytesBelow(int firstReclaimable) throws IOException {
    long sum = 0;
    for (DataSegment s : segments.values()) {
      sum += s.id() < firstReclaimable ? s.sizeBytes() : 0;
    }
    return sum;
  }

  private void punchGaps(DataSegment s, BitSet live) {
    try {
      int end = (int) Math.ceilDiv(s.sizeBytes(), BlockMap.BLOCK_BYTES);
      List<ByteRange> gaps = new ArrayList<>();
      for (int b = live.nextClearBit(0); b < end; ) {
        int next = live.nextSetBit(b);
        int stop = next < 0 ? end : next;
        gaps.add(DataSegment.range(b, stop - b));
        b = live.nextClearBit(stop);
      }
      punch(s, gaps);
    } catch (IOException e) {
      LOG.warn("segment={} event=size-unknown cause=\"{}\"", s.name(), e.getMessage());
    }
  }

  /** Returns the number of blocks that objects reference, committed or not. */
  long liveBlocks() {
    // In a set, the negative count of an older segment corrects the inherited size.
    return segments.values().stream()
        .mapToLong(DataSegment::liveBlocks)
        .filter(n -> n > 0 || disk.isReplicated())
        .sum();
  }

  /**
   * Returns the number of referenced blocks whose segments this node lacked when it began to serve.
   */
  long missingBlocks() {
    return missingBlocks;
  }

  @Override
  public void close() throws IOException {
    for (DataSegment s : segments.values()) {
      s.close();
    }
  }
}
