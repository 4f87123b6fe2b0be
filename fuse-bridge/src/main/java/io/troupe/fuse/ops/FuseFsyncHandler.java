package io.troupe.fuse.ops;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.fuse.protocol.FuseFileHandleRequest;
import io.troupe.fuse.transport.FuseRequest;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** FSYNC: fsync(2) and fdatasync(2) of a file. */
final class FuseFsyncHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseFsyncHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    long handle = FuseFileHandleRequest.handle(r.memory(), r.body());
    Optional<Integer> lossesBefore = session.handles().endSyncedWrite(handle, r.pid());
    CompletionStage<Result<Done>> synced =
        FuseFileHandleRequest.isDataSync(r.memory(), r.body())
            ? session.fs().fdatasync(handle)
            : session.fs().fsync(handle);
    r.replyWhenDone(
        lossesBefore.map(before -> failIfLost(synced, handle, before)).orElse(synced),
        FuseReplyWriter.DONE);
  }

  /** An O_SYNC write has to fail even if another thread's call has reported its loss. */
  private CompletionStage<Result<Done>> failIfLost(
      CompletionStage<Result<Done>> synced, long handle, int lossesBefore) {
    return AsyncResultCombinators.then(
        synced,
        done ->
            AsyncResultCombinators.okIf(
                session.fs().writeLosses(handle) == lossesBefore, done, Errno.EIO));
  }
}
