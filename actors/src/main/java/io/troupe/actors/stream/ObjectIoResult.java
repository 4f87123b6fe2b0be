package io.troupe.actors.stream;

import java.util.OptionalInt;

/** The result of a successful {@link ObjectRequest}. */
public sealed interface ObjectIoResult {
  /** Returns the length of the request; for a batch or a cache call, that of the reply. */
  int bytes();

  /** Returns the replica's incarnation. A write is durable once that incarnation has synced. */
  long incarnation();

  /**
   * The result of a read of a file.
   *
   * @param truncateEpoch the file's epoch when its data was looked up
   * @param acceptsReplays whether the sender accepts replayed writes, which a cache does not
   * @param firstUnwritten the offset, within the read, of the first zero that stands for a hole or
   *     for lost data. OSDs before release 0.4 do not report it
   */
  record Read(
      int bytes,
      long incarnation,
      int truncateEpoch,
      boolean acceptsReplays,
      OptionalInt firstUnwritten)
      implements ObjectIoResult {}

  /** The result of a write, punch or replay in a file. */
  record Written(int bytes, long incarnation, long sequence, boolean isSynced)
      implements ObjectIoResult {}

  /**
   * The result of an {@link ObjectRequest.AppendingWrite}.
   *
   * @param position the {@link PackedFileOffsetCodec} at which the data belongs; it was written
   *     only if it starts there
   */
  record Appended(int bytes, long incarnation, long sequence, long position)
      implements ObjectIoResult {}

  /** The result of a request that reports nothing about a file, such as one for a segment. */
  record Transferred(int bytes, long incarnation) implements ObjectIoResult {}

  /**
   * Returns a write's sequence number across all incarnations of the OSD, which its {@linkplain
   * ObjectRequest.Replay replay} names; 0 if the request cannot be replayed.
   */
  default long sequence() {
    return 0;
  }

  /**
   * Whether a write is on stable storage: it was part of a batch, or it asked for a sync, which
   * release 0.2 ignores.
   */
  default boolean isSynced() {
    return false;
  }

  /**
   * Returns the result of a read as a migration's source passes it on, which accepts no replays.
   */
  default Read forwardedBy(long source) {
    int epoch = this instanceof Read read ? read.truncateEpoch : 0;
    return new Read(bytes(), source, epoch, false, OptionalInt.empty());
  }
}
