package io.troupe.gateway.history;

import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.gateway.snapshot.SnapshotReader;
import java.lang.foreign.MemorySegment;
import java.util.Iterator;
import java.util.stream.LongStream;

/** The content of a regular file in a snapshot, object by object. */
record SnapshotFile(SnapshotReader reader, SnapshotInode inode) {
  long sizeBytes() {
    return inode.attributes().sizeBytes();
  }

  int objectSizeBytes() {
    return inode
        .layout()
        .xlocs()
        .map(x -> x.first().striping().objectSizeBytes())
        .orElse(StripingPolicy.MAX_OBJECT_SIZE_BYTES);
  }

  long objectCount() {
    return Math.ceilDiv(sizeBytes(), objectSizeBytes());
  }

  long offsetOf(long object) {
    return object * objectSizeBytes();
  }

  /** Returns the objects that may have data, in ascending order. */
  Iterator<Long> objects() {
    return objectCount() <= 1
        ? LongStream.range(0, objectCount()).iterator()
        : reader.objects(inode, 0);
  }

  /** Reads an object. Only the file's last object may be short. */
  byte[] read(long object) {
    byte[] bytes = new byte[(int) Math.min(objectSizeBytes(), sizeBytes() - offsetOf(object))];
    BlockingCalls.await(reader.read(inode, offsetOf(object), MemorySegment.ofArray(bytes)));
    return bytes;
  }
}
