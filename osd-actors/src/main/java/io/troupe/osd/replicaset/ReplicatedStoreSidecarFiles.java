package io.troupe.osd.replicaset;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import io.troupe.osd.store.ObjectIndexRecordStore;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletionException;

/**
 * Stores an object store's small metadata files (notes) as records that all members of a set
 * replicate.
 */
final class ReplicatedStoreSidecarFiles implements ReplicatedDisk.NoteStore {
  static final String INDEX = "osd.note";

  private final ObjectIndexRecordStore indexRecordStore;
  private final Index index;

  ReplicatedStoreSidecarFiles(ObjectIndexRecordStore indexRecordStore) {
    this.indexRecordStore = indexRecordStore;
    this.index = indexRecordStore.index(INDEX);
  }

  @Override
  public Optional<byte[]> read(String note) throws IOException {
    try {
      return indexRecordStore.get(index, note.getBytes(UTF_8));
    } catch (StoreException e) {
      throw new IOException("metadata file \"" + note + "\" cannot be read: " + e.getMessage(), e);
    }
  }

  @Override
  public void write(String note, Optional<byte[]> bytes) throws IOException {
    byte[] key = note.getBytes(UTF_8);
    WriteBatch batch = new WriteBatch();
    bytes.ifPresentOrElse(b -> batch.put(index, key, b), () -> batch.delete(index, key));
    var done = indexRecordStore.commit(batch.reclaiming(), Durability.SYNC).toCompletableFuture();
    CallerRunsThread.beforeWaiting();
    try {
      done.join();
    } catch (CompletionException e) {
      throw new IOException(
          "metadata file \"" + note + "\" cannot be written: " + e.getMessage(), e);
    }
  }
}
