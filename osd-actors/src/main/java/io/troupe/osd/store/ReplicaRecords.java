package io.troupe.osd.store;

import java.util.Optional;

/**
 * The two index records that describe one file's replica as a whole. Block maps and preserved
 * versions grow with the file, and are read on demand instead. Immutable.
 */
public final class ReplicaRecords {
  /** The records of a file that the store has never seen. */
  public static final ReplicaRecords NONE =
      new ReplicaRecords(
          OsdFileLifecycleRecord.NEW, new ObjectIndex.LastCommit(Optional.empty(), true));

  final OsdFileLifecycleRecord lifecycle;
  final ObjectIndex.LastCommit lastCommit;

  ReplicaRecords(OsdFileLifecycleRecord lifecycle, ObjectIndex.LastCommit lastCommit) {
    this.lifecycle = lifecycle;
    this.lastCommit = lastCommit;
  }

  /** Returns the records that the index has once a commit has succeeded. */
  public ReplicaRecords after(ReplicaCommit commit) {
    PerFileObjectIndexUpdate change = commit.request().change();
    Optional<byte[]> written =
        Optional.ofNullable(change.inlinePuts().get(ObjectIndex.COMMIT_RECORD_OBJECT));
    return new ReplicaRecords(
        change.record().orElse(lifecycle),
        written.isPresent() || change.inlineDeletes().contains(ObjectIndex.COMMIT_RECORD_OBJECT)
            ? new ObjectIndex.LastCommit(written.map(FileLastSyncRecord::decode), true)
            : lastCommit);
  }

  public int truncateEpoch() {
    return lifecycle.truncateEpoch();
  }

  /** See {@link FileDataHandle#commitRecord()}. */
  public Optional<byte[]> commitRecord() {
    return lastCommit.commitRecord().map(FileLastSyncRecord::ownerState);
  }

  /** See {@link FileDataHandle#isCommitRecordCurrent}. */
  public boolean isCommitRecordCurrent() {
    return lastCommit.isLast();
  }
}
