package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.KeyRange;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * The big-endian keys of the object index. Block maps and inline records use {@code | volume uuid
 * (16) | inode (8) | object (8) |}, and file records omit the object. Tombstones are grouped by
 * 4,096 inodes: {@code | volume uuid (16) | inode / 4096 (8) |}.
 *
 * <p>A {@link PreservedVersion} has the key of its object with the sign bit set, followed by the
 * complement of its snapshot number (4). A block only ever moves from a live record to a version,
 * and so to a higher key: a scan in key order cannot miss it.
 */
final class ObjectIndexKeys {
  static final int FILE_BYTES = 24;

  private ObjectIndexKeys() {}

  private static ByteBuffer start(FileId f, int more) {
    return ByteBuffer.allocate(FILE_BYTES + more)
        .putLong(f.volume().uuid().getMostSignificantBits())
        .putLong(f.volume().uuid().getLeastSignificantBits())
        .putLong(f.inode());
  }

  static byte[] object(FileId f, long object) {
    return start(f, 8).putLong(object).array();
  }

  /** The key of a staged block: the key of its object, and the block's number (2). */
  static byte[] block(byte[] object, int block) {
    return ByteBuffer.allocate(object.length + 2).put(object).putShort((short) block).array();
  }

  static byte[] version(FileId f, VersionId id) {
    return start(f, 12).putLong(id.object() | Long.MIN_VALUE).putInt(~id.snapshot()).array();
  }

  /** Returns a lower bound of the keys of an object's versions. */
  static byte[] firstVersion(FileId f, long object) {
    return object(f, object | Long.MIN_VALUE);
  }

  /** The keys of an object's versions with numbers in a range, both inclusive, newest first. */
  static KeyRange versions(FileId f, long object, int from, int through) {
    return KeyRange.between(
        version(f, new VersionId(object, through)),
        successor(version(f, new VersionId(object, from))));
  }

  /** Whether a key of the index of block maps belongs to a preserved version. */
  static boolean isVersion(byte[] key) {
    return key[FILE_BYTES] < 0;
  }

  static VersionId versionIn(byte[] key) {
    return new VersionId(objectIn(key), ~ByteBuffer.wrap(key).getInt(FILE_BYTES + 8));
  }

  /** Returns the lowest key above the given one. */
  static byte[] successor(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }

  static byte[] file(FileId f) {
    return start(f, 0).array();
  }

  /**
   * Returns the key of the {@link DeletedFileBitmap} record that covers a file. Inode numbers may
   * be negative.
   */
  static byte[] tombstoneGroup(FileId f) {
    return start(f, 0)
        .putLong(16, Math.floorDiv(f.inode(), DeletedFileBitmap.INODES_PER_RECORD))
        .array();
  }

  static KeyRange objects(FileId f, long from, long below) {
    return KeyRange.between(object(f, from), object(f, below));
  }

  /** Returns the highest object key under a file key. */
  static byte[] lastOf(byte[] file) {
    byte[] last = Arrays.copyOf(file, FILE_BYTES + 8);
    Arrays.fill(last, file.length, last.length, (byte) 0xff);
    return last;
  }

  /** The file of either kind of key. */
  static FileId fileIn(byte[] key) {
    ByteBuffer in = ByteBuffer.wrap(key);
    return new FileId(new VolumeId(new UUID(in.getLong(), in.getLong())), in.getLong());
  }

  /**
   * Accepts the keys of the same file and kind as the given one, live or preserved, for objects
   * below a limit.
   */
  static Predicate<byte[]> sameKindBelow(byte[] first, long below) {
    FileId file = fileIn(first);
    return key ->
        fileIn(key).equals(file) && isVersion(key) == isVersion(first) && objectIn(key) < below;
  }

  static long objectIn(byte[] key) {
    return ByteBuffer.wrap(key).getLong(FILE_BYTES) & Long.MAX_VALUE;
  }
}
