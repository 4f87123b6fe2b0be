package io.troupe.gateway.backlog;

import io.troupe.actors.id.BootId;
import io.troupe.actors.volume.BufferedMetadataChange;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Stores the buffered changes of one client in one partition, in memory that survives the process.
 * The process may die between any two stores. Not thread-safe.
 *
 * <pre>
 *   0        8      16       24      32    64
 *   | format | boot | holder | begin | end | ring of records: length (4) | number (8) | change |
 * </pre>
 *
 * Begin and end count all bytes ever written. A record is valid once end has advanced past it.
 * Nothing is synced, so the contents are valid only until the machine reboots.
 */
public final class BacklogFile {
  public static final int BYTES = 256 << 10;

  private static final long FORMAT = 1;

  /**
   * The same layout, but with extended attributes or size marks, which release 0.3 cannot decode.
   */
  private static final long EXTENDED_FORMAT = 2;

  private static final int BOOT = 8;
  private static final int HOLDER = 16;
  private static final int BEGIN = 24;
  private static final int END = 32;
  private static final int RING = 64;
  private static final int RECORD_HEADER = Integer.BYTES + Long.BYTES;
  private static final VarHandle WORD = ValueLayout.JAVA_LONG.varHandle();

  /** Serializes changes. */
  public interface Codec {
    byte[] encode(BufferedMetadataChange change);

    BufferedMetadataChange decode(byte[] bytes);
  }

  /**
   * A record in the ring.
   *
   * @param end the position of the next record
   */
  record LoggedChange(long number, BufferedMetadataChange change, long end) {}

  private final MemorySegment memory;
  private final MemorySegment ring;
  private final Codec codec;

  public BacklogFile(MemorySegment memory, Codec codec) {
    this.memory = memory;
    this.ring = memory.asSlice(RING);
    this.codec = codec;
  }

  /** Initializes a write-back queue in zero-filled memory. */
  public static BacklogFile begin(MemorySegment memory, Codec codec, long holder) {
    WORD.setRelease(memory, (long) BOOT, BootId.ID);
    WORD.setRelease(memory, (long) HOLDER, holder);
    WORD.setRelease(memory, 0L, FORMAT);
    return new BacklogFile(memory, codec);
  }

  private long word(int at) {
    return memory.get(ValueLayout.JAVA_LONG, at);
  }

  boolean hasNewerFormat() {
    return word(0) > EXTENDED_FORMAT;
  }

  /** Returns false after a reboot, when only parts of the file may have reached the disk. */
  boolean isFromCurrentBoot() {
    return word(BOOT) == BootId.ID;
  }

  long holder() {
    return word(HOLDER);
  }

  boolean isOlderThan(Instant cutoff) {
    return readAll().stream().allMatch(logged -> logged.change().at().toInstant().isBefore(cutoff));
  }

  boolean isEmpty() {
    return word(BEGIN) == word(END);
  }

  /**
   * Appends a change; returns empty if the ring is full.
   *
   * @param before runs before the record is written, if it fits
   */
  Optional<LoggedChange> add(long number, BufferedMetadataChange change, Runnable before) {
    byte[] encoded = codec.encode(change);
    byte[] bytes =
        ByteBuffer.allocate(RECORD_HEADER + encoded.length)
            .putInt(encoded.length)
            .putLong(number)
            .put(encoded)
            .array();
    long end = word(END) + bytes.length;
    if (end - word(BEGIN) > ring.byteSize()) {
      return Optional.empty();
    }
    before.run();
    if (change instanceof BufferedMetadataChange.AddXattr
        || change instanceof BufferedMetadataChange.SetSizeMark) {
      WORD.setRelease(memory, 0L, EXTENDED_FORMAT);
    }
    long at = word(END) % ring.byteSize();
    int first = (int) Math.min(bytes.length, ring.byteSize() - at);
    MemorySegment.copy(bytes, 0, ring, ValueLayout.JAVA_BYTE, at, first);
    MemorySegment.copy(bytes, first, ring, ValueLayout.JAVA_BYTE, 0, bytes.length - first);
    WORD.setRelease(memory, (long) END, end);
    return Optional.of(new LoggedChange(number, change, end));
  }

  void clear() {
    WORD.setRelease(memory, (long) BEGIN, word(END));
  }

  /** Removes the record and all earlier ones. */
  void removeThrough(LoggedChange last) {
    WORD.setRelease(memory, (long) BEGIN, last.end());
  }

  List<LoggedChange> readAll() {
    List<LoggedChange> all = new ArrayList<>();
    for (long at = word(BEGIN); at < word(END); at = all.getLast().end()) {
      ByteBuffer header = ByteBuffer.wrap(read(at, RECORD_HEADER));
      int length = header.getInt();
      all.add(
          new LoggedChange(
              header.getLong(),
              codec.decode(read(at + RECORD_HEADER, length)),
              at + RECORD_HEADER + length));
    }
    return all;
  }

  private byte[] read(long position, int length) {
    byte[] bytes = new byte[length];
    long at = position % ring.byteSize();
    int first = (int) Math.min(length, ring.byteSize() - at);
    MemorySegment.copy(ring, ValueLayout.JAVA_BYTE, at, bytes, 0, first);
    MemorySegment.copy(ring, ValueLayout.JAVA_BYTE, 0, bytes, first, length - first);
    return bytes;
  }
}
