package io.troupe.fuse.ops;

import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.fuse.protocol.FuseOpenReply;
import io.troupe.fuse.transport.FuseRequest;

/** OPENDIR: keeps no state, because listings resume from cookies. */
final class FuseOpenDirHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseOpenDirHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    // A directory that this mount has removed has no entries to protect.
    r.replyWhenDone(
        session
            .fs()
            .mayOpen(r.nodeId(), r.uid(), PermissionBits.READ)
            .thenApply(
                authorization ->
                    authorization instanceof Result.Failed<Done> f && f.errno() == Errno.ENOENT
                        ? Result.ok(Done.DONE)
                        : authorization),
        FuseOpenDirHandler::reply);
  }

  private static void reply(FuseRequest r, Done allowed) {
    FuseOpenReply.write(r.memory(), FuseRequest.REPLY_BODY, 0, 0);
    r.reply(FuseOpenReply.BYTES);
  }
}
