package io.troupe.fuse.ops;

import io.troupe.actors.access.Rights;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.fuse.protocol.OpenOut;
import io.troupe.fuse.transport.Request;

/** OPENDIR: keeps no state, because listings resume from cookies. */
final class OpenDir implements Operation {
  private final Session session;

  OpenDir(Session session) {
    this.session = session;
  }

  @Override
  public void handle(Request r) {
    // A directory that this mount has removed has no entries to protect.
    r.answer(
        session
            .fs()
            .mayOpen(r.nodeId(), r.uid(), Rights.READ)
            .thenApply(
                may ->
                    may instanceof Result.Failed<Done> f && f.errno() == Errno.ENOENT
                        ? Result.ok(Done.DONE)
                        : may),
        OpenDir::reply);
  }

  private static void reply(Request r, Done allowed) {
    OpenOut.write(r.memory(), Request.REPLY_BODY, 0, 0);
    r.reply(OpenOut.BYTES);
  }
}
