package io.troupe.lsm;

import io.troupe.lsm.entry.CounterValueCodec;
import io.troupe.lsm.entry.LsmEntryType;
import io.troupe.lsm.wal.WriteBatchCodec;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An atomic batch of puts, deletes and counter increments, with optional preconditions. Operations
 * apply in insertion order, so the last one for a key wins. Keys and values are copied into the log
 * encoding as they are added. Not thread-safe. Do not modify a batch after {@link Store#commit}.
 */
public final class WriteBatch {

  /** Maximum key length in bytes. The minimum is one. */
  public static final int MAX_KEY_BYTES = 4096;

  /** Maximum value length in bytes. */
  public static final int MAX_VALUE_BYTES = 16 << 20;

  /** Maximum encoded size of a batch's operations. */
  public static final int MAX_BYTES = 512 << 20;

  private static final int INITIAL_BYTES = 512;
  private static final int FAST_GROWTH_BYTES = 4 << 10; // smaller buffers grow fourfold
  private static final byte[] NO_VALUE = new byte[0];
  private static final byte[] FIRST_KEY = {0};
  private static final byte[] AFTER_ALL_KEYS = afterAllKeys();

  /** Receives the operations of a batch from {@link #visit}. */
  public interface Visitor {
    void put(Index index, byte[] key, byte[] value);

    /**
     * Receives a put whose value is a part of an array. Override it to avoid the copy. Do not
     * modify the array; it is valid until the batch changes.
     */
    default void put(Index index, byte[] key, byte[] array, int from, int length) {
      put(index, key, Arrays.copyOfRange(array, from, from + length));
    }

    void delete(Index index, byte[] key);

    void deleteRange(Index index, byte[] fromInclusive, byte[] toExclusive);

    void add(Index index, byte[] key, long delta);
  }

  /** A precondition: the key must have this sequence number. */
  record Expectation(Index index, byte[] key, long sequence) {}

  private final List<Expectation> expectations = new ArrayList<>();
  private final List<Index> indices = new ArrayList<>(2);
  private byte[] encoded = new byte[INITIAL_BYTES];
  private int encodedBytes;
  private int expectedBytes;
  private int size;
  private boolean grows;
  private boolean reclaims;
  private boolean hasKeys; // false if there are only range deletes
  private @Nullable BatchKeyIndex keys; // built on the first counter increment

  /** Sets the value of a key. */
  public WriteBatch put(Index index, byte[] key, byte[] value) {
    return put(index, key, value, 0, value.length);
  }

  /** Sets the value of a key to a part of an array. */
  public WriteBatch put(Index index, byte[] key, byte[] array, int from, int length) {
    Objects.checkFromIndexSize(from, length, array.length);
    if (length > MAX_VALUE_BYTES) {
      throw new IllegalArgumentException(
          "value of " + length + " bytes exceeds the limit of " + MAX_VALUE_BYTES);
    }
    add(index, LsmEntryType.PUT, checked(key), array, from, length);
    grows = true;
    return this;
  }

  /** Makes room for about so many more bytes of operations, so that they are copied only once. */
  public WriteBatch reserve(long bytes) {
    long wanted = encodedBytes + Math.min(bytes, MAX_BYTES - encodedBytes);
    if (wanted > encoded.length) {
      grow(wanted);
    }
    return this;
  }

  /** Deletes a key, which need not exist. */
  public WriteBatch delete(Index index, byte[] key) {
    add(index, LsmEntryType.DELETE, checked(key), NO_VALUE);
    return this;
  }

  /**
   * Deletes a key range at the cost of a single delete.
   *
   * @param fromInclusive the first key of the range
   * @param toExclusive the first key after the range
   * @throws IllegalArgumentException if the range is empty
   */
  public WriteBatch deleteRange(Index index, byte[] fromInclusive, byte[] toExclusive) {
    if (Arrays.compareUnsigned(checked(fromInclusive), checked(toExclusive)) >= 0) {
      throw new IllegalArgumentException("the range ends before it starts");
    }
    convertEarlierWritesToDeletes(index, fromInclusive, toExclusive);
    add(index, WriteBatchCodec.DELETE_RANGE, fromInclusive, toExclusive);
    return this;
  }

  /**
   * Deletes a key range, such as a {@linkplain KeyRange#prefix prefix} or {@linkplain KeyRange#all
   * a whole index}, at the cost of a single delete. An empty range is ignored.
   */
  public WriteBatch deleteRange(Index index, KeyRange range) {
    byte[] from = range.from().length == 0 ? FIRST_KEY : range.from();
    byte[] to = range.to().orElse(AFTER_ALL_KEYS);
    if (from.length > MAX_KEY_BYTES) {
      // such as a maximum-length key's successor: start at the next valid key
      Optional<byte[]> next = KeyRange.prefix(Arrays.copyOf(from, MAX_KEY_BYTES)).to();
      if (next.isEmpty()) {
        return this;
      }
      from = next.get();
    }
    boolean closed = to.length > MAX_KEY_BYTES;
    byte[] last = closed ? Arrays.copyOf(to, MAX_KEY_BYTES) : to;
    int order = Arrays.compareUnsigned(from, last);
    if (order < 0) {
      deleteRange(index, from, last);
    }
    return closed && order <= 0 ? delete(index, last) : this;
  }

  /**
   * Increments a counter without reading it. A counter is an eight-byte big-endian value; an absent
   * key counts as 0. Overflow wraps silently.
   *
   * <p>The existing value is not checked. An increment of a non-counter value is lost: cursors, and
   * copies made with them, still show the value, while point reads fail with NO_COUNTER until the
   * key is put or deleted.
   *
   * @throws IllegalArgumentException if this batch puts a non-counter value under the key
   */
  public WriteBatch add(Index index, byte[] key, long delta) {
    BatchKeyIndex known = keys == null ? new BatchKeyIndex(operations()) : keys;
    keys = known;
    int earlier = known.find(index, checked(key));
    byte kind = LsmEntryType.MERGE;
    if (earlier != BatchKeyIndex.NONE) {
      WriteBatchCodec operation = new WriteBatchCodec().over(encoded, earlier, 1);
      operation.next();
      if (operation.kind() == LsmEntryType.DELETE) {
        kind = LsmEntryType.PUT; // only a key's last operation in a batch takes effect
      } else if (operation.valueLength() != CounterValueCodec.BYTES) {
        throw new IllegalArgumentException(
            "cannot increment a key to which this batch writes "
                + operation.valueLength()
                + " bytes: a counter has 8 bytes");
      } else {
        var memory = MemorySegment.ofArray(encoded);
        CounterValueCodec.put(
            memory, operation.valueAt(), CounterValueCodec.at(memory, operation.valueAt()) + delta);
        return this;
      }
    }
    add(index, kind, key, CounterValueCodec.value(delta));
    grows = true;
    return this;
  }

  /**
   * Adds the precondition that a key is unchanged (compare-and-set). It is checked atomically, in
   * commit order. If it does not hold, the whole commit fails with CONFLICT. A batch with
   * preconditions may read from disk in {@link Store#commit}.
   *
   * @param sequence the key's sequence number, from {@link Reader#getVersioned}, {@link
   *     Cursor#sequence} or the commit that wrote it; 0 to require an absent key
   */
  public WriteBatch expect(Index index, byte[] key, long sequence) {
    if (sequence < 0) {
      throw new IllegalArgumentException("sequence number " + sequence + ", must be at least 0");
    }
    expectations.add(new Expectation(index, checked(key).clone(), sequence));
    expectedBytes += WriteBatchCodec.OVERHEAD_BYTES + key.length; // queued, though not logged
    return this;
  }

  /**
   * Marks the batch as freeing more space than it uses. On a nearly full disk it is then accepted
   * like a delete-only batch.
   */
  public WriteBatch reclaiming() {
    reclaims = true;
    return this;
  }

  /**
   * Passes the operations to a visitor, in order. Replaying them into an empty batch has the same
   * effect. Operations may have been coalesced, but never reordered.
   */
  public void visit(Visitor visitor) {
    WriteBatchCodec operations = operations();
    while (operations.next()) {
      Index index = indexOf(operations.index());
      byte[] key =
          Arrays.copyOfRange(
              encoded, operations.keyAt(), operations.keyAt() + operations.keyLength());
      int valueAt = operations.valueAt();
      int valueLength = operations.valueLength();
      switch (operations.kind()) {
        case LsmEntryType.PUT -> visitor.put(index, key, encoded, valueAt, valueLength);
        case LsmEntryType.DELETE -> visitor.delete(index, key);
        case LsmEntryType.MERGE ->
            visitor.add(index, key, CounterValueCodec.at(MemorySegment.ofArray(encoded), valueAt));
        case WriteBatchCodec.DELETE_RANGE ->
            visitor.deleteRange(
                index, key, Arrays.copyOfRange(encoded, valueAt, valueAt + valueLength));
        default ->
            throw new IllegalStateException("operation of unknown kind " + operations.kind());
      }
    }
  }

  /** Gives a visitor the key and value of each put to one index, and copies nothing else. */
  public void visitPuts(Index index, BiConsumer<byte[], byte[]> visitor) {
    WriteBatchCodec operations = operations();
    while (operations.next()) {
      if (operations.index() == index.id() && operations.kind() == LsmEntryType.PUT) {
        visitor.accept(
            Arrays.copyOfRange(
                encoded, operations.keyAt(), operations.keyAt() + operations.keyLength()),
            Arrays.copyOfRange(
                encoded, operations.valueAt(), operations.valueAt() + operations.valueLength()));
      }
    }
  }

  /** Whether the batch has {@link #expect preconditions}. */
  public boolean isConditional() {
    return !expectations.isEmpty();
  }

  /** Returns the number of operations. */
  public int size() {
    return size;
  }

  /** Returns the batch's approximate size in the commit queue. */
  public long bytes() {
    return (long) encodedBytes + expectedBytes;
  }

  List<Expectation> expectations() {
    return expectations;
  }

  /** Returns the distinct indices that the operations use. */
  List<Index> indices() {
    return indices;
  }

  /**
   * Returns the log encoding of the operations; the first {@link #encodedBytes} bytes are valid.
   */
  byte[] encoded() {
    return encoded;
  }

  int encodedBytes() {
    return encodedBytes;
  }

  /** Returns an iterator over the operations. */
  WriteBatchCodec operations() {
    return new WriteBatchCodec().over(encoded, 0, size);
  }

  /**
   * Whether the batch adds data and is not {@link #reclaiming}. Such batches are rejected on a
   * nearly full disk.
   */
  public boolean grows() {
    return grows && !reclaims;
  }

  private Index indexOf(int id) {
    for (Index index : indices) {
      if (index.id() == id) {
        return index;
      }
    }
    throw new IllegalStateException("no index " + id + " in the batch");
  }

  private void add(Index index, byte kind, byte[] key, byte[] value) {
    add(index, kind, key, value, 0, value.length);
  }

  private void add(Index index, byte kind, byte[] key, byte[] array, int from, int length) {
    long needed = (long) encodedBytes + WriteBatchCodec.OVERHEAD_BYTES + key.length + length;
    if (needed > MAX_BYTES) {
      throw new IllegalArgumentException(
          "batch of " + needed + " bytes exceeds the limit of " + MAX_BYTES);
    }
    if (needed > encoded.length) {
      grow(needed);
    }
    if (!indices.contains(index)) {
      indices.add(index);
    }
    hasKeys |= kind != WriteBatchCodec.DELETE_RANGE;
    if (keys != null && kind != WriteBatchCodec.DELETE_RANGE) {
      keys.put(index, key, encodedBytes);
    }
    encodedBytes =
        WriteBatchCodec.write(encoded, encodedBytes, index.id(), kind, key, array, from, length);
    size++;
  }

  /** Leaves room for the small records that often follow a large value. */
  private void grow(long needed) {
    long multiple = (encoded.length < FAST_GROWTH_BYTES ? 4L : 2L) * encoded.length;
    encoded = Arrays.copyOf(encoded, (int) Math.max(needed + INITIAL_BYTES, multiple));
  }

  /**
   * Converts this batch's earlier writes in a range to deletes. The range tombstone would not hide
   * them, because it has the same sequence number.
   */
  private void convertEarlierWritesToDeletes(Index index, byte[] from, byte[] to) {
    if (!hasKeys) {
      return;
    }
    byte[] changed = new byte[encoded.length];
    int at = 0;
    WriteBatchCodec operations = operations();
    while (operations.next()) {
      byte kind = operations.kind();
      byte[] key =
          Arrays.copyOfRange(
              encoded, operations.keyAt(), operations.keyAt() + operations.keyLength());
      if (operations.index() == index.id()
          && kind != WriteBatchCodec.DELETE_RANGE
          && Arrays.compareUnsigned(key, from) >= 0
          && Arrays.compareUnsigned(key, to) < 0) {
        at = WriteBatchCodec.write(changed, at, index.id(), LsmEntryType.DELETE, key, NO_VALUE);
      } else {
        int length = operations.end() - operations.start();
        System.arraycopy(encoded, operations.start(), changed, at, length);
        at += length;
      }
    }
    encoded = changed;
    encodedBytes = at;
    keys = null;
  }

  /** Returns an overlong key that sorts after every valid key. */
  private static byte[] afterAllKeys() {
    byte[] behind = new byte[MAX_KEY_BYTES + 1];
    Arrays.fill(behind, (byte) 0xff);
    return behind;
  }

  private static byte[] checked(byte[] key) {
    if (key.length == 0 || key.length > MAX_KEY_BYTES) {
      throw new IllegalArgumentException(
          "key of " + key.length + " bytes, must be 1 to " + MAX_KEY_BYTES);
    }
    return key;
  }
}
