package io.troupe.mrc.namespace;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.notice.Notice;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Encodes the values of {@link MetadataTableId#FEED}, big endian. A new layout needs a new first
 * byte.
 *
 * <pre>
 * span    | 1 | oldest (8) | first (8) | next (8) | last poll, seconds (8) |
 * entry   | 2 | seconds (8) | nanos (4) | directory (8) | from (8) | to (8) | flags (1) | name |
 * content | 3 | seconds (8) | nanos (4) | inode (8) |
 * status  | 4 | seconds (8) | nanos (4) | inode (8) |
 * </pre>
 */
final class ChangeFeedCodec {
  private static final byte SPAN = 1;
  private static final byte ENTRY = 2;
  private static final byte CONTENT = 3;
  private static final byte STATUS = 4;
  private static final int MAY_HAVE_NAMES = 1;
  private static final int DIRECTORY = 2;

  /**
   * The range of stored notices.
   *
   * @param oldest the start of the expired notices that have yet to be deleted
   * @param lastPollSecond the time of the last poll, accurate to an hour
   */
  record Span(long oldest, long first, long next, long lastPollSecond) {}

  private ChangeFeedCodec() {}

  static byte[] encode(Span s) {
    return ByteBuffer.allocate(33)
        .put(SPAN)
        .putLong(s.oldest())
        .putLong(s.first())
        .putLong(s.next())
        .putLong(s.lastPollSecond())
        .array();
  }

  static byte[] encode(Notice notice) {
    return switch (notice) {
      case Notice.Entry e ->
          begin(ENTRY, e, 25 + e.name().length())
              .putLong(e.directory())
              .putLong(e.from())
              .putLong(e.to())
              .put(
                  (byte)
                      ((e.mayHaveNames() ? MAY_HAVE_NAMES : 0) | (e.isDirectory() ? DIRECTORY : 0)))
              .put(e.name().bytes())
              .array();
      case Notice.Content c -> begin(CONTENT, c, 8).putLong(c.inode()).array();
      case Notice.Status s -> begin(STATUS, s, 8).putLong(s.inode()).array();
    };
  }

  private static ByteBuffer begin(byte kind, Notice notice, int more) {
    return ByteBuffer.allocate(13 + more)
        .put(kind)
        .putLong(notice.time().seconds())
        .putInt(notice.time().nanos());
  }

  static Span span(byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    if (in.get() != SPAN) {
      throw new IllegalStateException(
          "the change feed's header has unsupported format " + value[0]);
    }
    return new Span(in.getLong(), in.getLong(), in.getLong(), in.getLong());
  }

  static Notice notice(byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    byte kind = in.get();
    FileTime time = new FileTime(in.getLong(), in.getInt());
    long inode = in.getLong();
    return switch (kind) {
      case CONTENT -> new Notice.Content(time, inode);
      case STATUS -> new Notice.Status(time, inode);
      case ENTRY -> {
        long from = in.getLong();
        long to = in.getLong();
        byte flags = in.get();
        Name name = Name.of(Arrays.copyOfRange(value, in.position(), value.length));
        yield new Notice.Entry(
            time, inode, name, from, to, (flags & MAY_HAVE_NAMES) != 0, (flags & DIRECTORY) != 0);
      }
      default ->
          throw new IllegalStateException("a change feed entry has unsupported format " + kind);
    };
  }
}
