package io.troupe.osd.replica;

import io.troupe.actors.stream.PackedFileOffsetCodec;
import io.troupe.osd.store.ReplicaCommit;
import io.troupe.osd.store.ReplicaRecords;
import java.util.OptionalLong;

/**
 * The durable state of a {@link ReplicaEntity}: its size, truncate epoch and write versions, its
 * pending truncates, and whether it is migrating or deleted.
 */
public record ReplicaState(ReplicaRecords records) {
  static final ReplicaState EMPTY = new ReplicaState(ReplicaRecords.NONE);

  ReplicaState after(ReplicaCommit commit) {
    return new ReplicaState(records.after(commit));
  }

  /**
   * Returns the offset in the file at which this replica's data ends, or empty if that was not
   * recorded, as in release 0.3.
   */
  public OptionalLong sizeBytes(int objectSizeBytes) {
    long end =
        WriteSequenceTracker.unwrittenIn(records.commitRecord(), records.isCommitRecordCurrent())
            .end();
    return end == UnwrittenBytes.NONE
        ? OptionalLong.empty()
        : OptionalLong.of(PackedFileOffsetCodec.offset(end, objectSizeBytes));
  }

  public int truncateEpoch() {
    return records.truncateEpoch();
  }

  /**
   * Returns a write sequence number that rises with each committed write, or 0 if none is known.
   */
  public long version() {
    return records.commitRecord().map(WriteSequenceTracker::lastCommittedIn).orElse(0L);
  }
}
