package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.VolumeCommand;
import java.util.List;
import java.util.stream.Stream;

/**
 * Tags existing inodes as members of a subtree, which is a directory with a quota or a restricted
 * key. A client walks the subtree and lists them. New inodes inherit the tags from their directory,
 * and keep them: nothing is moved or linked out of a subtree, except for {@link
 * CrossSubtreeHardLinks}.
 */
record SubtreeInodeTagger(PartitionMetadataWriter tables) {
  /** See {@link VolumeCommand.Enclose}. */
  Result<Integer> addToSubtree(long top, long parent, List<Long> inodes) {
    if (inodes.size() > VolumeCommand.MAX_ENCLOSED) {
      return Result.failed(Errno.EINVAL, inodes.size() + " inodes are too many for one request");
    }
    List<InodeRecord> found =
        inodes.stream().distinct().flatMap(inode -> tables.inode(inode).stream()).toList();
    if (top == FileId.ROOT_INODE) {
      found.stream()
          .filter(SubtreeInodeTagger::lacksParent)
          .forEach(r -> tables.putWithoutRecall(r.inDirectory(parent)));
      return Result.ok(0);
    }
    List<InodeRecord> outside =
        found.stream().filter(r -> !r.attributes().trees().contains(top)).toList();
    if (outside.stream().anyMatch(r -> r.attributes().trees().size() >= Attributes.MAX_TREES)) {
      return Result.failed(
          Errno.E2BIG,
          "at most "
              + Attributes.MAX_TREES
              + " directories with a quota or an access key can be nested");
    }
    for (InodeRecord r : outside) {
      Attributes a = r.attributes();
      InodeRecord inside =
          r.with(a.withTrees(Stream.concat(a.trees().stream(), Stream.of(top)).sorted().toList()));
      tables.put(lacksParent(r) ? inside.inDirectory(parent) : inside);
    }
    return Result.ok(outside.size());
  }

  private static boolean lacksParent(InodeRecord r) {
    return r.parent() == 0 && r.attributes().nlink() == 1;
  }
}
