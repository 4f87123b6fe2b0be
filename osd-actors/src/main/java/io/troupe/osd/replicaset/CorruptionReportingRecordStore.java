package io.troupe.osd.replicaset;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.Versioned;
import io.troupe.lsm.WriteBatch;
import io.troupe.osd.store.ObjectIndexRecordStore;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/**
 * Reports each read of a set's index that meets a damaged table.
 *
 * @param damaged receives the failure, and returns the one that the reader gets
 */
record CorruptionReportingRecordStore(
    ObjectIndexRecordStore indexRecordStore, UnaryOperator<StoreException> damaged)
    implements ObjectIndexRecordStore {
  private StoreException reported(StoreException e) {
    return e.kind() == StoreException.Kind.CORRUPT ? damaged.apply(e) : e;
  }

  @Override
  public Optional<byte[]> get(Index index, byte[] key) {
    try {
      return indexRecordStore.get(index, key);
    } catch (StoreException e) {
      throw reported(e);
    }
  }

  @Override
  public Optional<Versioned> getVersioned(Index index, byte[] key) {
    try {
      return indexRecordStore.getVersioned(index, key);
    } catch (StoreException e) {
      throw reported(e);
    }
  }

  @Override
  public Cursor cursor(Index index, KeyRange range) {
    try {
      return new CorruptionReportingCursor(indexRecordStore.cursor(index, range));
    } catch (StoreException e) {
      throw reported(e);
    }
  }

  @Override
  public Cursor cursorReverse(Index index, KeyRange range) {
    try {
      return new CorruptionReportingCursor(indexRecordStore.cursorReverse(index, range));
    } catch (StoreException e) {
      throw reported(e);
    }
  }

  @Override
  public Index index(String name) {
    return indexRecordStore.index(name);
  }

  @Override
  public long maxBatchBytes() {
    return indexRecordStore.maxBatchBytes();
  }

  @Override
  public CompletionStage<Long> commit(WriteBatch batch, Durability durability) {
    return indexRecordStore.commit(batch, durability);
  }

  private final class CorruptionReportingCursor implements Cursor {
    private final Cursor cursor;

    CorruptionReportingCursor(Cursor cursor) {
      this.cursor = cursor;
    }

    @Override
    public boolean next() {
      try {
        return cursor.next();
      } catch (StoreException e) {
        throw reported(e);
      }
    }

    @Override
    public byte[] key() {
      return cursor.key();
    }

    @Override
    public byte[] value() {
      return cursor.value();
    }

    @Override
    public MemorySegment keySegment() {
      return cursor.keySegment();
    }

    @Override
    public MemorySegment valueSegment() {
      return cursor.valueSegment();
    }

    @Override
    public long sequence() {
      return cursor.sequence();
    }

    @Override
    public void close() {
      cursor.close();
    }
  }
}
