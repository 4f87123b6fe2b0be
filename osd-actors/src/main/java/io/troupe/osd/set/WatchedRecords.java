package io.troupe.osd.set;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.Versioned;
import io.troupe.lsm.WriteBatch;
import io.troupe.osd.store.Records;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/**
 * Reports each read of a set's index that meets a damaged table.
 *
 * @param damaged receives the failure, and returns the one that the reader gets
 */
record WatchedRecords(Records records, UnaryOperator<StoreException> damaged) implements Records {
  private StoreException reported(StoreException e) {
    return e.kind() == StoreException.Kind.CORRUPT ? damaged.apply(e) : e;
  }

  @Override
  public Optional<byte[]> get(Index index, byte[] key) {
    try {
      return records.get(index, key);
    } catch (StoreException e) {
      throw reported(e);
    }
  }

  @Override
  public Optional<Versioned> getVersioned(Index index, byte[] key) {
    try {
      return records.getVersioned(index, key);
    } catch (StoreException e) {
      throw reported(e);
    }
  }

  @Override
  public Cursor cursor(Index index, KeyRange range) {
    try {
      return new WatchedCursor(records.cursor(index, range));
    } catch (StoreException e) {
      throw reported(e);
    }
  }

  @Override
  public Cursor cursorReverse(Index index, KeyRange range) {
    try {
      return new WatchedCursor(records.cursorReverse(index, range));
    } catch (StoreException e) {
      throw reported(e);
    }
  }

  @Override
  public Index index(String name) {
    return records.index(name);
  }

  @Override
  public long mostBytes() {
    return records.mostBytes();
  }

  @Override
  public CompletionStage<Long> commit(WriteBatch batch, Durability durability) {
    return records.commit(batch, durability);
  }

  private final class WatchedCursor implements Cursor {
    private final Cursor cursor;

    WatchedCursor(Cursor cursor) {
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
