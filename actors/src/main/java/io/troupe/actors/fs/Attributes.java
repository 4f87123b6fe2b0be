package io.troupe.actors.fs;

import io.troupe.actors.schema.AddedInLaterRelease;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The attributes of an inode, as in {@code stat(2)}.
 *
 * @param mode file type and permission bits, as {@code st_mode}
 * @param rdev device number of a device node, in the kernel's encoding; otherwise 0
 * @param sizeBytes length of a file or of a symlink's target; 0 for directories
 * @param truncateEpoch counts the file's truncates. A size with a higher epoch is newer; within an
 *     epoch the larger size is newer. For a directory, it counts the restores from the trash
 * @param btime creation time; empty for inodes created by an older release
 * @param trees roots of the enclosing subtrees (directories with a quota or restricted key),
 *     possibly including this inode; ascending
 */
public record Attributes(
    long inode,
    int mode,
    int nlink,
    int uid,
    int gid,
    int rdev,
    long sizeBytes,
    int truncateEpoch,
    FileTime atime,
    FileTime mtime,
    FileTime ctime,
    @AddedInLaterRelease Optional<FileTime> btime,
    @AddedInLaterRelease List<Long> trees) {
  /** The maximum file size. It keeps object numbers and sizes far from overflow. */
  public static final long MAX_SIZE_BYTES = 1L << 53;

  /** The maximum nesting depth of subtrees. */
  public static final int MAX_TREES = 8;

  public Attributes {
    trees = List.copyOf(trees);
  }

  /** Creates the attributes of an inode outside all subtrees. */
  public Attributes(
      long inode,
      int mode,
      int nlink,
      int uid,
      int gid,
      int rdev,
      long sizeBytes,
      int truncateEpoch,
      FileTime atime,
      FileTime mtime,
      FileTime ctime,
      Optional<FileTime> btime) {
    this(
        inode,
        mode,
        nlink,
        uid,
        gid,
        rdev,
        sizeBytes,
        truncateEpoch,
        atime,
        mtime,
        ctime,
        btime,
        List.of());
  }

  /** Creates attributes without a creation time. */
  public Attributes(
      long inode,
      int mode,
      int nlink,
      int uid,
      int gid,
      int rdev,
      long sizeBytes,
      int truncateEpoch,
      FileTime atime,
      FileTime mtime,
      FileTime ctime) {
    this(
        inode,
        mode,
        nlink,
        uid,
        gid,
        rdev,
        sizeBytes,
        truncateEpoch,
        atime,
        mtime,
        ctime,
        Optional.empty());
  }

  /** A mutable copy, for deriving modified attributes. */
  private static final class Builder {
    private final Attributes from;
    int mode;
    int nlink;
    int uid;
    int gid;
    long sizeBytes;
    int truncateEpoch;
    FileTime atime;
    FileTime mtime;
    FileTime ctime;
    Optional<FileTime> btime;
    List<Long> trees;

    Builder(Attributes from) {
      this.from = from;
      this.mode = from.mode;
      this.nlink = from.nlink;
      this.uid = from.uid;
      this.gid = from.gid;
      this.sizeBytes = from.sizeBytes;
      this.truncateEpoch = from.truncateEpoch;
      this.atime = from.atime;
      this.mtime = from.mtime;
      this.ctime = from.ctime;
      this.btime = from.btime;
      this.trees = from.trees;
    }

    Attributes build() {
      return new Attributes(
          from.inode,
          mode,
          nlink,
          uid,
          gid,
          from.rdev,
          sizeBytes,
          truncateEpoch,
          atime,
          mtime,
          ctime,
          btime,
          trees);
    }
  }

  private Attributes with(Consumer<Builder> changes) {
    Builder builder = new Builder(this);
    changes.accept(builder);
    return builder.build();
  }

  /** Returns a copy with the given creation time. */
  public Attributes madeAt(FileTime time) {
    return with(c -> c.btime = Optional.of(time));
  }

  public Attributes withMode(int newMode) {
    return with(c -> c.mode = newMode);
  }

  public Attributes withLinks(int newLinks) {
    return with(c -> c.nlink = newLinks);
  }

  public Attributes withOwner(int newUid, int newGid) {
    return with(
        c -> {
          c.uid = newUid;
          c.gid = newGid;
        });
  }

  public Attributes withSize(long newSizeBytes, int newTruncateEpoch) {
    return with(
        c -> {
          c.sizeBytes = newSizeBytes;
          c.truncateEpoch = newTruncateEpoch;
        });
  }

  public Attributes withTimes(FileTime newAtime, FileTime newMtime, FileTime newCtime) {
    return with(
        c -> {
          c.atime = newAtime;
          c.mtime = newMtime;
          c.ctime = newCtime;
        });
  }

  public Attributes withTrees(List<Long> newTrees) {
    return with(c -> c.trees = newTrees);
  }

  public FileType type() {
    return FileType.ofMode(mode);
  }

  public boolean isDirectory() {
    return type() == FileType.DIRECTORY;
  }

  public boolean isRegular() {
    return type() == FileType.REGULAR;
  }

  public boolean isSetUidOrSetGid() {
    return (mode & 06000) != 0;
  }
}
