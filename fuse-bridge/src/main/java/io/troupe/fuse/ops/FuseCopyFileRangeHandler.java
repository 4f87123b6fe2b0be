package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.fuse.protocol.FuseCopyRangeRequest;
import io.troupe.fuse.protocol.FuseWriteRequest;
import io.troupe.fuse.transport.FuseRequest;

/**
 * COPY_FILE_RANGE: a server-side copy. After EOPNOTSUPP, the kernel falls back to reads and writes
 * for that call only.
 */
final class FuseCopyFileRangeHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseCopyFileRangeHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    FuseCopyRangeRequest in = FuseCopyRangeRequest.read(r.memory(), r.body());
    // Only a WRITE request says whether setuid and setgid must be cleared.
    if (session
        .attributes()
        .last(in.toInode())
        .filter(a -> !FuseRequestArguments.isPrivileged(a.mode()))
        .isEmpty()) {
      r.fail(Errno.EOPNOTSUPP);
      return;
    }
    r.replyWhenDone(
        session
            .fs()
            .copy(
                in.from(),
                in.fromOffset(),
                in.to(),
                in.toOffset(),
                Math.min(in.length(), Integer.MAX_VALUE)),
        (request, copied) -> {
          long end = in.toOffset() + copied;
          session.attributes().written(in.toInode(), end);
          if (copied > 0) {
            session
                .kernel()
                .sizes()
                .written(in.toInode(), request.pid(), in.toOffset(), end, false);
          }
          FuseWriteRequest.writeReply(
              request.memory(), FuseRequest.REPLY_BODY, Math.toIntExact(copied));
          request.reply(FuseWriteRequest.REPLY_BYTES);
        });
  }
}
