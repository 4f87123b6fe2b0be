package io.troupe.actors.fs;

import io.troupe.actors.serialization.Added;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * What {@code stat(2)} tells of an inode.
 *
 * @param mode file type and permission bits, as {@code st_mode}
 * @param rdev device number of a device node, in the kernel's encoding; 0 else
 * @param sizeBytes length of a file, of a symlink's target; 0 for directories
 * @param truncateEpoch counts the file's truncates; orders sizes: the size of a higher epoch is
 *     newer, within an epoch the larger one
 * @param btime when it was made; empty for what an earlier version has made
 * @param trees directories at or above it that have a quota or a client's key of their own;
 *     ascending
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
    @Added Optional<FileTime> btime,
    @Added List<Long> trees) {
  /** Keeps byte offsets well within what objects and sizes can be counted in. */
  public static final long MAX_SIZE_BYTES = 1L << 53;

  /** So many may lie within each other. */
  public static final int MAX_TREES = 8;

  public Attributes {
    trees = List.copyOf(trees);
  }

  /** Of something that lies in no tree. */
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

  /** Of something of which nobody knows when it was made. */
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

  /** All components, to make another one that differs in some. */
  private static final class Copy {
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

    Copy(Attributes from) {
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

    Attributes made() {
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

  private Attributes with(Consumer<Copy> changes) {
    Copy copy = new Copy(this);
    changes.accept(copy);
    return copy.made();
  }

  /** The same, made at that time. */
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
}
