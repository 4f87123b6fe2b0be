package io.troupe.osd.replicaset;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ReadRedirect;

/**
 * Identifies a set's segment, and maps it to a file id so that members can access each other's
 * replicas with the client protocol.
 *
 * @param set the set's number
 */
record ReplicaSetSegmentId(int set, int id) {
  static boolean isSegment(FileId file) {
    return new OsdId(file.volume().uuid()).isSet();
  }

  static ReplicaSetSegmentId of(FileId file) {
    return new ReplicaSetSegmentId(new OsdId(file.volume().uuid()).set(), (int) file.inode());
  }

  FileId file() {
    return ReadRedirect.segment(set, id);
  }
}
