package io.troupe.fuse.ops;

import io.troupe.fuse.protocol.FuseStatFsReply;
import io.troupe.fuse.transport.FuseRequest;
import io.troupe.gateway.fs.VolumeStatistics;

/** STATFS: the statistics that df(1) shows. */
final class FuseStatFsHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseStatFsHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    r.replyWhenDone(session.fs().statistics(r.nodeId()), FuseStatFsHandler::reply);
  }

  private static void reply(FuseRequest r, VolumeStatistics s) {
    // Without a quota only space limits inodes, so report as many free inodes as free blocks.
    long free =
        s.freeInodes() == Long.MAX_VALUE
            ? s.freeBytes() / FuseStatFsReply.BLOCK_BYTES
            : s.freeInodes();
    FuseStatFsReply.write(
        r.memory(), FuseRequest.REPLY_BODY, s.totalBytes(), s.freeBytes(), s.inodes() + free, free);
    r.reply(FuseStatFsReply.BYTES);
  }
}
