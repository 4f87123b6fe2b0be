package io.troupe.osd.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Frees the blocks of a local disk that the index does not refer to. A settled segment only loses
 * references, so it stays clean while its number of live blocks stays the same and nothing is
 * written to it. The file "clean" keeps these numbers for the next start, as {@code | segment (i32)
 * | live blocks (i32) |} each. If that file is lost or damaged, segments are merely cleaned again.
 * Not thread-safe.
 */
public final class SegmentCleaner {
  private static final String NOTE = "clean";
  private static final int ENTRY_BYTES = 2 * Integer.BYTES;

  /** Bitmaps in memory: 16 MiB with the default segment size. More segments take more rounds. */
  static final int SEGMENTS_PER_ROUND = 2048;

  private static final int HOLES_PER_STEP = 256;

  private final SegmentDisk disk;
  private final ReferencedBlockIndex index;
  private final int objectsPerStep;

  /** The live blocks of settled segments when they were last cleaned. */
  private final Map<Integer, Integer> clean = new HashMap<>();

  /** The segments that were written since the last {@link #begin}. */
  private final Set<Integer> written = ConcurrentHashMap.newKeySet();

  private boolean isSaved = true;

  /** Whether the last round had the segment index. Only such rounds use the file. */
  private boolean isIndexed;

  public SegmentCleaner(SegmentDisk disk, ReferencedBlockIndex index, int objectsPerStep) {
    this.disk = disk;
    this.index = index;
    this.objectsPerStep = objectsPerStep;
  }

  /**
   * Begins a round.
   *
   * @param settled no commit that the index lacks so far adds a block below this location
   */
  public Round begin(long settled) throws IOException {
    return new Round(settled, new HashSet<>());
  }

  /**
   * Any thread may call this, after a write. A deposed master or a repair may fill a hole of a
   * clean segment.
   */
  public void onWritten(int segment) {
    written.add(segment);
  }

  /**
   * Durably marks the written segments as not clean, and returns whether there are any. Call it
   * often.
   */
  public boolean invalidateWritten() {
    if (clean.keySet().removeAll(written) && isIndexed) {
      isSaved = false;
      save();
    }
    return !written.isEmpty();
  }

  private void takeWritten() {
    for (int id : Set.copyOf(written)) {
      written.remove(id);
      if (clean.remove(id) != null) {
        isSaved &= !isIndexed;
      }
    }
  }

  /** Whether the segment index has become complete since the last round began. */
  public boolean hasGainedIndex() {
    return !isIndexed && index.segments().isComplete();
  }

  /** Whether the last round could read the objects of its own segments, instead of all. */
  public boolean isIndexed() {
    return isIndexed;
  }

  /** Runs for each round, because the directory may have been restored from a backup. */
  private void load() throws IOException {
    ByteBuffer note = ByteBuffer.wrap(disk.readNote(NOTE).orElse(new byte[0]));
    clean.clear();
    while (note.remaining() >= ENTRY_BYTES) {
      clean.put(note.getInt(), note.getInt());
    }
  }

  private void save() {
    ByteBuffer note = ByteBuffer.allocate(clean.size() * ENTRY_BYTES);
    clean.forEach((id, blocks) -> note.putInt(id).putInt(blocks));
    try {
      disk.writeNote(NOTE, note.array());
      isSaved = true;
    } catch (IOException e) {
      // The disk may be full. The next round tries again.
    }
  }

  /** Finds the live blocks with {@link #scan}, and then frees the others with {@link #free}. */
  public final class Round {
    private final long settled;
    private final Set<Integer> segments;

    /** The segments of this round and of those that it continues. */
    private final Set<Integer> taken;

    private final LiveBlockScan scan;
    private final TreeMap<Integer, BitSet> referenced = new TreeMap<>();
    private boolean isScanned;
    private boolean hasLeftovers;
    private boolean hasProgressed;
    private int nextBlock;

    private Round(long settled, Set<Integer> taken) throws IOException {
      this.taken = taken;
      this.settled = settled;
      int first = Math.max(1, index.firstReclaimableSegment());
      this.segments = new TreeSet<>(disk.list());
      segments.removeIf(id -> id < first || id > BlockMap.segmentOf(settled));
      this.scan = new LiveBlockScan(index);
      isIndexed = scan.isIndexed();
      if (isIndexed && isSaved) {
        load();
      }
      if (taken.isEmpty()) { // a continuing round would skip them
        takeWritten();
      }
      clean.keySet().retainAll(segments);
      Map<Integer, Integer> recorded = scan.counts();
      forgetChanged(recorded.keySet());
      segments.stream()
          .filter(id -> !taken.contains(id))
          .filter(id -> !(clean.containsKey(id) && recorded.containsKey(id)))
          .sorted(Comparator.comparing(clean::containsKey))
          .limit(SEGMENTS_PER_ROUND)
          .forEach(id -> referenced.put(id, new BitSet()));
      scan.include(referenced.keySet());
      taken.addAll(referenced.keySet());
    }

    /**
     * Begins a round for the leftovers. No segment is taken twice, or steady overwrites would keep
     * the rounds from ending.
     */
    public Round next() throws IOException {
      return new Round(settled, taken);
    }

    private void forgetChanged(Set<Integer> among) {
      if (clean
          .entrySet()
          .removeIf(e -> among.contains(e.getKey()) && e.getValue() != count(e.getKey()))) {
        isSaved &= !scan.isIndexed();
      }
    }

    private int count(int segment) {
      return scan.counts().getOrDefault(segment, 0);
    }

    /** Reads some objects. */
    public void scan() {
      isScanned = scan.step(objectsPerStep, object -> object.forEachRun(this::add));
      if (isScanned) {
        forgetChanged(segments);
        hasProgressed = referenced.keySet().removeAll(clean.keySet());
        hasLeftovers =
            segments.stream().anyMatch(id -> !clean.containsKey(id) && !taken.contains(id));
      }
    }

    private void add(long from, long below) {
      BitSet blocks = referenced.get(BlockMap.segmentOf(from));
      if (blocks != null) {
        blocks.set((int) from, (int) below);
      }
    }

    public boolean isScanned() {
      return isScanned;
    }

    /** Returns the live blocks of all segments that have any, after the scan. */
    public Map<Integer, Integer> counts() {
      return scan.counts();
    }

    /** Whether some segments are left to the next round, and not all of this one have failed. */
    public boolean hasLeftovers() {
      return hasLeftovers && hasProgressed;
    }

    /**
     * Frees some blocks, and returns whether the round is over. A segment that fails is skipped.
     */
    public boolean free() throws IOException {
      if (!referenced.isEmpty()) {
        free(referenced.firstKey(), referenced.pollFirstEntry().getValue());
        return false;
      }
      if (scan.isIndexed() && !isSaved) {
        save();
      }
      return true;
    }

    private void free(int id, BitSet live) throws IOException {
      int at = live.nextClearBit(nextBlock);
      nextBlock = 0;
      if (!disk.has(id)) {
        return;
      }
      boolean isSettled = id < BlockMap.segmentOf(settled);
      // A dead segment is punched too, because an open file would keep its space.
      try (SegmentFileHandle file = disk.open(id)) {
        int end =
            (int)
                Math.min(
                    settled - BlockMap.location(id, 0),
                    Math.ceilDiv(file.sizeBytes(), BlockMap.BLOCK_BYTES));
        boolean hasHoles = at < end;
        for (int holes = 0; at < end; holes++) {
          if (holes == HOLES_PER_STEP) {
            referenced.put(id, live);
            nextBlock = at;
            return;
          }
          int next = live.nextSetBit(at);
          int stop = next < 0 ? end : Math.min(next, end);
          file.punch((long) at * BlockMap.BLOCK_BYTES, (long) (stop - at) * BlockMap.BLOCK_BYTES);
          at = live.nextClearBit(stop);
        }
        if (hasHoles && isSettled && !live.isEmpty() && scan.isIndexed()) {
          file.force(); // or a power cut could undo holes of a segment that is recorded as clean
        }
      }
      hasProgressed = true;
      if (isSettled && live.isEmpty()) {
        disk.delete(id);
      } else if (isSettled && !written.contains(id)) {
        clean.put(id, count(id));
        isSaved &= !scan.isIndexed();
      }
    }
  }
}
