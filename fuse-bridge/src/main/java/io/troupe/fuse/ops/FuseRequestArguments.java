package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.fuse.protocol.CStringReader;
import io.troupe.fuse.transport.FuseRequest;

/** Decodes the request arguments and mode bits that many operations share. */
final class FuseRequestArguments {
  private static final int ALL_PERMISSIONS = 0777;
  private static final int SETUID = 04000;
  private static final int SETGID = 02000;
  private static final int SETUID_SETGID = SETUID | SETGID;
  private static final int GROUP_EXECUTE = 010;

  private FuseRequestArguments() {}

  /**
   * Reads the name at an offset in the request body.
   *
   * @throws FsException ENAMETOOLONG; the kernel itself allows 1024 bytes
   */
  static Name name(FuseRequest r, int offset) {
    byte[] bytes = CStringReader.read(r.memory(), r.body() + offset, r.end());
    if (bytes.length > Name.MAX_BYTES) {
      throw new FsException(Errno.ENAMETOOLONG, "");
    }
    return Name.of(bytes);
  }

  /** Reads the name that follows the first. */
  static Name secondName(FuseRequest r, int offset, Name first) {
    return name(r, offset + first.length() + 1);
  }

  static Caller caller(FuseRequest r) {
    return new Caller(r.uid(), r.gid());
  }

  /** Returns the caller of a create, with the permission bits that its umask removes. */
  static Caller creator(FuseRequest r, int mode, int umask) {
    return new Caller(r.uid(), r.gid(), mode & umask & ALL_PERMISSIONS);
  }

  static int permissions(int mode) {
    return mode & FileType.PERMISSION_MASK;
  }

  /** Clears setuid, and setgid if the group may execute. Directories are unaffected. */
  static int withoutPrivileges(int mode) {
    if ((mode & FileType.MASK) == FileType.DIRECTORY.bits()) {
      return mode;
    }
    return mode & ~((mode & GROUP_EXECUTE) != 0 ? SETUID_SETGID : SETUID);
  }

  static int withoutPrivileges(int mode, boolean setGidToo) {
    int without = withoutPrivileges(mode);
    return setGidToo ? without & ~SETGID : without;
  }

  /** Whether the mode is that of a regular setgid file that its group may not execute. */
  static boolean isSetGidWithoutGroupExecute(int mode) {
    return (mode & FileType.MASK) == FileType.REGULAR.bits()
        && (mode & (SETGID | GROUP_EXECUTE)) == SETGID;
  }

  static boolean hasSetGid(Attributes a) {
    return (a.mode() & SETGID) != 0;
  }

  /** Returns a change that clears setgid, even on a directory. */
  static AttributeChange withoutSetGid(Attributes a) {
    return AttributeChange.NONE.withMode(permissions(a.mode() & ~SETGID));
  }

  static boolean isPrivileged(int mode) {
    return (mode & SETUID_SETGID) != 0;
  }
}
