package io.troupe.lsm.group;

import io.troupe.lsm.Index;
import io.troupe.lsm.WriteBatch;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/**
 * Encodes a batch so that any store can apply it. Index ids are local to a store, so the encoding
 * has index names, each once.
 *
 * <pre>
 * batch:     | version u7, reclaims u1 | names u16 | (length u8, name in UTF-8)… | operations u32 | operation… |
 * operation: | name u16 | kind u8 | key length u16 | value length u32 | key | value |
 * </pre>
 *
 * <p>Numbers are big-endian. The value of a range deletion is its exclusive end key; that of an
 * addition is the eight-byte delta. The highest bit of the first byte marks a reclaiming batch,
 * which a nearly full disk accepts. Conditions are not encoded, because the proposer has checked
 * them.
 */
final class PortableBatchCodec {

  private static final int VERSION = 1;
  private static final int RECLAIMS = 0x80;
  private static final int PUT = 1;
  private static final int DELETE = 2;
  private static final int DELETE_RANGE = 3;
  private static final int ADD = 4;
  private static final int MAX_NAME_BYTES = 255;
  private static final int BATCH_HEADER_BYTES = 7;
  private static final int OPERATION_HEADER_BYTES = 9;

  private PortableBatchCodec() {}

  /**
   * Encodes a batch.
   *
   * @throws IllegalArgumentException if the batch is conditional or has keys that the group does
   *     not own
   */
  static byte[] encode(WriteBatch batch, GroupRanges ranges) {
    if (batch.isConditional()) {
      throw new IllegalArgumentException(
          "a conditional batch cannot be replicated: check what it expects before proposing it");
    }
    var writer = new Encoder(ranges);
    batch.visit(writer);
    return writer.finish(batch.grows() ? VERSION : VERSION | RECLAIMS);
  }

  /**
   * Passes each operation to the visitor after validating it.
   *
   * @param index looks up an index by name; called only for indices of the group's ranges
   * @throws MalformedGroupDataException if the bytes are not a valid batch for these ranges
   */
  static void decode(
      byte[] bytes, GroupRanges ranges, Function<String, Index> index, WriteBatch.Visitor visitor) {
    var checkedByteReader = new CheckedByteReader("batch", bytes);
    int version = checkedByteReader.u8() & ~RECLAIMS;
    if (version != VERSION) {
      throw checkedByteReader.malformed("unsupported format version " + version);
    }
    List<String> names = names(checkedByteReader, ranges);
    List<Index> indices = new ArrayList<>(names.size());
    names.forEach(name -> indices.add(index.apply(name)));
    for (int left = checkedByteReader.length(); left > 0; left--) {
      int number = checkedByteReader.u16();
      if (number >= names.size()) {
        throw checkedByteReader.malformed(
            "out-of-range index number " + number + " of " + names.size());
      }
      operation(checkedByteReader, names.get(number), indices.get(number), ranges, visitor);
    }
    checkedByteReader.expectEnd();
  }

  /** Whether the encoded batch is marked as freeing more space than it uses. */
  static boolean reclaims(byte[] bytes) {
    return bytes.length > 0 && (bytes[0] & RECLAIMS) != 0;
  }

  /** Validates an encoded batch, and throws like {@link #decode}. */
  static void check(byte[] bytes, GroupRanges ranges) {
    decode(bytes, ranges, name -> new Index(name, 0), new NoOpVisitor());
  }

  /** Adds the encoded operations to a local batch. */
  static void addTo(
      WriteBatch target, byte[] bytes, GroupRanges ranges, Function<String, Index> index) {
    decode(bytes, ranges, index, new BatchAppender(target));
  }

  private static List<String> names(CheckedByteReader checkedByteReader, GroupRanges ranges) {
    int count = checkedByteReader.u16();
    if (count > checkedByteReader.remaining()) {
      throw checkedByteReader.malformed(count + " index names do not fit in the batch");
    }
    List<String> names = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      String name = checkedByteReader.text(checkedByteReader.u8());
      if (names.contains(name) || !ranges.ownsPartOf(name)) {
        throw checkedByteReader.malformed(
            "index '" + name + "' is listed twice or not owned by the group");
      }
      names.add(name);
    }
    return names;
  }

  private static void operation(
      CheckedByteReader checkedByteReader,
      String name,
      Index index,
      GroupRanges ranges,
      WriteBatch.Visitor visitor) {
    int kind = checkedByteReader.u8();
    int keyLength = checkedByteReader.u16();
    int valueLength = checkedByteReader.length();
    if (keyLength < 1 || keyLength > WriteBatch.MAX_KEY_BYTES) {
      throw checkedByteReader.malformed("invalid key length of " + keyLength + " bytes");
    }
    if (valueLength > WriteBatch.MAX_VALUE_BYTES) {
      throw checkedByteReader.malformed("invalid value length of " + valueLength + " bytes");
    }
    byte[] key = checkedByteReader.bytes(keyLength);
    if (kind == DELETE_RANGE) {
      if (valueLength < 1 || valueLength > WriteBatch.MAX_KEY_BYTES) {
        throw checkedByteReader.malformed(
            "a range's end key has an invalid length of " + valueLength + " bytes");
      }
      byte[] to = checkedByteReader.bytes(valueLength);
      if (Arrays.compareUnsigned(key, to) >= 0 || !ranges.owns(name, key, to)) {
        throw checkedByteReader.malformed("range is empty or not owned by the group");
      }
      visitor.deleteRange(index, key, to);
      return;
    }
    if (!ranges.owns(name, key)) {
      throw checkedByteReader.malformed("key not owned by the group");
    }
    switch (kind) {
      case PUT ->
          visitor.put(
              index,
              key,
              checkedByteReader.array(),
              checkedByteReader.skip(valueLength),
              valueLength);
      case DELETE -> {
        if (valueLength != 0) {
          throw checkedByteReader.malformed("a delete must not have a value");
        }
        visitor.delete(index, key);
      }
      case ADD -> {
        if (valueLength != Long.BYTES) {
          throw checkedByteReader.malformed(
              "a counter increment has an invalid length of " + valueLength + " bytes");
        }
        visitor.add(index, key, checkedByteReader.i64());
      }
      default -> throw checkedByteReader.malformed("operation of unknown kind " + kind);
    }
  }

  /** Collects the operations first, so that it copies each value once. */
  private static final class Encoder implements WriteBatch.Visitor {
    private record Operation(int name, int kind, ByteBuffer key, ByteBuffer value) {}

    private final GroupRanges ranges;
    private final List<Index> indices = new ArrayList<>();
    private final List<byte[]> names = new ArrayList<>();
    private final List<Operation> operations = new ArrayList<>();
    private int bytes = BATCH_HEADER_BYTES;

    Encoder(GroupRanges ranges) {
      this.ranges = ranges;
    }

    byte[] finish(int first) {
      ByteBuffer out = ByteBuffer.allocate(bytes).put((byte) first).putShort((short) names.size());
      for (byte[] name : names) {
        out.put((byte) name.length).put(name);
      }
      out.putInt(operations.size());
      for (Operation operation : operations) {
        out.putShort((short) operation.name())
            .put((byte) operation.kind())
            .putShort((short) operation.key().remaining())
            .putInt(operation.value().remaining())
            .put(operation.key())
            .put(operation.value());
      }
      return out.array();
    }

    @Override
    public void put(Index index, byte[] key, byte[] value) {
      put(index, key, value, 0, value.length);
    }

    @Override
    public void put(Index index, byte[] key, byte[] array, int from, int length) {
      requireOwned(ranges.owns(index.name(), key), index);
      write(index, PUT, key, ByteBuffer.wrap(array, from, length));
    }

    @Override
    public void delete(Index index, byte[] key) {
      requireOwned(ranges.owns(index.name(), key), index);
      write(index, DELETE, key, ByteBuffer.allocate(0));
    }

    @Override
    public void deleteRange(Index index, byte[] from, byte[] to) {
      requireOwned(ranges.owns(index.name(), from, to), index);
      write(index, DELETE_RANGE, from, ByteBuffer.wrap(to));
    }

    @Override
    public void add(Index index, byte[] key, long delta) {
      requireOwned(ranges.owns(index.name(), key), index);
      write(index, ADD, key, ByteBuffer.allocate(Long.BYTES).putLong(0, delta));
    }

    private static void requireOwned(boolean owned, Index index) {
      if (!owned) {
        throw new IllegalArgumentException(
            "the batch names keys of index " + index.name() + " that the group does not own");
      }
    }

    private void write(Index index, int kind, byte[] key, ByteBuffer value) {
      if (!indices.contains(index)) {
        addName(index);
      }
      operations.add(new Operation(indices.indexOf(index), kind, ByteBuffer.wrap(key), value));
      bytes += OPERATION_HEADER_BYTES + key.length + value.remaining();
    }

    private void addName(Index index) {
      byte[] name = index.name().getBytes(StandardCharsets.UTF_8);
      if (name.length > MAX_NAME_BYTES) {
        throw new IllegalArgumentException(
            "invalid index name length of " + name.length + " bytes");
      }
      indices.add(index);
      names.add(name);
      bytes += 1 + name.length;
    }
  }

  private record BatchAppender(WriteBatch batch) implements WriteBatch.Visitor {
    @Override
    public void put(Index index, byte[] key, byte[] value) {
      batch.put(index, key, value);
    }

    @Override
    public void put(Index index, byte[] key, byte[] array, int from, int length) {
      batch.put(index, key, array, from, length);
    }

    @Override
    public void delete(Index index, byte[] key) {
      batch.delete(index, key);
    }

    @Override
    public void deleteRange(Index index, byte[] from, byte[] to) {
      batch.deleteRange(index, from, to);
    }

    @Override
    public void add(Index index, byte[] key, long delta) {
      batch.add(index, key, delta);
    }
  }

  private static final class NoOpVisitor implements WriteBatch.Visitor {
    @Override
    public void put(Index index, byte[] key, byte[] value) {}

    @Override
    public void put(Index index, byte[] key, byte[] array, int from, int length) {}

    @Override
    public void delete(Index index, byte[] key) {}

    @Override
    public void deleteRange(Index index, byte[] from, byte[] to) {}

    @Override
    public void add(Index index, byte[] key, long delta) {}
  }
}
