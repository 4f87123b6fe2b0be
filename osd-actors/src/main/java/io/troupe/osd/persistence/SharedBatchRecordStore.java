package io.troupe.osd.persistence;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Versioned;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.pekko.batch.SharedBatchWriter;
import io.troupe.osd.store.ObjectIndexRecordStore;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Records whose commits share the batches of the persistence plugin. Thread-safe.
 *
 * @param stored serves the reads
 */
record SharedBatchRecordStore(
    ObjectIndexRecordStore stored, SharedBatchWriter writer, SharedBatchWriter.Target target)
    implements ObjectIndexRecordStore {
  @Override
  public CompletionStage<Long> commit(WriteBatch batch, Durability durability) {
    return writer.commit(target, batch, durability);
  }

  @Override
  public Index index(String name) {
    return stored.index(name);
  }

  @Override
  public Optional<byte[]> get(Index index, byte[] key) {
    return stored.get(index, key);
  }

  @Override
  public Optional<Versioned> getVersioned(Index index, byte[] key) {
    return stored.getVersioned(index, key);
  }

  @Override
  public Cursor cursor(Index index, KeyRange range) {
    return stored.cursor(index, range);
  }

  @Override
  public Cursor cursorReverse(Index index, KeyRange range) {
    return stored.cursorReverse(index, range);
  }

  @Override
  public long maxBatchBytes() {
    return stored.maxBatchBytes();
  }
}
