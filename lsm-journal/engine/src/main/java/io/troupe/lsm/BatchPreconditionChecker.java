package io.troupe.lsm;

import io.troupe.lsm.entry.LsmEntryType;
import io.troupe.lsm.entry.PointLookupResult;
import io.troupe.lsm.memtable.Memtable;
import io.troupe.lsm.memtable.SkipList;
import io.troupe.lsm.range.MemtableRangeTombstones;
import io.troupe.lsm.wal.WriteBatchCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/**
 * Checks the preconditions of the batches in a group. {@link #observe} reads the keys in advance on
 * the committing thread. The log thread then checks only for newer writes, in the group's earlier
 * batches and the memtables. It reads tables only if a memtable was flushed in between.
 */
final class BatchPreconditionChecker {

  private static final int SHOWN_KEY_BYTES = 64;

  /** Not a sequence number: the memtables have no version of the key. */
  private static final long NOT_FOUND = -1;

  private record Key(int index, ByteBuffer bytes) {
    static Key of(Index index, byte[] key) {
      return new Key(index.id(), ByteBuffer.wrap(key));
    }

    static Key of(WriteBatchCodec operation) {
      return new Key(
          operation.index(),
          ByteBuffer.wrap(operation.array(), operation.keyAt(), operation.keyLength()));
    }
  }

  private final LsmEngineContext core;

  BatchPreconditionChecker(LsmEngineContext core) {
    this.core = core;
  }

  /**
   * Reads the current sequence numbers of a batch's precondition keys. Thread-safe; may read from
   * disk.
   */
  PreconditionReadSet observe(WriteBatch batch) throws IOException {
    List<WriteBatch.Expectation> expectations = batch.expectations();
    // Read the sequence number first, so that the view contains everything up to it.
    long asOf = core.visibleSequence();
    long[] sequences = new long[expectations.size()];
    StoreReadView view = core.views().acquire();
    try {
      for (int i = 0; i < sequences.length; i++) {
        sequences[i] = find(view, expectations.get(i), asOf);
      }
    } finally {
      core.views().release(view);
    }
    return new PreconditionReadSet(asOf, sequences);
  }

  /**
   * Returns, in order, the commits whose preconditions hold; they will be numbered from {@code
   * first}. The others are added to {@code refused}. Fail those only after the group is visible, so
   * that their callers can read the conflicting write.
   */
  List<PendingCommit> filterSatisfied(
      List<PendingCommit> group, long first, List<Rejection> refused) {
    boolean conditional = false;
    for (int i = 0; i < group.size(); i++) {
      conditional |= !group.get(i).batch().expectations().isEmpty();
    }
    if (!conditional) {
      return group;
    }
    List<PendingCommit> satisfied = new ArrayList<>(group.size());
    var groupOverlay = new GroupOverlay();
    StoreReadView view = core.views().acquire();
    try {
      for (PendingCommit commit : group) {
        try {
          check(commit, view, groupOverlay);
        } catch (StoreException e) {
          refused.add(new Rejection(commit, e));
          continue;
        } catch (IOException e) {
          refused.add(new Rejection(commit, StoreReadPath.readFailure(e)));
          continue;
        }
        long sequence = first + satisfied.size();
        WriteBatchCodec operations = commit.batch().operations();
        while (operations.next()) {
          if (operations.kind() == WriteBatchCodec.DELETE_RANGE) {
            groupOverlay.deleteRange(operations, sequence);
          } else {
            groupOverlay.put(
                Key.of(operations), operations.kind() == LsmEntryType.DELETE ? 0 : sequence);
          }
        }
        satisfied.add(commit);
      }
    } finally {
      core.views().release(view);
    }
    return satisfied;
  }

  /** A rejected commit and the reason. */
  record Rejection(PendingCommit commit, StoreException cause) {
    void fail() {
      commit.done().completeExceptionally(cause);
    }
  }

  private void check(PendingCommit commit, StoreReadView view, GroupOverlay groupOverlay)
      throws IOException {
    List<WriteBatch.Expectation> expectations = commit.batch().expectations();
    for (int i = 0; i < expectations.size(); i++) {
      WriteBatch.Expectation expected = expectations.get(i);
      long ahead = groupOverlay.find(expected.index(), expected.key());
      long found =
          ahead == NOT_FOUND
              ? currentSequence(expected, commit.preconditionReadSet(), i, view)
              : ahead;
      if (found != expected.sequence()) {
        throw new StoreException(
            StoreException.Kind.CONFLICT,
            "index "
                + expected.index().name()
                + ", key "
                + hex(expected.key())
                + ": expected "
                + describe(expected.sequence())
                + ", found "
                + describe(found));
      }
    }
  }

  private long currentSequence(
      WriteBatch.Expectation expected,
      PreconditionReadSet preconditionReadSet,
      int i,
      StoreReadView view)
      throws IOException {
    long inMemory = inMemory(view, expected.index().id(), expected.key());
    if (inMemory != NOT_FOUND) {
      return inMemory;
    }
    boolean complete = preconditionReadSet.asOf() >= view.version().flushedSequence();
    return complete ? preconditionReadSet.sequences()[i] : find(view, expected, Long.MAX_VALUE);
  }

  private static long inMemory(StoreReadView view, int index, byte[] key) {
    long found = inMemory(view.active(), index, key);
    for (int i = 0; found == NOT_FOUND && i < view.frozen().size(); i++) {
      found = inMemory(view.frozen().get(i), index, key);
    }
    return found;
  }

  private static long inMemory(Memtable memtable, int index, byte[] key) {
    MemtableRangeTombstones ranges = memtable.ranges(index);
    long deleted = ranges == null ? 0 : ranges.newest(key, Long.MAX_VALUE);
    SkipList list = memtable.list(index);
    var found = new PointLookupResult();
    if (list == null || !list.find(key, Long.MAX_VALUE, found)) {
      return deleted > 0 ? 0 : NOT_FOUND;
    }
    boolean isRangeDeleted = found.sequence() < deleted;
    long sequence = sequence(found);
    return isRangeDeleted ? 0 : sequence;
  }

  /** The effects of the batches accepted earlier in the same group. */
  private static final class GroupOverlay {
    private final Map<Key, Long> keys = new HashMap<>();
    private final Map<Integer, MemtableRangeTombstones> ranges = new HashMap<>();

    void put(Key key, long sequence) {
      keys.put(key, sequence);
    }

    void deleteRange(WriteBatchCodec operation, long sequence) {
      ranges
          .computeIfAbsent(operation.index(), index -> new MemtableRangeTombstones())
          .add(operation.rangeTombstone(sequence));
    }

    /**
     * Returns a key's sequence number, 0 if it was deleted, or {@code NOT_FOUND} if it is
     * untouched.
     */
    long find(Index index, byte[] key) {
      MemtableRangeTombstones deletes = ranges.get(index.id());
      long deleted = deletes == null ? 0 : deletes.newest(key, Long.MAX_VALUE);
      Long sequence = keys.get(Key.of(index, key));
      if (sequence == null) {
        return deleted > 0 ? 0 : NOT_FOUND;
      }
      return sequence < deleted ? 0 : sequence;
    }
  }

  private long find(StoreReadView view, WriteBatch.Expectation expected, long sequence)
      throws IOException {
    var found = new PointLookupResult();
    return PointLookup.find(
            core.tables(), view, expected.index().id(), expected.key(), sequence, found)
        ? sequence(found)
        : 0;
  }

  private static long sequence(PointLookupResult found) {
    long sequence = found.kind() == LsmEntryType.DELETE ? 0 : found.sequence();
    found.release();
    return sequence;
  }

  private static String describe(long sequence) {
    return sequence == 0 ? "sequence 0 (absent)" : "sequence " + sequence;
  }

  private static String hex(byte[] key) {
    return key.length <= SHOWN_KEY_BYTES
        ? HexFormat.of().formatHex(key)
        : HexFormat.of().formatHex(key, 0, SHOWN_KEY_BYTES) + "… (" + key.length + " bytes)";
  }
}
