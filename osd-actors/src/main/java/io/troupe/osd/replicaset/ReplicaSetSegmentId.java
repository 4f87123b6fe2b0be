package io.troupe.osd.replicaset;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectTarget;

/**
 * Identifies a set's segment, and maps it to a file id so that members can access each other's
 * replicas with the client protocol.
 *
 * @param set the set's number
 */
record ReplicaSetSegmentId(int set, int id) {
  /**
   * Shard files follow the segments, so that clients fetch redirected reads from either in the same
   * way.
   */
  private static final int FIRST_SHARD = ObjectTarget.Shard.FIRST_ID;

  /**
   * Returns the id under which a shard file is addressed. File 0 stands for the list of the files.
   */
  static int ofShard(int file) {
    return FIRST_SHARD + file;
  }

  boolean isShard() {
    return id >= FIRST_SHARD;
  }

  int shardFile() {
    return id - FIRST_SHARD;
  }

  static boolean isSegment(FileId file) {
    return new OsdId(file.volume().uuid()).isSet();
  }

  static ReplicaSetSegmentId of(FileId file) {
    return new ReplicaSetSegmentId(new OsdId(file.volume().uuid()).set(), (int) file.inode());
  }

  FileId file() {
    return ObjectTarget.segmentFile(set, id);
  }
}
