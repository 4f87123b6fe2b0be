package io.troupe.lsm.wal;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.disk.AtomicFileIo;
import io.troupe.lsm.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Records the log's last sequence number at a clean close. Without it, a truncated log or a missing
 * newest segment would be undetectable. The value remains a valid lower bound after reopening,
 * because sequence numbers are never reused.
 *
 * <pre>
 * log-end: | magic TRLE | version | last sequence u64 | crc32c of all before |
 * </pre>
 */
public final class WalCleanCloseMarker {

  /** The file name. */
  public static final String FILE = "log-end";

  private static final int MAGIC = 0x54524c45; // TRLE
  private static final int VERSION = 1;
  private static final int BYTES = 20;
  private static final int CHECKED_BYTES = 16;

  private WalCleanCloseMarker() {}

  /** Returns the last sequence number at the last clean close, or 0 if unknown. */
  public static long read(Disk disk) throws IOException {
    if (!disk.list().contains(FILE)) {
      return 0;
    }
    ByteBuffer bytes = AtomicFileIo.read(disk, FILE);
    if (bytes.limit() != BYTES
        || bytes.getInt(0) != MAGIC
        || bytes.getInt(CHECKED_BYTES) != checksum(bytes)) {
      throw new CorruptionException(FILE, 0, "the record of the last clean shutdown is corrupt");
    }
    if (bytes.getInt(4) != VERSION) {
      throw new CorruptionException(FILE, 4, "format version " + bytes.getInt(4) + " is not known");
    }
    return bytes.getLong(8);
  }

  /** Records the last sequence number. All batches up to it must be durable. */
  public static void write(Disk disk, long sequence) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES);
    bytes.putInt(MAGIC).putInt(VERSION).putLong(sequence).putInt(checksum(bytes));
    AtomicFileIo.replace(disk, FILE, bytes.flip());
  }

  /** Returns the error message for a log that ends before the recorded sequence number. */
  public static String missing(long last, long known) {
    return "the log ends with batch "
        + last
        + ", the store was closed with "
        + known
        + ": a log segment is missing or truncated";
  }

  private static int checksum(ByteBuffer bytes) {
    var crc = new CRC32C();
    crc.update(bytes.slice(0, CHECKED_BYTES));
    return (int) crc.getValue();
  }
}
