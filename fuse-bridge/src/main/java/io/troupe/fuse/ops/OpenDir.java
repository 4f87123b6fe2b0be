package io.troupe.fuse.ops;

import io.troupe.actors.access.AccessBits;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.fuse.protocol.OpenOut;
import io.troupe.fuse.transport.FuseRequest;

/** OPENDIR: keeps no state, because listings resume from cookies. */
final class OpenDir implements FuseOperation {
  private final FuseSession session;

  OpenDir(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    // A directory that this mount has removed has no entries to protect.
    r.replyWhenDone(
        session
            .fs()
            .mayOpen(r.nodeId(), r.uid(), AccessBits.READ)
            .thenApply(
                may ->
                    may instanceof Result.Failed<Done> f && f.errno() == Errno.ENOENT
                        ? Result.ok(Done.DONE)
                        : may),
        OpenDir::reply);
  }

  private static void reply(FuseRequest r, Done allowed) {
    OpenOut.write(r.memory(), FuseRequest.REPLY_BODY, 0, 0);
    r.reply(OpenOut.BYTES);
  }
}
