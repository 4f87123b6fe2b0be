package io.troupe.gateway.history;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.gateway.snapshot.SnapshotReader;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Decides whether an inode differs between two snapshots in a way that a user would call a change.
 */
record InodeComparator(SnapshotReader older, SnapshotReader newer) {
  /** Ignores the access time, the location of the data, and what a link or rename changes. */
  boolean differs(SnapshotInode before, SnapshotInode after) {
    Attributes a = before.attributes();
    Attributes b = after.attributes();
    return !haveSameOwnerAndMode(a, b)
        || a.sizeBytes() != b.sizeBytes()
        || (!a.isDirectory() && !a.mtime().equals(b.mtime()))
        || !xattrsOf(before).equals(xattrsOf(after))
        || (a.isRegular() && contentDiffers(before, after));
  }

  static boolean haveSameOwnerAndMode(Attributes a, Attributes b) {
    return a.mode() == b.mode() && a.uid() == b.uid() && a.gid() == b.gid();
  }

  /** Returns the extended attributes as a map that is equal by content. */
  static Map<Name, ByteBuffer> xattrsOf(SnapshotInode inode) {
    return inode.xattrs().stream()
        .collect(Collectors.toMap(SnapshotInode.Xattr::name, x -> ByteBuffer.wrap(x.value())));
  }

  /** A program can change a file and then set its modification time back. */
  private boolean contentDiffers(SnapshotInode before, SnapshotInode after) {
    if (after.attributes().sizeBytes() == 0) {
      return false;
    }
    SnapshotFile first = new SnapshotFile(older, before);
    SnapshotFile second = new SnapshotFile(newer, after);
    return BlockingCalls.stream(newer.objects(after, older.info().number()))
        .filter(object -> object < second.objectCount())
        .anyMatch(object -> !Arrays.equals(first.read(object), second.read(object)));
  }
}
