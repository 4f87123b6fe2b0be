package io.troupe.fuse.ops;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.fuse.transport.FuseRequest;

/**
 * Decides whether a caller's write, truncate or chown clears setgid. A caller outside the file's
 * group clears it even if the group may not execute the file. The kernel sends the same flag for
 * all callers, and leaves this case to the file system ({@code setattr_should_drop_sgid} in
 * fs/attr.c).
 */
record SetGidClearingPolicy(CallerCredentials caller) {
  private static final int SETUID = 04000;

  static SetGidClearingPolicy of(FuseRequest r) {
    return new SetGidClearingPolicy(CallerCredentials.of(r));
  }

  int uid() {
    return caller.uid();
  }

  /** Returns the change that clears the file's setuid and setgid bits for this caller. */
  AttributeChange privilegeChange(Attributes a) {
    AttributeChange privileges = AttributeChange.NONE.withClearPrivileges();
    return clearsSetGid(a) ? privileges.withClearSetGid() : privileges;
  }

  /** Whether the {@link #privilegeChange} clears any bit. Directories keep theirs. */
  boolean changesMode(Attributes a) {
    if ((a.mode() & FileType.MASK) == FileType.DIRECTORY.bits()
        || !FuseRequestArguments.isPrivileged(a.mode())) {
      return false;
    }
    return (a.mode() & SETUID) != 0
        || !FuseRequestArguments.isSetGidWithoutGroupExecute(a.mode())
        || clearsSetGid(a);
  }

  /** Whether this caller clears a setgid bit that a group member would keep. */
  boolean clearsSetGid(Attributes a) {
    return FuseRequestArguments.isSetGidWithoutGroupExecute(a.mode())
        && !caller.isRoot()
        && !caller.isInGroup(a.gid());
  }
}
