package io.troupe.mrc.namespace;

import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.transaction.TransactionId;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.UUID;

/**
 * Builds the keys of all tables, big endian.
 *
 * <pre>
 * INODE, ORPHAN,
 * HANDED, GARBAGE     | volume uuid (16) | inode (8) |
 * DENTRY              | volume uuid (16) | directory inode (8) | cookie (8) |
 * XATTR               | volume uuid (16) | inode (8) | name (1..255) |
 * OUTCOME             | volume uuid (16) | partition (2) | client (16) | slot (2) |
 * HOLD, NAME          | volume uuid (16) | inode (8) | name (0..255) |
 * INTENT, DECISION    | volume uuid (16) | partition (2) | start (8) | coordinator (2) | nonce (8) |
 * HOLDER, FEED, AUDIT | volume uuid (16) | partition (2) | holder or number (8) |
 * HEAD                | volume uuid (16) | partition (2) |
 * </pre>
 *
 * An inode number begins with its partition number, so a partition's records are contiguous.
 */
final class NamespaceKeys {
  private static final int VOLUME_BYTES = 16;

  private final VolumeId volume;

  NamespaceKeys(VolumeId volume) {
    this.volume = volume;
  }

  private ByteBuffer start(int more) {
    return ByteBuffer.allocate(VOLUME_BYTES + more)
        .putLong(volume.uuid().getMostSignificantBits())
        .putLong(volume.uuid().getLeastSignificantBits());
  }

  byte[] inode(long inode) {
    return start(8).putLong(inode).array();
  }

  byte[] dentry(long directory, long cookie) {
    return start(16).putLong(directory).putLong(cookie).array();
  }

  byte[] xattr(long inode, Name name) {
    return start(8 + name.length()).putLong(inode).put(name.bytes()).array();
  }

  byte[] head(PartitionId partition) {
    return start(2).putShort((short) partition.number()).array();
  }

  /** Returns a buffer with the partition's prefix and space for that many more bytes. */
  ByteBuffer partitionPrefix(PartitionId partition, int more) {
    return start(2 + more).putShort((short) partition.number());
  }

  byte[] numbered(PartitionId partition, long number) {
    return start(10).putShort((short) partition.number()).putLong(number).array();
  }

  static boolean isNumbered(byte[] key) {
    return key.length == VOLUME_BYTES + 10;
  }

  static long numberIn(byte[] key) {
    return ByteBuffer.wrap(key).getLong(VOLUME_BYTES + 2);
  }

  byte[] outcome(PartitionId partition, UUID client, int slot) {
    return start(20)
        .putShort((short) partition.number())
        .putLong(client.getMostSignificantBits())
        .putLong(client.getLeastSignificantBits())
        .putShort((short) slot)
        .array();
  }

  byte[] transaction(PartitionId partition, TransactionId id) {
    return start(20)
        .putShort((short) partition.number())
        .putLong(id.since())
        .putShort((short) id.coordinator())
        .putLong(id.nonce())
        .array();
  }

  static TransactionId transactionIn(byte[] key) {
    ByteBuffer in = ByteBuffer.wrap(key).position(VOLUME_BYTES + 2);
    return new TransactionId(in.getLong(), Short.toUnsignedInt(in.getShort()), in.getLong());
  }

  /** First key of the partition's inodes, and of everything else that begins with an inode. */
  byte[] firstOf(PartitionId partition) {
    return inode((long) partition.number() << PartitionId.INODE_BITS);
  }

  /** Returns the exclusive upper bound of the partition's keys. */
  byte[] endOf(PartitionId partition) {
    return partition.number() == 0xffff
        ? successor(start(0).array())
        : inode((long) (partition.number() + 1) << PartitionId.INODE_BITS);
  }

  static long inodeIn(byte[] key) {
    return ByteBuffer.wrap(key).getLong(VOLUME_BYTES);
  }

  static long cookieIn(byte[] dentryKey) {
    return ByteBuffer.wrap(dentryKey).getLong(VOLUME_BYTES + 8);
  }

  static Name nameIn(byte[] xattrKey) {
    return Name.of(Arrays.copyOfRange(xattrKey, VOLUME_BYTES + 8, xattrKey.length));
  }

  /** Returns the smallest key that is greater than this one. */
  static byte[] after(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }

  /** The smallest key that is greater than all with this prefix; a uuid is never all ones. */
  static byte[] successor(byte[] prefix) {
    byte[] next = prefix.clone();
    for (int i = next.length - 1; i >= 0; i--) {
      if (++next[i] != 0) {
        return Arrays.copyOf(next, i + 1);
      }
    }
    throw new IllegalArgumentException("a key prefix of only 0xff bytes has no upper bound");
  }
}
