package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.volume.SubtreeHardLinkCount;
import io.troupe.actors.volume.VolumeCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Hard links that cross the boundary of a subtree because they are older than the subtree. Such a
 * file has a count of its names inside, can be linked on both sides, and leaves the subtree when
 * the count reaches zero. A file without a count has all its names inside.
 */
record CrossSubtreeHardLinks(PartitionMetadataWriter tree, UncommittedRecordOverlay overlay) {

  private QuotaRecordReader records() {
    return tree.accounts().records();
  }

  /** See {@link io.troupe.actors.volume.VolumeCommand.CountLinks}. */
  Result<Done> count(long top, List<SubtreeHardLinkCount> counts) {
    if (counts.size() > VolumeCommand.MAX_ENCLOSED) {
      return Result.failed(
          Errno.EINVAL,
          "a request cannot have more than " + VolumeCommand.MAX_ENCLOSED + " hard link counts");
    }
    for (SubtreeHardLinkCount count : counts) {
      tree.inode(count.inode())
          .map(InodeRecord::attributes)
          .filter(a -> !a.isDirectory() && a.trees().contains(top))
          .filter(a -> a.ctime().equals(count.ctime()) && !tree.hasTransactionLock(a.inode()))
          .ifPresent(a -> store(a, top, count.names()));
    }
    return NamespaceReader.done();
  }

  /** Whether a new name in a directory of these subtrees crosses no further boundary. */
  boolean mayLink(Attributes file, List<Long> ofDirectory) {
    return file.trees().containsAll(ofDirectory)
        && file.trees().stream()
            .allMatch(
                top ->
                    ofDirectory.contains(top)
                        || records().namesInside(file.inode(), top).isPresent());
  }

  /**
   * Counts a name that was added (1) or removed (-1) in a directory of these subtrees.
   *
   * @param file already has its new link count
   * @return the file without the subtrees in which it has no name left
   */
  InodeRecord changed(InodeRecord file, List<Long> ofDirectory, int change) {
    Attributes a = file.attributes();
    if (a.trees().isEmpty()) {
      return file;
    }
    List<Long> retained = new ArrayList<>();
    for (long top : a.trees()) {
      Optional<Long> inside =
          records()
              .namesInside(a.inode(), top)
              .map(names -> ofDirectory.contains(top) ? names + change : names);
      inside.ifPresent(names -> store(a, top, names));
      if (inside.isEmpty() || inside.get() > 0) {
        retained.add(top);
      }
    }
    return file.with(a.withTrees(retained));
  }

  private void store(Attributes file, long top, long inside) {
    byte[] key = records().namesInsideKey(file.inode(), top);
    if (inside > 0 && inside < file.nlink()) {
      overlay.put(MetadataTableId.QUOTA, key, QuotaRecordReader.encode(inside));
    } else if (records().namesInside(file.inode(), top).isPresent()) {
      overlay.delete(MetadataTableId.QUOTA, key);
    }
  }
}
