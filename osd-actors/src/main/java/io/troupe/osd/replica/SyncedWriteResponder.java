package io.troupe.osd.replica;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.transport.ObjectResponder;
import java.lang.foreign.MemorySegment;
import java.util.Optional;

/**
 * Holds back the reply to a write that asks for a sync, so that an fsync takes one round trip. If
 * the sync fails, the write is acknowledged as unsynced: the client then sends a sync of its own,
 * which reports the error.
 */
final class SyncedWriteResponder implements ObjectResponder {
  private final ObjectResponder client;
  private Optional<ReplicaRequest.Sync> sync = Optional.empty();

  SyncedWriteResponder(ObjectResponder client) {
    this.client = client;
  }

  /** The sync that sends the reply; empty unless the write has succeeded. */
  Optional<ReplicaRequest.Sync> sync() {
    return sync;
  }

  @Override
  public boolean begin() {
    return client.begin();
  }

  @Override
  public void ok(MemorySegment bytes, long incarnation) {
    client.ok(bytes, incarnation);
  }

  @Override
  public void ok(MemorySegment bytes, ObjectIoResult result) {
    sync = Optional.of(new ReplicaRequest.Sync(false, outcome -> reply(outcome, result)));
  }

  private void reply(Result<DataSyncReply> outcome, ObjectIoResult write) {
    boolean isSynced =
        outcome instanceof Result.Ok<DataSyncReply>(DataSyncReply synced)
            && synced.incarnation() == write.incarnation();
    client.ok(
        MemorySegment.NULL,
        new ObjectIoResult.Written(write.bytes(), write.incarnation(), write.sequence(), isSynced));
  }

  @Override
  public void failed(Errno errno, String detail) {
    client.failed(errno, detail);
  }
}
