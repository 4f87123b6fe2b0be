package io.troupe.actors.volume;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.serialization.Added;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * What chmod, chown and utimens change; what is empty stays as it is. The change time is always
 * set.
 *
 * @param mode permission bits
 * @param clearPrivileges take set-user-id away, and set-group-id of what the group may execute
 * @param clearSetGid take set-group-id of a file away, whatever the group may: who asks is not in
 *     it
 * @param newFileReplicas of a directory: on how many OSDs the content of each file is kept that is
 *     made in it from now on, or in a directory that is; 1 to 7, 0 leaves it as it is. Understood
 *     from {@link io.troupe.actors.directory.Protocol#DIRECTORY_REPLICAS} on
 */
public record AttributeChange(
    OptionalInt mode,
    OptionalInt uid,
    OptionalInt gid,
    Optional<FileTime> atime,
    Optional<FileTime> mtime,
    Optional<FileTime> ctime,
    boolean clearPrivileges,
    @Added boolean clearSetGid,
    @Added int newFileReplicas) {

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

  /** A change by somebody who may keep the set-group-id of what the group does not execute. */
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

  /** A change that does not concern new files. */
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

  /** Whether it only notes that something was read. */
  public boolean isOfReader() {
    return atime.isPresent()
        && ctime.isPresent()
        && equals(NONE.withAtime(atime.get()).withCtime(ctime.get()));
  }
}
