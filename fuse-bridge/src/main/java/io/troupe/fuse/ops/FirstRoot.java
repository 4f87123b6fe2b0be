package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.fuse.protocol.AttrOut;
import io.troupe.fuse.protocol.EntryOut;
import io.troupe.fuse.protocol.Opcode;
import io.troupe.fuse.protocol.Roots;
import io.troupe.fuse.protocol.Validity;
import io.troupe.fuse.transport.Request;
import java.time.Duration;

/**
 * Serves the hidden first root of a mount, whose only entry is the second root. See {@link Roots}.
 */
final class FirstRoot implements Operation {
  private static final Attributes DIRECTORY =
      new Attributes(
          FileId.ROOT_INODE,
          FileType.DIRECTORY.bits() | 0700,
          2,
          0,
          0,
          0,
          0,
          0,
          FileTime.EPOCH,
          FileTime.EPOCH,
          FileTime.EPOCH);

  @Override
  public void handle(Request r) {
    switch (r.opcode()) {
      case Opcode.GETATTR -> {
        AttrOut.write(r.memory(), Request.REPLY_BODY, DIRECTORY, 0, Validity.NONE);
        r.reply(AttrOut.BYTES);
      }
      case Opcode.LOOKUP -> lookup(r);
      case Opcode.GETXATTR -> r.fail(Errno.ENODATA);
      case Opcode.FORGET -> r.noReply();
      default -> r.fail(Errno.EPERM);
    }
  }

  private static void lookup(Request r) {
    if (!Arguments.name(r, 0).equals(Name.of(Roots.SECOND_NAME))) {
      r.fail(Errno.ENOENT);
      return;
    }
    EntryOut.write(
        r.memory(),
        Request.REPLY_BODY,
        DIRECTORY,
        0,
        Validity.of(Duration.ofDays(1)),
        Validity.NONE);
    EntryOut.renumber(r.memory(), Request.REPLY_BODY, Roots.TWO);
    r.reply(EntryOut.BYTES);
  }
}
