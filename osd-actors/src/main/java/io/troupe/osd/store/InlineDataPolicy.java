package io.troupe.osd.store;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Decides which writes of one file go into the index instead of a segment, so that one sync of the
 * log makes them durable. Not thread-safe.
 *
 * <p>The few inline blocks of an object share one record, which each of its syncs rewrites. If
 * staging is on, an object may have more. It is then <em>staged</em>: each block has a record of
 * its own, and a sync writes only the blocks that changed. Staging is temporary. The file's owner
 * moves the staged objects to segments in the background, and so does any write that goes to a
 * segment.
 */
final class InlineDataPolicy {
  /** Inline blocks of an object that is not staged: 16 KiB. */
  static final int MAX_BLOCKS = 4;

  /**
   * Synced blocks that one sync may log again because they share a record with a changed block.
   * This keeps a commit, and a retry that includes it, within the 1 MiB of a set's proposal.
   */
  private static final int MAX_REWRITTEN = 32;

  /**
   * How many blocks may be inline.
   *
   * @param perObject in an object that is not staged
   * @param perSync written by one sync
   * @param staged in all staged objects of a file
   */
  record Limits(int perObject, int perSync, int staged) {
    static final Limits WITHOUT_STAGING = new Limits(MAX_BLOCKS, MAX_BLOCKS, 0);

    /**
     * An unaligned write of 64 KiB touches 17 blocks. With 2 MiB staged, a log with 4 KiB records
     * forces a segment once in 512 syncs. Such a sync takes ten times as long as the others.
     */
    static final Limits WITH_STAGING = new Limits(MAX_BLOCKS, 17, 512);
  }

  /** Bounds the memory of all files of a store: unsynced inline blocks, and staged blocks. */
  static final class Budget {
    private volatile int maxBlocks;
    private final AtomicLong held = new AtomicLong();
    private final AtomicLong staged = new AtomicLong();
    private volatile Supplier<Limits> limits = () -> Limits.WITHOUT_STAGING;

    Budget(int maxBlocks) {
      this.maxBlocks = maxBlocks;
    }

    /**
     * Sets the limits of files whose owners {@linkplain InlineDataPolicy#allowStaging allow
     * staging}.
     */
    void limitBy(Supplier<Limits> current) {
      limits = current;
    }

    /** Checks without reserving, so each concurrent thread may exceed the budget by one write. */
    boolean hasCapacityFor(int blocks) {
      return held.get() + blocks <= maxBlocks;
    }

    /** Blocks above a lower limit stay until they are committed. */
    void resize(int newMaxBlocks) {
      maxBlocks = newMaxBlocks;
    }

    long held() {
      return held.get();
    }

    long staged() {
      return staged.get();
    }
  }

  private final Budget budget;
  private int unsynced;
  private int committing;
  private int rewritten;

  /** The next sync has to force a segment anyway. */
  private boolean appended;

  private boolean allowsStaging;

  /** The staged objects that this owner has written, with their inline blocks at that time. */
  private final Map<Long, Integer> stagedObjects = new TreeMap<>();

  private int stagedBlocks;

  InlineDataPolicy(Budget budget) {
    this.budget = budget;
  }

  void allowStaging() {
    allowsStaging = true;
  }

  private Limits limits() {
    return allowsStaging ? budget.limits.get() : Limits.WITHOUT_STAGING;
  }

  /** Whether a write of these blocks of an object is to go inline. */
  boolean accepts(long object, BlockMap map, int first, int last) {
    Limits limits = limits();
    if (appended || last - first >= limits.perSync()) {
      return false;
    }
    int inObject = map.inlineBlocks().size();
    int more = 0;
    for (int b = first; b <= last; b++) {
      inObject += map.isInline(b) ? 0 : 1;
      more += isUnsynced(map, b) ? 0 : 1;
    }
    if (unsynced + more > limits.perSync()
        || rewritten + rewrittenWith(map) > MAX_REWRITTEN
        || !budget.hasCapacityFor(more)) {
      return false;
    }
    if (inObject <= limits.perObject() && !map.isStaged()) {
      return true;
    }
    int growth = inObject - stagedObjects.getOrDefault(object, 0);
    return stagedBlocks + growth <= limits.staged() && budget.staged() + growth <= budget.maxBlocks;
  }

  /** An accepted write is about to change this object. */
  void beforeWrite(BlockMap map) {
    rewritten += rewrittenWith(map);
  }

  /** The blocks in an object's shared record, unless the next sync rewrites that record anyway. */
  private static int rewrittenWith(BlockMap map) {
    if (map.isStaged()) {
      return 0;
    }
    for (int block : map.inlineBlocks().keySet()) {
      if (map.isFresh(block)) {
        return 0;
      }
    }
    return map.inlineBlocks().size();
  }

  /** Stages an object, if an accepted write has left too many blocks for one record. */
  void stageIfNeeded(long object, BlockMap map) {
    int blocks = map.inlineBlocks().size();
    if (map.isStaged() || blocks > limits().perObject()) {
      map.stage();
      int growth = blocks - stagedObjects.getOrDefault(object, 0);
      stagedObjects.put(object, blocks);
      stagedBlocks += growth;
      budget.staged.addAndGet(growth);
    }
  }

  boolean hasStaged() {
    return !stagedObjects.isEmpty();
  }

  /** Returns the staged objects, and releases their share of the budget. */
  List<Long> takeStaged() {
    if (stagedObjects.isEmpty()) {
      return List.of();
    }
    List<Long> objects = List.copyOf(stagedObjects.keySet());
    stagedObjects.clear();
    budget.staged.addAndGet(-stagedBlocks);
    stagedBlocks = 0;
    return objects;
  }

  static boolean isUnsynced(BlockMap map, int block) {
    return map.isInline(block) && map.isFresh(block);
  }

  /** Counts new unsynced inline blocks. */
  void added(int blocks) {
    unsynced += blocks;
    budget.held.addAndGet(blocks);
  }

  /** A block that was inline and not synced has moved to a segment. */
  void removed() {
    unsynced--;
    budget.held.decrementAndGet();
  }

  /** Something was written to a segment. */
  void appended() {
    appended = true;
  }

  void beginCommit() {
    committing = unsynced;
    unsynced = 0;
    rewritten = 0;
    appended = false;
  }

  void committed() {
    budget.held.addAndGet(-committing);
    committing = 0;
  }

  void notCommitted() {
    unsynced += committing;
    committing = 0;
  }

  /** Releases the budget of all unsynced blocks. */
  void forget() {
    budget.held.addAndGet(-(unsynced + committing));
    unsynced = 0;
    committing = 0;
    rewritten = 0;
    appended = false;
  }
}
