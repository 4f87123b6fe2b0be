package io.troupe.lsm;

import java.util.List;

/**
 * A batch read from the log.
 *
 * @param sequence its sequence number; batches are numbered consecutively
 * @param epoch the writer's {@link StoreOptions#epoch}
 * @param operations the operations in insertion order
 */
public record LoggedBatch(long sequence, int epoch, List<Operation> operations) {

  /**
   * One operation.
   *
   * @param kind one of {@link io.troupe.lsm.entry.LsmEntryType} (MERGE increments a counter), or
   *     {@link io.troupe.lsm.wal.WriteBatchCodec#DELETE_RANGE}
   * @param value empty for a delete; the exclusive end key for a range delete
   */
  public record Operation(Index index, byte kind, byte[] key, byte[] value) {}
}
