package io.troupe.gateway.data;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.gateway.succession.Succession;
import java.util.Optional;

/**
 * The part of a {@link FileWriteState} that threads outside the gateway actor read.
 *
 * @param writtenAt the time of this client's last write
 * @param isUnreported whether the MRC may lack the size or the modification time
 * @param isUnwritten whether this client has written nothing, and has nothing to flush
 */
public record PublishedFileState(
    int truncateEpoch,
    long sizeBytes,
    long gaplessFrom,
    FileTime mtime,
    FileTime writtenAt,
    boolean isUnreported,
    boolean isUnwritten) {
  Succession.Written written() {
    return new Succession.Written(truncateEpoch, sizeBytes, mtime, Optional.of(gaplessFrom));
  }

  /** Adds this client's writes to the MRC's attributes. */
  public Attributes overlay(Attributes a) {
    if (a.truncateEpoch() > truncateEpoch) {
      return a;
    }
    boolean predatesTruncate = a.truncateEpoch() < truncateEpoch;
    long size = predatesTruncate ? sizeBytes : Math.max(sizeBytes, a.sizeBytes());
    boolean ahead =
        isUnreported
            || predatesTruncate
            || (mtime.equals(writtenAt) && a.ctime().compareTo(writtenAt) < 0);
    if (!ahead && a.sizeBytes() == size) {
      return a;
    }
    FileTime m = ahead ? mtime : a.mtime();
    FileTime c = m.compareTo(a.ctime()) > 0 ? m : a.ctime();
    return a.withSize(size, truncateEpoch).withTimes(a.atime(), m, c);
  }
}
