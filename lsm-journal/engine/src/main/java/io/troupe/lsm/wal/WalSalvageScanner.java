package io.troupe.lsm.wal;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Scans a log segment for all valid frames, continuing past corrupt ones. */
public final class WalSalvageScanner {

  private static final int STEP_BYTES = 8;

  /**
   * A valid frame.
   *
   * @param behindGap whether invalid data precedes it in the segment
   */
  public record Frame(
      int offset, long first, int count, long durable, long start, int epoch, boolean behindGap) {
    /** The number of its last batch. */
    public long last() {
      return first + count - 1;
    }
  }

  private final ByteBuffer bytes;
  private final List<Frame> frames;
  private final int end;
  private final boolean torn;

  private WalSalvageScanner(ByteBuffer bytes, List<Frame> frames, int end, boolean torn) {
    this.bytes = bytes;
    this.frames = frames;
    this.end = end;
    this.torn = torn;
  }

  /**
   * Scans a segment.
   *
   * @throws CorruptionException if its header is corrupt, so that no frame can be verified
   */
  public static WalSalvageScanner read(Disk disk, long segment) throws IOException {
    String name = WalFormat.fileName(segment);
    ByteBuffer bytes = bytes(disk, name);
    WalFormat.SegmentHeader header = WalFormat.decodeHeader(name, bytes, bytes.limit());
    if (header.number() != segment) {
      throw new CorruptionException(
          name,
          16,
          "the file name does not match the header, which has log segment number "
              + header.number());
    }
    return scan(bytes, header.salt());
  }

  /**
   * Scans a segment that is known to have the current format. Only its number and salt must be
   * intact, because they distinguish its frames from stale ones in a recycled file.
   *
   * @return empty if the number or salt is corrupt
   */
  public static Optional<WalSalvageScanner> salvage(Disk disk, long segment) throws IOException {
    ByteBuffer bytes = bytes(disk, WalFormat.fileName(segment));
    Optional<WalFormat.SegmentHeader> header = WalFormat.salvageHeader(bytes);
    return header.isPresent() && header.get().number() == segment
        ? Optional.of(scan(bytes, header.get().salt()))
        : Optional.empty();
  }

  private static ByteBuffer bytes(Disk disk, String name) throws IOException {
    try (DiskFile file = disk.open(name)) {
      ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(file.size()));
      file.read(0, bytes);
      return bytes.flip();
    }
  }

  private static WalSalvageScanner scan(ByteBuffer bytes, long salt) {
    List<Frame> frames = new ArrayList<>();
    int end = -1;
    int at = WalFormat.SEGMENT_HEADER_BYTES;
    while (at + WalFormat.FRAME_HEADER_BYTES <= bytes.limit()) {
      WalFormat.FrameHeader frame = WalFormat.frameAt(bytes, at, salt);
      if (frame == null) {
        end = end < 0 ? at : end;
        at += STEP_BYTES;
      } else {
        frames.add(
            new Frame(
                at,
                frame.firstSequence(),
                frame.count(),
                frame.durable(),
                frame.start(),
                frame.epoch(),
                end >= 0));
        at += WalFormat.padded(frame.length());
      }
    }
    end = end < 0 ? at : end;
    boolean torn =
        end + WalFormat.FRAME_HEADER_BYTES <= bytes.limit() && bytes.getLong(end + 8) == salt;
    return new WalSalvageScanner(bytes, List.copyOf(frames), end, torn);
  }

  /** All frames that verify. */
  public List<Frame> frames() {
    return frames;
  }

  /** Returns the end offset of the initial run of valid frames. */
  public int end() {
    return end;
  }

  /** Whether an invalid, partly written frame starts at {@link #end()}. */
  public boolean torn() {
    return torn;
  }

  /** Hands the batches of a frame to a visitor. */
  public void visit(Frame frame, WalFormat.Visitor visitor) throws IOException {
    // The frame has already been verified, so use its own salt.
    WalFormat.FrameHeader header =
        WalFormat.frameAt(bytes, frame.offset(), bytes.getLong(frame.offset() + 8));
    if (header == null) {
      throw new IllegalArgumentException("the frame belongs to another log segment");
    }
    WalFormat.visit(bytes, frame.offset(), header, 0, visitor);
  }
}
