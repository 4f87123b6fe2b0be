package io.troupe.fuse.ops;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.fuse.transport.FuseRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Decides whether a caller's write, truncate or chown clears setgid. A caller outside the file's
 * group clears it even if the group may not execute the file. The kernel sends the same flag for
 * all callers, and leaves this case to the file system ({@code setattr_should_drop_sgid} in
 * fs/attr.c).
 *
 * @param thread the calling thread, whose groups cannot change while it waits for the reply
 */
record SetGidClearingPolicy(int uid, int gid, int thread) {
  private static final int ROOT = 0;

  static SetGidClearingPolicy of(FuseRequest r) {
    return new SetGidClearingPolicy(r.uid(), r.gid(), r.pid());
  }

  /** Returns the change that clears the file's setuid and setgid bits for this caller. */
  AttributeChange privilegeChange(Attributes a) {
    AttributeChange privileges = AttributeChange.NONE.withClearPrivileges();
    return clearsSetGid(a) ? privileges.withClearSetGid() : privileges;
  }

  /** Whether this caller clears a setgid bit that a group member would keep. */
  boolean clearsSetGid(Attributes a) {
    return FuseRequestArguments.isSetGidWithoutGroupExecute(a.mode()) && !isInGroup(a.gid());
  }

  private boolean isInGroup(int group) {
    if (uid == ROOT || gid == group) {
      return true;
    }
    try {
      return Files.readAllLines(Path.of("/proc/" + thread + "/status")).stream()
          .filter(line -> line.startsWith("Groups:"))
          .flatMap(line -> Arrays.stream(line.substring("Groups:".length()).trim().split(" ")))
          .anyMatch(Integer.toUnsignedString(group)::equals);
    } catch (IOException e) {
      return false; // the groups of a caller in another container are unknown
    }
  }
}
