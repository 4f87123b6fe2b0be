package io.troupe.mrc.namespace;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.session.NodeProcess;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The files that durable sessions have open or locked. Stored in {@link MetadataTableId#HOLDER},
 * big endian:
 *
 * <pre>
 *   key:   | volume uuid (16) | partition (2) | 3 (u8) | session uuid (16) | inode (8) |
 *   value: | format 1 (u8) | locked (u8) | for a client in a node: node uuid (16) | start (i64, ms) |
 * </pre>
 */
public final class SessionOpenFileRecords {
  private static final byte KIND = 3;
  private static final byte FORMAT = 1;
  private static final int ID_BYTES = 24;
  private static final int HOST_BYTES = 24;

  /** A file that a session has open, and on which it may have locks. */
  public record Entry(UUID session, long inode, boolean isLocked, Optional<NodeProcess> host) {}

  private SessionOpenFileRecords() {}

  static List<Entry> all(PartitionId partition, MetadataKeyValueReader records) {
    List<Entry> entries = new ArrayList<>();
    byte[] first = key(partition, new UUID(0, 0), 0);
    records.scan(
        MetadataTableId.HOLDER,
        first,
        key(partition, new UUID(-1, -1), -1),
        (key, value) ->
            key.length != first.length // a holder
                || entries.add(decode(key, value)));
    return entries;
  }

  static void put(PartitionId partition, UncommittedRecordOverlay overlay, Entry entry) {
    ByteBuffer value = ByteBuffer.allocate(2 + (entry.host().isPresent() ? HOST_BYTES : 0));
    value.put(FORMAT).put((byte) (entry.isLocked() ? 1 : 0));
    entry.host().ifPresent(h -> putUuid(value, h.node().uuid()).putLong(h.startMillis()));
    overlay.put(
        MetadataTableId.HOLDER, key(partition, entry.session(), entry.inode()), value.array());
  }

  static void delete(
      PartitionId partition, UncommittedRecordOverlay overlay, UUID session, long inode) {
    overlay.delete(MetadataTableId.HOLDER, key(partition, session, inode));
  }

  private static byte[] key(PartitionId partition, UUID session, long inode) {
    ByteBuffer key =
        new NamespaceKeys(partition.volume()).partitionPrefix(partition, 1 + ID_BYTES).put(KIND);
    return putUuid(key, session).putLong(inode).array();
  }

  private static Entry decode(byte[] key, byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    if (in.get() != FORMAT) {
      throw new IllegalStateException("a session record has unsupported format " + value[0]);
    }
    boolean isLocked = in.get() != 0;
    Optional<NodeProcess> host =
        in.hasRemaining()
            ? Optional.of(new NodeProcess(new NodeId(getUuid(in)), in.getLong()))
            : Optional.empty();
    ByteBuffer id = ByteBuffer.wrap(key).position(key.length - ID_BYTES);
    return new Entry(getUuid(id), id.getLong(), isLocked, host);
  }

  private static ByteBuffer putUuid(ByteBuffer out, UUID uuid) {
    return out.putLong(uuid.getMostSignificantBits()).putLong(uuid.getLeastSignificantBits());
  }

  private static UUID getUuid(ByteBuffer in) {
    return new UUID(in.getLong(), in.getLong());
  }
}
