package io.troupe.actors.volume;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import java.util.Optional;

/**
 * Computes the attributes that result from each change. MRCs and gateways with metadata write-back
 * share these rules, so both get the same result.
 */
public final class AttributeUpdateRules {
  /** The same limit as in ext4. */
  public static final int MAX_LINKS = 65_000;

  /** PATH_MAX of {@code limits.h} less the final NUL. */
  public static final int MAX_TARGET_BYTES = 4095;

  private static final int SET_UID = 04000;
  private static final int SET_GID = 02000;
  private static final int GROUP_EXECUTE = 010;

  private AttributeUpdateRules() {}

  /** Returns the group of an inode that the caller creates in a directory. */
  public static int groupOfNew(Attributes directory, Caller caller) {
    return (directory.mode() & SET_GID) != 0 ? directory.gid() : caller.gid();
  }

  /** Returns the mode of a new subdirectory, which inherits its parent's setgid bit. */
  public static int modeOfSubdirectory(Attributes directory, int mode) {
    return mode | (directory.mode() & SET_GID);
  }

  /**
   * Returns the attributes of a new inode with one name.
   *
   * @param mode includes the file type
   * @param sizeBytes the length of a symlink's target
   */
  public static Attributes ofNewInode(
      Attributes directory,
      long inode,
      int mode,
      int rdev,
      Caller caller,
      long sizeBytes,
      FileTime now) {
    boolean isDirectory = FileType.ofMode(mode) == FileType.DIRECTORY;
    return new Attributes(
        inode,
        isDirectory ? modeOfSubdirectory(directory, mode) : mode,
        isDirectory ? 2 : 1,
        caller.uid(),
        groupOfNew(directory, caller),
        rdev,
        sizeBytes,
        0,
        now,
        now,
        now,
        Optional.of(now),
        directory.trees());
  }

  /** Updates an inode's ctime, and adjusts its link count. */
  public static Attributes afterLinkChange(Attributes a, int change, FileTime now) {
    return a.withLinks(a.nlink() + change).withTimes(a.atime(), a.mtime(), now);
  }

  /** Updates the times and link count of a directory whose entries have changed. */
  public static Attributes afterEntryChange(Attributes a, int linkChange, FileTime now) {
    return a.withLinks(a.nlink() + linkChange).withTimes(a.atime(), now, now);
  }

  /** Clears setuid, and setgid if the file is group-executable. Directories are unchanged. */
  public static Attributes withoutPrivileges(Attributes a) {
    int taken = (a.mode() & GROUP_EXECUTE) != 0 ? SET_UID | SET_GID : SET_UID;
    return a.isDirectory() ? a : a.withMode(a.mode() & ~taken);
  }

  /** Applies a chmod, chown or utimens. */
  public static Attributes afterSetAttributes(Attributes a, AttributeChange change, FileTime now) {
    int mode = (change.clearPrivileges() ? withoutPrivileges(a) : a).mode();
    if (change.clearSetGid() && !a.isDirectory()) {
      mode &= ~SET_GID;
    }
    if (change.mode().isPresent()) {
      mode = (mode & FileType.MASK) | (change.mode().getAsInt() & FileType.PERMISSION_MASK);
    }
    // An explicit ctime, as in an atime update, must not undo a later change.
    FileTime ctime =
        change.ctime().map(t -> t.compareTo(a.ctime()) < 0 ? a.ctime() : t).orElse(now);
    return a.withMode(mode)
        .withOwner(change.uid().orElse(a.uid()), change.gid().orElse(a.gid()))
        .withTimes(change.atime().orElse(a.atime()), change.mtime().orElse(a.mtime()), ctime);
  }

  /**
   * Applies a writer's size report of the current truncate epoch. Each write must change mtime or
   * ctime, whatever the order of reports and the writers' clocks, so that incremental backups see
   * it.
   *
   * @param mtime the time of the write; empty if the file's time was set explicitly since
   */
  public static Attributes afterSizeReport(
      Attributes a, long sizeBytes, Optional<FileTime> mtime, FileTime now) {
    Attributes grown = a.withSize(Math.max(a.sizeBytes(), sizeBytes), a.truncateEpoch());
    // A size-only report always grows the file, and repeats the mtime that the client knows. Any
    // other report is a write, even if its time is unchanged or omitted.
    if (sizeBytes > a.sizeBytes() && mtime.filter(t -> !t.equals(a.mtime())).isEmpty()) {
      return grown;
    }
    FileTime written = mtime.filter(t -> !isSuperseded(a, t, now)).orElse(a.mtime());
    if (written.compareTo(a.ctime()) > 0 && !written.equals(a.mtime())) {
      return grown.withTimes(a.atime(), written, written);
    }
    return grown.withTimes(
        a.atime(), written, now.compareTo(a.ctime()) > 0 ? now : justAfter(a.ctime()));
  }

  /**
   * Whether a later write has already been reported, as clients report in any order. An explicitly
   * set mtime may be in the future, and any write replaces it.
   */
  private static boolean isSuperseded(Attributes a, FileTime written, FileTime now) {
    return written.compareTo(a.mtime()) < 0
        && a.mtime().compareTo(a.ctime()) <= 0
        && a.mtime().seconds() <= now.seconds() + 1;
  }

  private static FileTime justAfter(FileTime t) {
    return t.nanos() < 999_999_999
        ? new FileTime(t.seconds(), t.nanos() + 1)
        : new FileTime(t.seconds() + 1, 0);
  }
}
