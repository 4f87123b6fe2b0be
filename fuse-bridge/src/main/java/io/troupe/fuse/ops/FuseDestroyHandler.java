package io.troupe.fuse.ops;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.fuse.transport.FuseRequest;

/** DESTROY: the last request of a mount of type fuseblk. umount(2) waits for the reply. */
final class FuseDestroyHandler implements FuseOpcodeHandler {
  private final VolumeSyncer syncer;
  private volatile Result<Done> outcome = Result.ok(Done.DONE);

  FuseDestroyHandler(VolumeSyncer syncer) {
    this.syncer = syncer;
  }

  /** Returns the result of the flush, which the kernel ignores and a later sync may not repeat. */
  Result<Done> outcome() {
    return outcome;
  }

  @Override
  public void handle(FuseRequest r) {
    if (syncer.isUnmounting()) {
      r.replyDone();
    } else {
      var flushed = syncer.syncForUnmount().thenApply(result -> outcome = result);
      r.replyWhenDone(syncer.untilOwnUnmount(flushed), FuseReplyWriter.DONE);
    }
  }
}
