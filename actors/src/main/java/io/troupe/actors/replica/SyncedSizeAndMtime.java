package io.troupe.actors.replica;

import io.troupe.actors.fs.FileTime;

/**
 * An OSD's record of the writes that carried their file's modification time. An MRC recovers the
 * file's size from it if the writer dies before its next report.
 *
 * @param position the end of the furthest write, as an {@link
 *     io.troupe.actors.stream.PackedFileOffsetCodec}
 * @param mtime the time of the latest write
 */
public record SyncedSizeAndMtime(int truncateEpoch, long position, FileTime mtime) {
  /** The value for a file without such writes. */
  public static final SyncedSizeAndMtime NONE = new SyncedSizeAndMtime(0, 0, FileTime.EPOCH);

  /** Combines two records. A truncate voids the writes of earlier epochs. */
  public SyncedSizeAndMtime and(SyncedSizeAndMtime other) {
    if (truncateEpoch != other.truncateEpoch) {
      return truncateEpoch > other.truncateEpoch ? this : other;
    }
    return new SyncedSizeAndMtime(
        truncateEpoch,
        Math.max(position, other.position),
        mtime.compareTo(other.mtime) > 0 ? mtime : other.mtime);
  }
}
