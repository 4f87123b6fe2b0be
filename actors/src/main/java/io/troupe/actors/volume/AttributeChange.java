package io.troupe.actors.volume;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.schema.AddedInLaterRelease;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The changes of a chmod, chown or utimens. Empty components stay unchanged. The change time is
 * always set.
 *
 * @param mode permission bits
 * @param clearPrivileges clears setuid, and setgid if the file is group-executable
 * @param clearSetGid clears a file's setgid unconditionally, because the caller is not in its group
 * @param newFileReplicas for a directory, the replica count of files created in it from now on,
 *     which new subdirectories inherit: 1 to 7, or 0 for no change. Supported from {@link
 *     io.troupe.actors.directory.ProtocolVersions#DIRECTORY_REPLICAS} on
 */
public record AttributeChange(
    OptionalInt mode,
    OptionalInt uid,
    OptionalInt gid,
    Optional<FileTime> atime,
    Optional<FileTime> mtime,
    Optional<FileTime> ctime,
    boolean clearPrivileges,
    @AddedInLaterRelease boolean clearSetGid,
    @AddedInLaterRelease int newFileReplicas) {

  public static final AttributeChange NONE =
      new AttributeChange(
          OptionalInt.empty(),
          OptionalInt.empty(),
          OptionalInt.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          false,
          false,
          0);

  /** Creates a change by a caller who may keep setgid on a file that is not group-executable. */
  public AttributeChange(
      OptionalInt mode,
      OptionalInt uid,
      OptionalInt gid,
      Optional<FileTime> atime,
      Optional<FileTime> mtime,
      Optional<FileTime> ctime,
      boolean clearPrivileges) {
    this(mode, uid, gid, atime, mtime, ctime, clearPrivileges, false, 0);
  }

  /** Creates a change that leaves the replica count of new files unchanged. */
  public AttributeChange(
      OptionalInt mode,
      OptionalInt uid,
      OptionalInt gid,
      Optional<FileTime> atime,
      Optional<FileTime> mtime,
      Optional<FileTime> ctime,
      boolean clearPrivileges,
      boolean clearSetGid) {
    this(mode, uid, gid, atime, mtime, ctime, clearPrivileges, clearSetGid, 0);
  }

  public AttributeChange withMode(int permissions) {
    return new AttributeChange(
        OptionalInt.of(permissions),
        uid,
        gid,
        atime,
        mtime,
        ctime,
        clearPrivileges,
        clearSetGid,
        newFileReplicas);
  }

  public AttributeChange withUid(int newUid) {
    return new AttributeChange(
        mode,
        OptionalInt.of(newUid),
        gid,
        atime,
        mtime,
        ctime,
        clearPrivileges,
        clearSetGid,
        newFileReplicas);
  }

  public AttributeChange withGid(int newGid) {
    return new AttributeChange(
        mode,
        uid,
        OptionalInt.of(newGid),
        atime,
        mtime,
        ctime,
        clearPrivileges,
        clearSetGid,
        newFileReplicas);
  }

  public AttributeChange withAtime(FileTime time) {
    return new AttributeChange(
        mode,
        uid,
        gid,
        Optional.of(time),
        mtime,
        ctime,
        clearPrivileges,
        clearSetGid,
        newFileReplicas);
  }

  public AttributeChange withMtime(FileTime time) {
    return new AttributeChange(
        mode,
        uid,
        gid,
        atime,
        Optional.of(time),
        ctime,
        clearPrivileges,
        clearSetGid,
        newFileReplicas);
  }

  public AttributeChange withCtime(FileTime time) {
    return new AttributeChange(
        mode,
        uid,
        gid,
        atime,
        mtime,
        Optional.of(time),
        clearPrivileges,
        clearSetGid,
        newFileReplicas);
  }

  public AttributeChange withClearPrivileges() {
    return new AttributeChange(
        mode, uid, gid, atime, mtime, ctime, true, clearSetGid, newFileReplicas);
  }

  public AttributeChange withClearSetGid() {
    return new AttributeChange(
        mode, uid, gid, atime, mtime, ctime, clearPrivileges, true, newFileReplicas);
  }

  public AttributeChange withNewFileReplicas(int replicas) {
    return new AttributeChange(
        mode, uid, gid, atime, mtime, ctime, clearPrivileges, clearSetGid, replicas);
  }

  /** Returns the inode's values of the mode, owner, group and times that this change sets. */
  public AttributeChange replacedIn(Attributes a) {
    return new AttributeChange(
        mode.isPresent() ? OptionalInt.of(a.mode()) : mode,
        uid.isPresent() ? OptionalInt.of(a.uid()) : uid,
        gid.isPresent() ? OptionalInt.of(a.gid()) : gid,
        atime.map(t -> a.atime()),
        mtime.map(t -> a.mtime()),
        Optional.empty(),
        false);
  }

  /** Whether the change only updates the access time after a read. */
  public boolean isOfReader() {
    return atime.isPresent()
        && ctime.isPresent()
        && equals(NONE.withAtime(atime.get()).withCtime(ctime.get()));
  }
}
