package io.troupe.actors.stream;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;

/** The data on an OSD that an {@link ObjectRequest} addresses. */
public sealed interface ObjectTarget {
  /** The highest number of a replica set that all frame versions can address. */
  int MAX_SET = Integer.MAX_VALUE - 1;

  /** Returns the file id of the entity that serves this target. */
  FileId file();

  /** Returns the replica set whose master must serve this target; 0 if the addressed OSD does. */
  default int set() {
    return 0;
  }

  /**
   * The live data of a file.
   *
   * @param truncateEpoch the file's epoch as the client knows it. A write with an older epoch than
   *     the replica's fails with EAGAIN, because the data that it extends was truncated
   * @param viewVersion the version of the xloc set that led the client to this OSD
   */
  record File(FileId file, int set, int truncateEpoch, int viewVersion) implements ObjectTarget {}

  /** The data of a file in a snapshot. */
  record Snapshot(FileId file, int set, int snapshot, int viewVersion) implements ObjectTarget {}

  /** The copy of a file that a migration's source is sending to this OSD. */
  record Migration(FileId file, int set, int truncateEpoch, int attempt) implements ObjectTarget {
    /** Attempts are compared by the bits that all frame versions carry. */
    private static final int ATTEMPT_MASK = (1 << 28) - 1;

    public Migration {
      attempt &= ATTEMPT_MASK;
    }

    public boolean isAttempt(int number) {
      return attempt == (number & ATTEMPT_MASK);
    }
  }

  /** A file's read-only replica in the OSD's cache; the snapshot is 0 for live data. */
  record Cache(FileId file, int snapshot, int viewVersion) implements ObjectTarget {}

  /** The files of a volume, which the members of a batch name. */
  record Volume(VolumeId volume, int set) implements ObjectTarget {
    @Override
    public FileId file() {
      return new FileId(volume, FileId.ROOT_INODE);
    }
  }

  /** What an OSD stores for a replica set, whether or not it is the master. */
  sealed interface SetStorage extends ObjectTarget {}

  /** A member's replica of a data segment. */
  record Segment(int replicaSet, int number) implements SetStorage {
    @Override
    public FileId file() {
      return segmentFile(replicaSet, number);
    }
  }

  /** A file of erasure code shards. */
  record Shard(int replicaSet, int number) implements SetStorage {
    /** In entity ids and redirects, the shard files follow the segments. */
    public static final int FIRST_ID = 1 << 30;

    @Override
    public FileId file() {
      return segmentFile(replicaSet, FIRST_ID + number);
    }
  }

  /** A member's whole replica: a read returns its status, and a write advances its watermark. */
  record MemberStatus(int replicaSet) implements SetStorage {
    @Override
    public FileId file() {
      return segmentFile(replicaSet, 0);
    }
  }

  /** Returns a file's live data. The sender adds the {@linkplain #inSet set}, if there is one. */
  static ObjectTarget live(FileId file, int truncateEpoch, int viewVersion) {
    return new File(file, 0, truncateEpoch, viewVersion);
  }

  /** Returns the file id under which members read and write each other's copies of a segment. */
  static FileId segmentFile(int set, int id) {
    return new FileId(new VolumeId(OsdId.ofSet(set).uuid()), id);
  }

  /** Returns the target that has the given number in entity ids and redirects. */
  static SetStorage ofSegmentId(int replicaSet, int id) {
    if (id >= Shard.FIRST_ID) {
      return new Shard(replicaSet, id - Shard.FIRST_ID);
    }
    return id == 0 ? new MemberStatus(replicaSet) : new Segment(replicaSet, id);
  }

  /** Returns the same data at the master of a replica set, or for 0 in an OSD's own store. */
  default ObjectTarget inSet(int number) {
    return switch (this) {
      case File t -> new File(t.file, number, t.truncateEpoch, t.viewVersion);
      case Snapshot t -> new Snapshot(t.file, number, t.snapshot, t.viewVersion);
      case Migration t -> new Migration(t.file, number, t.truncateEpoch, t.attempt);
      case Volume t -> new Volume(t.volume, number);
      case Cache _, SetStorage _ -> throw new IllegalStateException(this + " has no master");
    };
  }
}
