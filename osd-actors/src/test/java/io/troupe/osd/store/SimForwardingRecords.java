package io.troupe.osd.store;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Versioned;
import io.troupe.lsm.WriteBatch;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/** Reads the records that a supplier returns at that moment, and leaves commits to a function. */
public record SimForwardingRecords(
    Supplier<ObjectIndexRecordStore> readable,
    BiFunction<WriteBatch, Durability, CompletionStage<Long>> committer)
    implements ObjectIndexRecordStore {
  @Override
  public Index index(String name) {
    return readable.get().index(name);
  }

  @Override
  public Optional<byte[]> get(Index index, byte[] key) {
    return readable.get().get(index, key);
  }

  @Override
  public Optional<Versioned> getVersioned(Index index, byte[] key) {
    return readable.get().getVersioned(index, key);
  }

  @Override
  public Cursor cursor(Index index, KeyRange range) {
    return readable.get().cursor(index, range);
  }

  @Override
  public Cursor cursorReverse(Index index, KeyRange range) {
    return readable.get().cursorReverse(index, range);
  }

  @Override
  public CompletionStage<Long> commit(WriteBatch batch, Durability durability) {
    return committer.apply(batch, durability);
  }
}
