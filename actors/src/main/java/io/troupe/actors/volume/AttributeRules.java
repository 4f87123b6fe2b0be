package io.troupe.actors.volume;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import java.util.Optional;

/**
 * What changes make of attributes. An MRC goes by it, and so does a gateway that answers before the
 * MRC has heard of a change: both come to the same.
 */
public final class AttributeRules {
  /** As ext4 has it. */
  public static final int MAX_LINKS = 65_000;

  /** PATH_MAX of {@code limits.h} less the final NUL. */
  public static final int MAX_TARGET_BYTES = 4095;

  private static final int SET_UID = 04000;
  private static final int SET_GID = 02000;
  private static final int GROUP_EXECUTE = 010;

  private AttributeRules() {}

  /** The group of what somebody makes in a directory. */
  public static int groupOfNew(Attributes directory, Caller caller) {
    return (directory.mode() & SET_GID) != 0 ? directory.gid() : caller.gid();
  }

  /** Set-group-id of a directory is that of those made in it, too. */
  public static int modeOfSubdirectory(Attributes directory, int mode) {
    return mode | (directory.mode() & SET_GID);
  }

  /**
   * Of a new inode with one name.
   *
   * @param mode with its type
   * @param sizeBytes of a symlink's target
   */
  public static Attributes made(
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

  /** Something about the inode itself has changed, perhaps its number of names. */
  public static Attributes linked(Attributes a, int change, FileTime now) {
    return a.withLinks(a.nlink() + change).withTimes(a.atime(), a.mtime(), now);
  }

  /** Of a directory whose entries have changed. */
  public static Attributes touched(Attributes a, int linkChange, FileTime now) {
    return a.withLinks(a.nlink() + linkChange).withTimes(a.atime(), now, now);
  }

  /** Without set-user-id, and without set-group-id where the group may execute; files alone. */
  public static Attributes withoutPrivileges(Attributes a) {
    int taken = (a.mode() & GROUP_EXECUTE) != 0 ? SET_UID | SET_GID : SET_UID;
    return a.isDirectory() ? a : a.withMode(a.mode() & ~taken);
  }

  /** After chmod, chown or utimens. */
  public static Attributes changed(Attributes a, AttributeChange change, FileTime now) {
    int mode = (change.clearPrivileges() ? withoutPrivileges(a) : a).mode();
    if (change.clearSetGid() && !a.isDirectory()) {
      mode &= ~SET_GID;
    }
    if (change.mode().isPresent()) {
      mode = (mode & FileType.MASK) | (change.mode().getAsInt() & FileType.PERMISSION_MASK);
    }
    // One that is given, as by who only notes an access, takes no later change back.
    FileTime ctime =
        change.ctime().map(t -> t.compareTo(a.ctime()) < 0 ? a.ctime() : t).orElse(now);
    return a.withMode(mode)
        .withOwner(change.uid().orElse(a.uid()), change.gid().orElse(a.gid()))
        .withTimes(change.atime().orElse(a.atime()), change.mtime().orElse(a.mtime()), ctime);
  }

  /**
   * After a writer has told how far the file reaches in its current truncate epoch. Who copies what
   * has changed must see each write by one of both times, in whatever order writes are told, and by
   * whichever clock they were made.
   *
   * @param mtime when it wrote; empty where the file's time was set since
   */
  public static Attributes reported(
      Attributes a, long sizeBytes, Optional<FileTime> mtime, FileTime now) {
    Attributes grown = a.withSize(Math.max(a.sizeBytes(), sizeBytes), a.truncateEpoch());
    // A size alone is reported only where it grows, with the time that its client knows. All
    // else is a write, though its time be that of another one, or left out.
    if (sizeBytes > a.sizeBytes() && mtime.filter(t -> !t.equals(a.mtime())).isEmpty()) {
      return grown;
    }
    FileTime written = mtime.filter(t -> !isOverwritten(a, t, now)).orElse(a.mtime());
    if (written.compareTo(a.ctime()) > 0 && !written.equals(a.mtime())) {
      return grown.withTimes(a.atime(), written, written);
    }
    return grown.withTimes(
        a.atime(), written, now.compareTo(a.ctime()) > 0 ? now : justAfter(a.ctime()));
  }

  /**
   * Several clients write, and each tells of it when it comes to that: the last write counts. A
   * time that was set by hand may lie ahead, and any write comes after it.
   */
  private static boolean isOverwritten(Attributes a, FileTime written, FileTime now) {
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
