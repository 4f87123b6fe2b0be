package io.troupe.lsm.memtable;

import static io.troupe.lsm.memtable.MemtableArena.ALL;

import io.troupe.lsm.entry.EntryCursor;
import io.troupe.lsm.entry.InternalKeyOrder;
import io.troupe.lsm.entry.PointLookupResult;
import io.troupe.lsm.wal.WriteBatchCodec;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * A lock-free, insert-only skip list of key versions in native memory, with one writer and
 * concurrent readers.
 *
 * <pre>
 * node:  0        8          16     20             24           26     27       28
 *        | prefix | sequence | data | value length | key length | kind | height | links u32 × height
 * data:  | key | value |
 * </pre>
 *
 * <p>The prefix is the key's first eight bytes ({@link InternalKeyOrder#prefix}); data and links
 * are {@link MemtableArena} addresses. Nodes are stored together, apart from keys and values, so a
 * search touches only nodes unless prefixes are equal, and two of three nodes share a cache line
 * with another. The writer publishes a node by release-storing the links to it, lowest level first.
 * Readers acquire-load the links, and therefore see the complete node and data.
 *
 * <p>The writer remembers the path of its last insertion (a finger), so sequential keys, such as a
 * journal's, need no search from the top.
 *
 * <p>Neither insertion nor lookup allocates on the heap.
 */
public final class SkipList {

  private static final int MAX_HEIGHT = 14; // 4^14 entries and more before searches degrade

  private static final int PREFIX = 0;
  private static final int SEQUENCE = 8;
  private static final int DATA = 16;
  private static final int VALUE_LENGTH = 20;
  private static final int KEY_LENGTH = 24;
  private static final int KIND = 26;
  private static final int HEIGHT = 27;
  private static final int LINKS = 28;

  private static final ValueLayout.OfLong BIG_LONG =
      ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
  private static final VarHandle INT = ValueLayout.JAVA_INT.varHandle();
  private static final VarHandle ARRAY_LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private final MemtableArena memtableArena;
  private final MemtableArena.BumpAllocator nodes;
  private final MemtableArena.BumpAllocator data;
  private final int head;
  private final int[] finger = new int[MAX_HEIGHT];
  private long random = 0x9e3779b97f4a7c15L;
  private int size;

  SkipList(
      MemtableArena memtableArena,
      MemtableArena.BumpAllocator nodes,
      MemtableArena.BumpAllocator data) {
    this.memtableArena = memtableArena;
    this.nodes = nodes;
    this.data = data;
    this.head = nodes.allocate(LINKS + MAX_HEIGHT * Integer.BYTES);
    memtableArena
        .memory(head)
        .asSlice(memtableArena.offset(head), LINKS + MAX_HEIGHT * Integer.BYTES)
        .fill((byte) 0);
    Arrays.fill(finger, head);
  }

  /** Inserts a version, or overwrites one with the same key and sequence number. Writer only. */
  void put(WriteBatchCodec operation, long sequence) {
    byte[] key = operation.array();
    int keyAt = operation.keyAt();
    int keyLength = operation.keyLength();
    int valueLength = operation.valueLength();
    byte kind = operation.kind();
    long prefix = prefix(key, keyAt, keyLength);
    int level = 0;
    while (level < MAX_HEIGHT - 1
        && !brackets(finger[level], level, key, keyAt, keyLength, prefix, sequence)) {
      level++;
    }
    int at = finger[level];
    if (at != head && !before(at, key, keyAt, keyLength, prefix, sequence)) {
      at = head;
    }
    int next = 0;
    int notBefore = 0; // known from the level above
    for (; level >= 0; level--) {
      for (next = next(at, level);
          next != 0 && next != notBefore && before(next, key, keyAt, keyLength, prefix, sequence);
          next = next(at, level)) {
        at = next;
      }
      notBefore = next;
      finger[level] = at;
    }
    int stored = store(key, keyAt, keyLength + valueLength);
    if (next != 0
        && longAt(next, SEQUENCE) == sequence
        && isKey(next, prefix, key, keyAt, keyLength)) {
      // Overwriting is safe: until the sequence number is published, readers access only the key.
      long offset = memtableArena.nativeAddress(next);
      ALL.set(ValueLayout.JAVA_INT, offset + VALUE_LENGTH, valueLength);
      ALL.set(ValueLayout.JAVA_BYTE, offset + KIND, kind);
      INT.setRelease(ALL, offset + DATA, stored);
      return;
    }
    int height = randomHeight();
    int node = nodes.allocate(LINKS + height * Integer.BYTES);
    long offset = memtableArena.nativeAddress(node);
    ALL.set(ValueLayout.JAVA_LONG, offset + PREFIX, prefix);
    ALL.set(ValueLayout.JAVA_LONG, offset + SEQUENCE, sequence);
    ALL.set(ValueLayout.JAVA_INT, offset + DATA, stored);
    ALL.set(ValueLayout.JAVA_INT, offset + VALUE_LENGTH, valueLength);
    ALL.set(ValueLayout.JAVA_SHORT, offset + KEY_LENGTH, (short) keyLength);
    ALL.set(ValueLayout.JAVA_BYTE, offset + KIND, kind);
    ALL.set(ValueLayout.JAVA_BYTE, offset + HEIGHT, (byte) height);
    for (int i = 0; i < height; i++) {
      ALL.set(ValueLayout.JAVA_INT, offset + LINKS + 4L * i, next(finger[i], i));
    }
    for (int i = 0; i < height; i++) {
      int previous = finger[i];
      INT.setRelease(ALL, memtableArena.nativeAddress(previous) + LINKS + 4L * i, node);
      finger[i] = node;
    }
    size++;
  }

  /** Returns the number of versions. Writer only, or after the last write. */
  public int size() {
    return size;
  }

  /**
   * Finds the newest version of a key up to {@code sequence}.
   *
   * @param result receives the version
   * @return whether a version was found
   */
  public boolean find(byte[] key, long sequence, PointLookupResult result) {
    long prefix = prefix(key, 0, key.length);
    int node = firstFrom(key, prefix, sequence);
    if (node == 0 || !isKey(node, prefix, key, 0, key.length)) {
      return false;
    }
    int stored = data(node);
    result.set(
        kind(node),
        longAt(node, SEQUENCE),
        memtableArena.memory(stored),
        memtableArena.offset(stored) + key.length,
        valueLength(node));
    return true;
  }

  /** All versions from a key on, in order. */
  public EntryCursor ascending(byte[] from) {
    return new NodeCursor(this) {
      @Override
      int step(int current) {
        return current == 0
            ? firstFrom(from, InternalKeyOrder.prefix(from), Long.MAX_VALUE)
            : successor(current);
      }
    };
  }

  /** All versions before a key, in reverse order. */
  public EntryCursor descending(byte[] to) {
    return new NodeCursor(this) {
      @Override
      int step(int current) {
        return current == 0
            ? lastBefore(to, to.length, InternalKeyOrder.prefix(to), Long.MAX_VALUE)
            : lastBefore(
                keyBuffer(), keyLength(), longAt(current, PREFIX), longAt(current, SEQUENCE));
      }
    };
  }

  /** All versions in reverse order. */
  public EntryCursor descending() {
    return new NodeCursor(this) {
      @Override
      int step(int current) {
        return current == 0
            ? last()
            : lastBefore(
                keyBuffer(), keyLength(), longAt(current, PREFIX), longAt(current, SEQUENCE));
      }
    };
  }

  // ---- the fields of a node

  private int next(int node, int level) {
    return (int) INT.getAcquire(ALL, memtableArena.nativeAddress(node) + LINKS + 4L * level);
  }

  private long longAt(int node, int field) {
    return ALL.get(ValueLayout.JAVA_LONG, memtableArena.nativeAddress(node) + field);
  }

  /** Address of key and value. */
  private int data(int node) {
    return (int) INT.getAcquire(ALL, memtableArena.nativeAddress(node) + DATA);
  }

  private int keyLength(int node) {
    return ALL.get(ValueLayout.JAVA_SHORT, memtableArena.nativeAddress(node) + KEY_LENGTH) & 0xffff;
  }

  private int valueLength(int node) {
    return ALL.get(ValueLayout.JAVA_INT, memtableArena.nativeAddress(node) + VALUE_LENGTH);
  }

  private byte kind(int node) {
    return ALL.get(ValueLayout.JAVA_BYTE, memtableArena.nativeAddress(node) + KIND);
  }

  // ---- order

  /** Whether the version of a node comes before the given one. */
  private boolean before(
      int node, byte[] key, int keyAt, int keyLength, long prefix, long sequence) {
    long nodePrefix = longAt(node, PREFIX);
    if (nodePrefix != prefix) {
      return Long.compareUnsigned(nodePrefix, prefix) < 0;
    }
    int order = compareRest(node, key, keyAt, keyLength);
    return order != 0 ? order < 0 : longAt(node, SEQUENCE) > sequence;
  }

  private boolean isKey(int node, long prefix, byte[] key, int keyAt, int keyLength) {
    return longAt(node, PREFIX) == prefix && compareRest(node, key, keyAt, keyLength) == 0;
  }

  /** Compares the key of a node with one of the same prefix. */
  private int compareRest(int node, byte[] key, int keyAt, int keyLength) {
    int nodeLength = keyLength(node);
    int common = Math.min(nodeLength, keyLength);
    if (common > Long.BYTES) {
      int stored = data(node);
      long at = memtableArena.nativeAddress(stored);
      int i = Long.BYTES;
      for (; i + Long.BYTES <= common; i += Long.BYTES) {
        long a = ALL.get(BIG_LONG, at + i);
        long b = (long) ARRAY_LONG.get(key, keyAt + i);
        if (a != b) {
          return Long.compareUnsigned(a, b);
        }
      }
      for (; i < common; i++) {
        int order = (ALL.get(ValueLayout.JAVA_BYTE, at + i) & 0xff) - (key[keyAt + i] & 0xff);
        if (order != 0) {
          return order;
        }
      }
    }
    return nodeLength - keyLength;
  }

  private static long prefix(byte[] key, int at, int length) {
    if (length >= Long.BYTES) {
      return (long) ARRAY_LONG.get(key, at);
    }
    long prefix = 0;
    for (int i = 0; i < length; i++) {
      prefix |= (key[at + i] & 0xffL) << (56 - 8 * i);
    }
    return prefix;
  }

  // ---- search

  /** Whether the given version belongs directly after the node on this level. */
  private boolean brackets(
      int node, int level, byte[] key, int keyAt, int keyLength, long prefix, long sequence) {
    if (node != head && !before(node, key, keyAt, keyLength, prefix, sequence)) {
      return false;
    }
    int next = next(node, level);
    return next == 0 || !before(next, key, keyAt, keyLength, prefix, sequence);
  }

  private int firstFrom(byte[] key, long prefix, long sequence) {
    return search(key, key.length, prefix, sequence, Neighbour.SUCCESSOR);
  }

  private int successor(int node) {
    return next(node, 0);
  }

  private int lastBefore(byte[] key, int keyLength, long prefix, long sequence) {
    int node = search(key, keyLength, prefix, sequence, Neighbour.PREDECESSOR);
    return node == head ? 0 : node;
  }

  private enum Neighbour {
    /** The last node before the version, or the head. */
    PREDECESSOR,
    /** The first node at or after the version, or 0. */
    SUCCESSOR
  }

  /**
   * Finds a neighbour of a version. A reader must not derive the successor from the predecessor's
   * link: after the search, the writer may insert a node there that sorts before the version.
   */
  private int search(byte[] key, int keyLength, long prefix, long sequence, Neighbour wanted) {
    int at = head;
    int notBefore = 0; // known from the level above
    for (int level = MAX_HEIGHT - 1; level >= 0; level--) {
      int next = next(at, level);
      while (next != 0 && next != notBefore && before(next, key, 0, keyLength, prefix, sequence)) {
        at = next;
        next = next(at, level);
      }
      notBefore = next;
    }
    return wanted == Neighbour.PREDECESSOR ? at : notBefore;
  }

  private int last() {
    int at = head;
    for (int level = MAX_HEIGHT - 1; level >= 0; level--) {
      for (int next = next(at, level); next != 0; next = next(at, level)) {
        at = next;
      }
    }
    return at == head ? 0 : at;
  }

  // ---- insertion

  /** Copies the key and the value, which are adjacent in the encoded operation. */
  private int store(byte[] operation, int keyAt, int bytes) {
    int stored = data.allocate(bytes);
    MemorySegment.copy(
        operation, keyAt, ALL, ValueLayout.JAVA_BYTE, memtableArena.nativeAddress(stored), bytes);
    return stored;
  }

  /** Returns 1 with probability 3/4, 2 with probability 3/16, and so on. */
  private int randomHeight() {
    random ^= random << 13;
    random ^= random >>> 7;
    random ^= random << 17;
    return Math.min(MAX_HEIGHT, 1 + Long.numberOfTrailingZeros(random | (1L << 62)) / 2);
  }

  /** A cursor that copies each key into a buffer and exposes values in place. */
  private abstract static class NodeCursor implements EntryCursor {
    private final SkipList list;
    private int current;
    private boolean ended;
    private byte[] key = new byte[64];
    private int keyLength;
    private int stored;

    NodeCursor(SkipList list) {
      this.list = list;
    }

    /**
     * Returns the node after {@code from}, or the first node if that is 0. Returns 0 at the end.
     */
    abstract int step(int from);

    @Override
    public boolean next() {
      if (ended) {
        return false;
      }
      current = step(current);
      if (current == 0) {
        ended = true;
        return false;
      }
      keyLength = list.keyLength(current);
      if (keyLength > key.length) {
        key = new byte[Math.max(keyLength, 2 * key.length)];
      }
      stored = list.data(current);
      MemorySegment.copy(
          ALL, ValueLayout.JAVA_BYTE, list.memtableArena.nativeAddress(stored), key, 0, keyLength);
      return true;
    }

    @Override
    public byte[] keyBuffer() {
      return key;
    }

    @Override
    public int keyLength() {
      return keyLength;
    }

    @Override
    public long sequence() {
      return list.longAt(node(), SEQUENCE);
    }

    @Override
    public byte kind() {
      return list.kind(node());
    }

    @Override
    public MemorySegment valueMemory() {
      node();
      return list.memtableArena.memory(stored);
    }

    @Override
    public long valueOffset() {
      node();
      return list.memtableArena.offset(stored) + keyLength;
    }

    @Override
    public int valueLength() {
      return list.valueLength(node());
    }

    private int node() {
      if (current == 0) {
        throw new IllegalStateException("the cursor is not on an entry");
      }
      return current;
    }
  }
}
