package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.fuse.protocol.CopyRangeIn;
import io.troupe.fuse.protocol.WriteIn;
import io.troupe.fuse.transport.FuseRequest;

/**
 * COPY_FILE_RANGE: a server-side copy. After EOPNOTSUPP, the kernel falls back to reads and writes
 * for that call only.
 */
final class CopyFileRange implements FuseOperation {
  private final FuseSession session;

  CopyFileRange(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    CopyRangeIn in = CopyRangeIn.read(r.memory(), r.body());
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
          WriteIn.writeReply(request.memory(), FuseRequest.REPLY_BODY, Math.toIntExact(copied));
          request.reply(WriteIn.REPLY_BYTES);
        });
  }
}
