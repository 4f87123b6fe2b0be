package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.fuse.protocol.FuseAttrReply;
import io.troupe.fuse.protocol.FuseEntryReply;
import io.troupe.fuse.protocol.FuseOpcode;
import io.troupe.fuse.protocol.KernelCacheTimeout;
import io.troupe.fuse.protocol.RootInodeMapping;
import io.troupe.fuse.transport.FuseRequest;
import java.time.Duration;

/**
 * Serves the hidden first root of a mount, whose only entry is the second root. See {@link
 * RootInodeMapping}.
 */
final class HiddenMountRootHandler implements FuseOpcodeHandler {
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
  public void handle(FuseRequest r) {
    switch (r.opcode()) {
      case FuseOpcode.GETATTR -> {
        FuseAttrReply.write(
            r.memory(), FuseRequest.REPLY_BODY, DIRECTORY, 0, KernelCacheTimeout.NONE);
        r.reply(FuseAttrReply.BYTES);
      }
      case FuseOpcode.LOOKUP -> lookup(r);
      case FuseOpcode.GETXATTR -> r.fail(Errno.ENODATA);
      case FuseOpcode.FORGET -> r.noReply();
      default -> r.fail(Errno.EPERM);
    }
  }

  private static void lookup(FuseRequest r) {
    if (!FuseRequestArguments.name(r, 0).equals(Name.of(RootInodeMapping.SECOND_NAME))) {
      r.fail(Errno.ENOENT);
      return;
    }
    FuseEntryReply.write(
        r.memory(),
        FuseRequest.REPLY_BODY,
        DIRECTORY,
        0,
        KernelCacheTimeout.of(Duration.ofDays(1)),
        KernelCacheTimeout.NONE);
    FuseEntryReply.renumber(r.memory(), FuseRequest.REPLY_BODY, RootInodeMapping.TWO);
    r.reply(FuseEntryReply.BYTES);
  }
}
