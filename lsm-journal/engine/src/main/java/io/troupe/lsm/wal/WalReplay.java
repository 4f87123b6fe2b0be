package io.troupe.lsm.wal;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.disk.FailedFsyncPageRewriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Replays the log during recovery.
 *
 * <p>The log ends at the first invalid frame, unless a later frame in any segment shows that it was
 * durable. In that case acknowledged data has been lost, and the store must not open.
 */
public final class WalReplay {

  private final Disk disk;
  private final List<Long> segments;
  private long last;

  /**
   * Creates a replay.
   *
   * @param segments numbers of the segments to read, ascending
   * @param flushed the sequence number up to which all batches are in tables
   */
  private WalReplay(Disk disk, List<Long> segments, long flushed) {
    this.disk = disk;
    this.segments = segments;
    this.last = flushed;
  }

  /** The numbers of the segments on a disk, ascending. */
  public static List<Long> segments(Disk disk) throws IOException {
    return disk.list().stream().map(WalFormat::number).flatMap(Optional::stream).sorted().toList();
  }

  /** The file of a segment. */
  public static String fileName(long segment) {
    return WalFormat.fileName(segment);
  }

  /** Deletes files that never became segments. */
  public static void deleteLeftovers(Disk disk) throws IOException {
    for (String name : disk.list()) {
      if (name.endsWith(WalSegmentPool.TEMP_SUFFIX) && !WalSegmentPool.isSpare(name)) {
        disk.delete(name);
      }
    }
  }

  /**
   * Passes all batches after {@code flushed} to a visitor. A caller that will write must then call
   * {@link #secure}.
   *
   * @param from the first required segment; no later one may be missing
   */
  public static Replayed replay(Disk disk, long from, long flushed, Visit visit)
      throws IOException {
    List<Long> needed = new ArrayList<>();
    for (long number : segments(disk)) {
      if (number >= from) {
        if (number != from + needed.size()) {
          throw new CorruptionException(
              WalFormat.fileName(from + needed.size()), 0, "the log segment is missing");
        }
        needed.add(number);
      }
    }
    return new WalReplay(disk, needed, flushed).run(from, flushed, visit);
  }

  /**
   * Registers the first sequence number of each used segment: those that recovery needs, and the
   * older ones contiguous with them.
   *
   * @param needed the first segment that recovery needs
   * @param end the first unused segment
   * @param last the newest sequence number
   * @return the oldest registered segment
   */
  public static long found(Disk disk, long needed, long end, long last, WalSegments found)
      throws IOException {
    List<Long> existing = segments(disk);
    var reader = new WalSegmentReader();
    long oldest = end;
    long start = last + 1;
    while (existing.contains(oldest - 1)) {
      long number = oldest - 1;
      String name = WalFormat.fileName(number);
      try (DiskFile file = disk.open(name)) {
        WalFormat.SegmentHeader header = reader.open(name, file);
        WalFormat.FrameHeader first = reader.frame(WalFormat.SEGMENT_HEADER_BYTES);
        if (number < needed && (header.number() != number || first == null)) {
          return oldest;
        }
        // An empty segment has the same start as its successor.
        start = first == null ? start : first.firstSequence();
        found.add(number, start);
        oldest = number;
      } catch (CorruptionException e) {
        if (number >= needed) {
          throw e;
        }
        return oldest; // recovery does not need this segment
      }
    }
    return oldest;
  }

  /**
   * The result of a replay.
   *
   * @param lastSequence the newest sequence number
   * @param unused the segment after the last one with a frame
   * @param unproven the range that may exist only in the page cache
   */
  public record Replayed(long lastSequence, long unused, Part unproven) {}

  /** A byte range of a segment. */
  public record Part(long segment, int from, int to) {}

  /** Makes the replayed but possibly unsynced range durable, before new writes depend on it. */
  public static void secure(Disk disk, Part unproven) throws IOException {
    if (unproven.from() < unproven.to()) {
      try (DiskFile file = disk.open(fileName(unproven.segment()))) {
        FailedFsyncPageRewriter.writeAgain(file, unproven.from(), unproven.to());
      }
    }
  }

  /** Supplies the visitor for each segment. */
  public interface Visit {
    WalFormat.Visitor in(long segment) throws IOException;
  }

  private Replayed run(long from, long flushed, Visit visit) throws IOException {
    long end = -1; // the last sequence number of the frame read last
    long unused = from; // the segment after the last one with a frame
    String brokenFile = "";
    int brokenAt = 0;
    var reader = new WalSegmentReader();
    var unsyncedWalTailTracker = new UnsyncedWalTailTracker();
    for (long number : segments) {
      String name = WalFormat.fileName(number);
      try (DiskFile file = disk.open(name)) {
        WalFormat.SegmentHeader header = reader.open(name, file);
        if (header.number() != number) {
          throw new CorruptionException(
              name,
              16,
              "the file name does not match the header, which has log segment number "
                  + header.number());
        }
        WalFormat.Visitor visitor = visit.in(number);
        int offset = WalFormat.SEGMENT_HEADER_BYTES;
        long read = -1; // the last sequence number read from this segment
        for (WalFormat.FrameHeader frame = reader.frame(offset);
            frame != null;
            frame = reader.frame(offset)) {
          long first = frame.firstSequence();
          if (first <= end || first > Math.max(end, flushed) + 1) {
            // A gap before a segment's first frame means that the previous segment is incomplete.
            boolean here = read >= 0 || brokenFile.isEmpty();
            throw new CorruptionException(
                here ? name : brokenFile,
                here ? offset : brokenAt,
                "expected batch " + (last + 1) + ", but the log continues with " + first);
          }
          end = first + frame.count() - 1;
          read = end;
          unused = number + 1;
          unsyncedWalTailTracker.onFrame(number, offset, frame);
          reader.visit(offset, frame, flushed, visitor);
          last = Math.max(last, end);
          offset += WalFormat.padded(frame.length());
        }
        reader.checkNoDurableFrameLost(offset, read);
        brokenFile = name;
        brokenAt = offset;
      }
    }
    return new Replayed(last, unused, unsyncedWalTailTracker.unsyncedRange());
  }
}
