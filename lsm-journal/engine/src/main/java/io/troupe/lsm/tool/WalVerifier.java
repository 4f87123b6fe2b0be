package io.troupe.lsm.tool;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.entry.LsmEntryType;
import io.troupe.lsm.wal.WalFormat;
import io.troupe.lsm.wal.WalReplay;
import io.troupe.lsm.wal.WalSalvageScanner;
import io.troupe.lsm.wal.WriteBatchCodec;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/** Verifies all log segments by the same rules as recovery. */
final class WalVerifier {

  /** Describes a segment retained for log tails or left by a crash. */
  private static final String UNNEEDED = "a log segment that recovery does not need";

  private final Disk disk;
  private final Consumer<Finding> found;
  private long last;

  private WalVerifier(Disk disk, long flushed, Consumer<Finding> found) {
    this.disk = disk;
    this.last = flushed;
    this.found = found;
  }

  /**
   * Verifies the segments.
   *
   * @param from the first segment that recovery needs
   * @param flushed the sequence number up to which all batches are in tables
   * @return the sequence number of the last batch
   */
  static long run(Disk disk, long from, long flushed, Consumer<Finding> found) throws IOException {
    var check = new WalVerifier(disk, flushed, found);
    List<Long> segments = WalReplay.segments(disk);
    long expected = from;
    long end = -1;
    for (long segment : segments) {
      if (segment < from) {
        check.checkUnneededSegment(segment);
        continue;
      }
      for (; expected < segment; expected++) {
        check.reportCorruption(WalReplay.fileName(expected), 0, "the log segment is missing");
      }
      expected++;
      end = check.checkSegment(segment, flushed, end);
    }
    return check.last;
  }

  private void checkUnneededSegment(long segment) throws IOException {
    String name = WalReplay.fileName(segment);
    try {
      WalSalvageScanner scan = WalSalvageScanner.read(disk, segment);
      if (scan.frames().stream().anyMatch(WalSalvageScanner.Frame::behindGap)) {
        reportNote(name, scan.end(), UNNEEDED + ", with an incomplete or corrupt frame");
      } else {
        reportNote(name, 0, UNNEEDED);
      }
    } catch (CorruptionException e) {
      reportNote(name, e.offset(), UNNEEDED + ": " + e.what());
    }
  }

  /** Returns the number of the last batch read, this segment included; -1 before the first. */
  private long checkSegment(long segment, long flushed, long before) throws IOException {
    String name = WalReplay.fileName(segment);
    WalSalvageScanner scan;
    try {
      scan = WalSalvageScanner.read(disk, segment);
    } catch (CorruptionException e) {
      found.accept(Finding.broken(e));
      return before;
    }
    long end = before;
    long read = -1; // last sequence number in this segment before any corruption
    boolean lost = false;
    for (WalSalvageScanner.Frame frame : scan.frames()) {
      if (frame.behindGap()) {
        if (!lost && frame.durable() > (read < 0 ? frame.start() - 1 : read)) {
          lost = true;
          reportCorruption(
              name,
              scan.end(),
              "a log frame is corrupt, and the one at "
                  + frame.offset()
                  + " (from sequence number "
                  + frame.first()
                  + ") shows that it was durable");
        }
        continue;
      }
      if (frame.first() <= end || frame.first() > Math.max(end, flushed) + 1) {
        reportCorruption(
            name,
            frame.offset(),
            "the frame starts with sequence number "
                + frame.first()
                + ", but the preceding log ends with "
                + Math.max(end, flushed));
      }
      end = Math.max(end, frame.last());
      read = frame.last();
      checkOperations(name, scan, frame);
    }
    last = Math.max(last, end);
    if (scan.torn() && !lost) {
      reportNote(name, scan.end(), "the log ends with an incomplete or corrupt frame");
    }
    return end;
  }

  private void checkOperations(String name, WalSalvageScanner scan, WalSalvageScanner.Frame frame)
      throws IOException {
    try {
      scan.visit(
          frame,
          (sequence, epoch, operations) -> {
            while (operations.next()) {
              byte kind = operations.kind();
              if (kind != WalFormat.DECLARE
                  && kind != WriteBatchCodec.DELETE_RANGE
                  && !LsmEntryType.isKnown(kind)) {
                reportCorruption(name, operations.start(), "operation of unknown kind " + kind);
              }
            }
          });
    } catch (IndexOutOfBoundsException e) {
      reportCorruption(
          name, frame.offset(), "the log frame is malformed despite a valid checksum: " + e);
    }
  }

  private void reportCorruption(String file, long offset, String what) {
    found.accept(new Finding(true, file, offset, what));
  }

  private void reportNote(String file, long offset, String what) {
    found.accept(new Finding(false, file, offset, what));
  }
}
