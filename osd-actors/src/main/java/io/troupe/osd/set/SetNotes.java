package io.troupe.osd.set;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.actors.carry.CarryingThread;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import io.troupe.osd.store.Records;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletionException;

/**
 * Stores an object store's small metadata files (notes) as records that all members of a set
 * replicate.
 */
final class SetNotes implements CopiedDisk.Notes {
  static final String INDEX = "osd.note";

  private final Records records;
  private final Index index;

  SetNotes(Records records) {
    this.records = records;
    this.index = records.index(INDEX);
  }

  @Override
  public Optional<byte[]> read(String note) throws IOException {
    try {
      return records.get(index, note.getBytes(UTF_8));
    } catch (StoreException e) {
      throw new IOException("metadata file \"" + note + "\" cannot be read: " + e.getMessage(), e);
    }
  }

  @Override
  public void write(String note, Optional<byte[]> bytes) throws IOException {
    byte[] key = note.getBytes(UTF_8);
    WriteBatch batch = new WriteBatch();
    bytes.ifPresentOrElse(b -> batch.put(index, key, b), () -> batch.delete(index, key));
    var done = records.commit(batch.reclaiming(), Durability.SYNC).toCompletableFuture();
    CarryingThread.beforeWaiting();
    try {
      done.join();
    } catch (CompletionException e) {
      throw new IOException(
          "metadata file \"" + note + "\" cannot be written: " + e.getMessage(), e);
    }
  }
}
