package io.troupe.mrc.namespace;

import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.audit.AuditPage;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.Requester;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A partition's latest audit entries, stored by sequence number in {@link MetadataTableId#AUDIT}
 * and committed with the changes that they describe. Key 0 holds the next number (i64). Values are
 * big endian, and strings and names have a length prefix (u16):
 *
 * <pre>
 *   | format (u8) | seconds (i64) | nanos (i32) | client | uid, or -1 (i32) | action (u8) | errno (i16) |
 *   | detail | inode (i64) | name | where there is a second target: inode (i64) | name |
 * </pre>
 */
final class AuditLog {
  /** About 80 MB. */
  static final long MAX_ENTRIES = 1_000_000;

  private static final byte FORMAT = 1;

  /** About a megabyte at most. */
  private static final int PAGE_ENTRIES = 1_000;

  private static final int MAX_ENTRY_BYTES = 2_048;
  private static final AuditEntry.Action[] ACTIONS = AuditEntry.Action.values();

  /** An older call time is logged only in the detail, so that no client can backdate entries. */
  private static final long MAX_DELAY_SECONDS = 10;

  private AuditLog() {}

  static AuditEntry dated(AuditEntry entry, FileTime called, FileTime now) {
    return called.seconds() >= now.seconds() - MAX_DELAY_SECONDS
        ? entry.at(called.compareTo(now) < 0 ? called : now)
        : entry.at(now).noting("called=" + called.seconds());
  }

  static void add(PartitionId partition, UncommittedRecordOverlay overlay, AuditEntry entry) {
    long number = next(partition, overlay);
    overlay.put(MetadataTableId.AUDIT, key(partition, number), encode(entry));
    overlay.put(
        MetadataTableId.AUDIT,
        key(partition, 0),
        ByteBuffer.allocate(Long.BYTES).putLong(number + 1).array());
    if (number > MAX_ENTRIES) {
      overlay.delete(MetadataTableId.AUDIT, key(partition, number - MAX_ENTRIES));
    }
  }

  static AuditPage read(PartitionId partition, MetadataKeyValueReader records, long from) {
    long end = next(partition, records);
    long first = Math.clamp(from, Math.max(1, end - MAX_ENTRIES), end);
    List<AuditEntry> entries = new ArrayList<>();
    if (first < end) {
      records.scan(
          MetadataTableId.AUDIT,
          key(partition, first),
          key(partition, Math.min(end, first + PAGE_ENTRIES)),
          (key, value) -> entries.add(decode(value)));
    }
    return new AuditPage(first, entries, end);
  }

  private static long next(PartitionId partition, MetadataKeyValueReader records) {
    return records
        .get(MetadataTableId.AUDIT, key(partition, 0))
        .map(value -> ByteBuffer.wrap(value).getLong())
        .orElse(1L);
  }

  private static byte[] key(PartitionId partition, long number) {
    return new NamespaceKeys(partition.volume()).numbered(partition, number);
  }

  @SuppressWarnings("EnumOrdinal") // the stored form is the ordinal
  static byte[] encode(AuditEntry e) {
    ByteBuffer out =
        ByteBuffer.allocate(MAX_ENTRY_BYTES)
            .put(FORMAT)
            .putLong(e.at().seconds())
            .putInt(e.at().nanos());
    put(out, Name.of(e.by().client()));
    out.putInt(e.by().uid().orElse(-1))
        .put((byte) e.action().ordinal())
        .putShort((short) e.errno());
    put(out, Name.of(e.detail()));
    put(out.putLong(e.target().inode()), e.target().name());
    e.to().ifPresent(to -> put(out.putLong(to.inode()), to.name()));
    return Arrays.copyOf(out.array(), out.position());
  }

  /** Truncates the name, since that of a refused request may have any length. */
  private static void put(ByteBuffer out, Name name) {
    int length = Math.min(name.length(), Name.MAX_BYTES);
    out.putShort((short) length).put(name.bytes(), 0, length);
  }

  static AuditEntry decode(byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    if (in.get() != FORMAT) {
      throw new IllegalStateException(
          "an entry of the audit log has unsupported format " + value[0]);
    }
    FileTime at = new FileTime(in.getLong(), in.getInt());
    String client = name(in).toString();
    int uid = in.getInt();
    AuditEntry.Action action = ACTIONS[in.get()];
    int errno = in.getShort();
    String detail = name(in).toString();
    return new AuditEntry(
        at,
        new Requester(client, uid == -1 ? OptionalInt.empty() : OptionalInt.of(uid)),
        action,
        target(in),
        in.hasRemaining() ? Optional.of(target(in)) : Optional.empty(),
        detail,
        errno);
  }

  private static AuditEntry.Target target(ByteBuffer in) {
    return new AuditEntry.Target(in.getLong(), name(in));
  }

  private static Name name(ByteBuffer in) {
    byte[] bytes = new byte[in.getShort()];
    in.get(bytes);
    return Name.of(bytes);
  }
}
