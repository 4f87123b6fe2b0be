package io.troupe.mrc.namespace;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.trash.TrashEntry;
import io.troupe.actors.trash.TrashPage;
import io.troupe.actors.trash.TrashRequest;
import io.troupe.actors.trash.TrashUsage;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Reads and encodes the records of {@link MetadataTableId#TRASH}, big endian. Each key starts with
 * the partition's prefix. Times are microseconds since the epoch.
 *
 * <pre>
 * header | 0 |                          → | format (u8) | retention, last time, inodes, bytes (i64 each) |
 * entry  | 1 | directory | ~time |      → | inode (i64) | directory's uid (i32) | its mtime (i64, i32) | name |
 * inode  | 2 | inode |                  → | time, directory of its last name (i64 each) |
 * queue  | 3 | time | 1 or 2 | number | → nothing: the entries (by directory) and inodes, oldest first
 * </pre>
 *
 * <p>A removed name has an entry in its directory's partition. An inode without a name has an inode
 * record in its own partition, and is an orphan or in {@link MetadataTableId#RETAINED}. The two
 * expire independently, so no reference count crosses partitions.
 */
record TrashRecords(PartitionMetadataReader tables, MetadataKeyValueReader records) {
  private static final byte FORMAT = 1;
  private static final byte HEADER = 0;
  private static final byte ENTRY = 1;
  private static final byte INODE = 2;
  private static final byte QUEUE = 3;

  /**
   * The setting and the counters.
   *
   * @param lastMicros the time of the newest record
   */
  record Header(TrashUsage usage, long lastMicros) {
    byte[] encode() {
      return ByteBuffer.allocate(33)
          .put(FORMAT)
          .putLong(TimeUnit.MICROSECONDS.convert(usage.retention()))
          .putLong(lastMicros)
          .putLong(usage.inodes())
          .putLong(usage.bytes())
          .array();
    }

    static Header decode(byte[] value) {
      ByteBuffer in = ByteBuffer.wrap(value);
      byte format = in.get();
      if (format != FORMAT) {
        throw new IllegalStateException("the trash has unsupported format " + format);
      }
      Duration retention = Duration.of(in.getLong(), ChronoUnit.MICROS);
      long lastMicros = in.getLong();
      return new Header(new TrashUsage(retention, in.getLong(), in.getLong()), lastMicros);
    }
  }

  /**
   * A record of the queue.
   *
   * @param number the directory of an entry, or else an inode
   */
  record Queued(long micros, boolean isEntry, long number) {}

  private ByteBuffer key(byte kind, int more) {
    return tables.keys.partitionPrefix(tables.partition, 1 + more).put(kind);
  }

  byte[] headerKey() {
    return key(HEADER, 0).array();
  }

  byte[] entryKey(long directory, long micros) {
    return key(ENTRY, 16).putLong(directory).putLong(~micros).array();
  }

  byte[] inodeKey(long inode) {
    return key(INODE, 8).putLong(inode).array();
  }

  byte[] queueKey(Queued item) {
    return key(QUEUE, 17)
        .putLong(item.micros())
        .put(item.isEntry() ? ENTRY : INODE)
        .putLong(item.number())
        .array();
  }

  static byte[] encode(TrashEntry entry) {
    return ByteBuffer.allocate(24 + entry.name().length())
        .putLong(entry.inode())
        .putInt(entry.directoryOwner())
        .putLong(entry.directoryMtime().seconds())
        .putInt(entry.directoryMtime().nanos())
        .put(entry.name().bytes())
        .array();
  }

  private static TrashEntry decodeEntry(long micros, byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    long inode = in.getLong();
    int owner = in.getInt();
    FileTime mtime = new FileTime(in.getLong(), in.getInt());
    Name name = Name.of(Arrays.copyOfRange(value, in.position(), value.length));
    return new TrashEntry(name, inode, micros, owner, mtime);
  }

  static byte[] encodeInode(long micros, long lastDirectory) {
    return ByteBuffer.allocate(16).putLong(micros).putLong(lastDirectory).array();
  }

  Header header() {
    return records
        .get(MetadataTableId.TRASH, headerKey())
        .map(Header::decode)
        .orElseGet(() -> new Header(TrashUsage.NONE, 0));
  }

  /** Returns an entry without its attributes. */
  Optional<TrashEntry> entry(long directory, long micros) {
    return records
        .get(MetadataTableId.TRASH, entryKey(directory, micros))
        .map(value -> decodeEntry(micros, value));
  }

  /** Returns when an inode lost its last name; empty unless the trash holds it. */
  Optional<Long> removalMicros(long inode) {
    return records
        .get(MetadataTableId.TRASH, inodeKey(inode))
        .map(v -> ByteBuffer.wrap(v).getLong());
  }

  /** Whether the trash holds an inode whose last name was, or may have been, in this directory. */
  boolean wasLastIn(long inode, long directory) {
    return records
        .get(MetadataTableId.TRASH, inodeKey(inode))
        .map(v -> ByteBuffer.wrap(v).getLong(8))
        .filter(last -> last == 0 || last == directory)
        .isPresent();
  }

  /** Returns a local inode that has a name or that the trash holds. */
  Optional<InodeRecord> restorable(long inode) {
    Optional<InodeRecord> live = tables.inode(inode);
    if (live.filter(r -> r.attributes().nlink() > 0).isPresent()) {
      return live;
    }
    return removalMicros(inode).flatMap(_ -> live.or(() -> tables.retained(inode)));
  }

  /** See {@link TrashRequest.ListEntries}. The inodes of other partitions get no attributes. */
  TrashPage list(long directory, long beforeMicros, int maxEntries) {
    int limit = Math.clamp(maxEntries, 1, TrashRequest.MAX_PAGE);
    List<TrashEntry> found = new ArrayList<>();
    records.scan(
        MetadataTableId.TRASH,
        NamespaceKeys.after(entryKey(directory, Math.max(0, beforeMicros))),
        NamespaceKeys.after(entryKey(directory, 0)),
        (key, value) ->
            found.add(decodeEntry(~ByteBuffer.wrap(key).getLong(key.length - 8), value))
                && found.size() < limit);
    return new TrashPage(
        found.stream()
            .map(
                e ->
                    e.with(
                        restorable(e.inode()).map(InodeRecord::attributes),
                        tables.dentry(directory, e.name()).isPresent()))
            .toList(),
        0,
        found.size() < limit ? 0 : found.getLast().removedMicros());
  }

  /** Returns the oldest records of the queue from one time up to, but not including, another. */
  List<Queued> queue(long fromMicros, long toMicros, int max) {
    List<Queued> found = new ArrayList<>();
    if (fromMicros < toMicros) {
      records.scan(
          MetadataTableId.TRASH,
          key(QUEUE, 8).putLong(fromMicros).array(),
          key(QUEUE, 8).putLong(toMicros).array(),
          (key, value) -> {
            ByteBuffer in = ByteBuffer.wrap(key).position(key.length - 17);
            return found.add(new Queued(in.getLong(), in.get() == ENTRY, in.getLong()))
                && found.size() < max;
          });
    }
    return found;
  }
}
