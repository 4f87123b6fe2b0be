package io.troupe.gateway.io;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;

/** Finds, in the replies to one read, the first byte that the OSDs have never stored. */
public final class FirstUnwrittenByte {
  private final int objectSizeBytes;
  private long offset = Long.MAX_VALUE;

  public FirstUnwrittenByte(ReplicaLocationList xlocs) {
    this.objectSizeBytes = xlocs.first().striping().objectSizeBytes();
  }

  public synchronized void onReply(ObjectRequest read, ObjectIoResult reply) {
    long begin = read.object() * objectSizeBytes + read.offsetInObject();
    if (reply instanceof ObjectIoResult.Read data) {
      data.firstUnwritten().ifPresent(at -> offset = Math.min(offset, begin + at));
    }
  }

  /** Returns the byte's offset in the file, or {@link Long#MAX_VALUE} if there is none. */
  public synchronized long offset() {
    return offset;
  }

  /** Returns the error of the read, for a byte that was written. */
  public <T> Result<T> asLoss(FileId file) {
    return Result.failed(
        Errno.EIO,
        "file %s was written at offset %d, but that data was lost before it reached a disk; write or truncate the file again"
            .formatted(file, offset()));
  }
}
