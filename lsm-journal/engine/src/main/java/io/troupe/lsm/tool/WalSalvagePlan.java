package io.troupe.lsm.tool;

import io.troupe.lsm.wal.WalSalvageScanner;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * Decides which frames of a damaged log to replay, and which batches are lost. Pure.
 *
 * <ul>
 *   <li>Frames are replayed in sequence order, each number once.
 *   <li>A gap counts as a loss, and later frames are replayed, only if the missing batches were
 *       provably durable: a later frame of the segment says so, this or a later segment starts
 *       after them, or the store was closed after them. Otherwise the gap is a torn tail, and the
 *       unacknowledged rest of the segment is ignored.
 *   <li>Frames at or above the next segment's first sequence number belong to a discarded torn tail
 *       whose numbers were reassigned.
 *   <li>All frames of a segment have the same epoch.
 * </ul>
 *
 * @param used the frames to replay, in order
 * @param end the last sequence number, including lost batches
 */
record WalSalvagePlan(List<SelectedFrame> used, List<Gap> gaps, long end) {

  /**
   * A segment that was read.
   *
   * @param brokenAt offset of the first frame that does not verify
   */
  record Segment(long number, int brokenAt, List<WalSalvageScanner.Frame> frames) {}

  /** A frame to replay. */
  record SelectedFrame(long segment, WalSalvageScanner.Frame frame) {}

  /**
   * A range of durable batches missing from the valid frames, and the position where reading
   * stopped.
   */
  record Gap(long segment, long offset, long from, long through) {}

  /**
   * Computes the plan.
   *
   * @param segments the segments with a valid header, ascending
   * @param covered all batches up to this one count as flushed
   * @param known all batches up to this one are known to have been durable
   */
  static WalSalvagePlan of(List<Segment> segments, long covered, long known) {
    List<SelectedFrame> used = new ArrayList<>();
    List<Gap> gaps = new ArrayList<>();
    long end = -1;
    long brokenSegment = 0; // the segment that held the missing batches
    long brokenAt = 0;
    for (int i = 0; i < segments.size(); i++) {
      Segment segment = segments.get(i);
      OptionalLong next = nextSegmentStart(segments, i);
      long durable = 0;
      for (WalSalvageScanner.Frame frame : segment.frames()) {
        durable = Math.max(durable, frame.durable());
      }
      for (WalSalvageScanner.Frame frame : segment.frames()) {
        if (frame.epoch() != segment.frames().getFirst().epoch()
            || (next.isPresent() && frame.last() >= next.getAsLong())) {
          break;
        }
        if (end < 0) {
          end = Math.min(frame.first() - 1, covered);
        }
        if (frame.first() > end + 1) {
          long missing = end + 1;
          boolean wasDurable =
              missing <= Math.max(durable, known)
                  || missing < frame.start()
                  || (next.isPresent() && missing < next.getAsLong());
          if (!wasDurable) {
            break;
          }
          if (frame.first() - 1 > covered) {
            boolean here = missing >= frame.start();
            gaps.add(
                new Gap(
                    here || brokenSegment == 0 ? segment.number() : brokenSegment,
                    here ? segment.brokenAt() : brokenAt,
                    Math.max(missing, covered + 1),
                    frame.first() - 1));
          }
        }
        if (frame.last() > end) {
          used.add(new SelectedFrame(segment.number(), frame));
        }
        end = Math.max(end, Math.max(frame.last(), frame.first() - 1));
      }
      brokenSegment = segment.number();
      brokenAt = segment.brokenAt();
    }
    end = Math.max(end, covered);
    if (end < known) {
      gaps.add(new Gap(brokenSegment, brokenAt, end + 1, known));
    }
    return new WalSalvagePlan(List.copyOf(used), List.copyOf(gaps), Math.max(end, known));
  }

  /** The first sequence number of the next segment that has a frame. */
  private static OptionalLong nextSegmentStart(List<Segment> segments, int place) {
    for (Segment later : segments.subList(place + 1, segments.size())) {
      if (!later.frames().isEmpty()) {
        return OptionalLong.of(later.frames().getFirst().start());
      }
    }
    return OptionalLong.empty();
  }
}
