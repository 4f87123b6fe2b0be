package io.troupe.lsm;

import io.troupe.lsm.wal.WriteBatchCodec;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/** Maps each key of a batch to the offset of its last operation. Built only on demand. */
final class BatchKeyIndex {

  /** No operation has the key. */
  static final int NONE = -1;

  private record Key(int index, ByteBuffer bytes) {}

  private final Map<Key, Integer> last = new HashMap<>();

  /** Indexes the operations that the batch already contains. */
  BatchKeyIndex(WriteBatchCodec operations) {
    while (operations.next()) {
      if (operations.kind() != WriteBatchCodec.DELETE_RANGE) {
        byte[] key = new byte[operations.keyLength()];
        System.arraycopy(operations.array(), operations.keyAt(), key, 0, key.length);
        last.put(new Key(operations.index(), ByteBuffer.wrap(key)), operations.start());
      }
    }
  }

  /** Returns the offset of the key's last operation, or {@link #NONE}. */
  int find(Index index, byte[] key) {
    return last.getOrDefault(new Key(index.id(), ByteBuffer.wrap(key)), NONE);
  }

  void put(Index index, byte[] key, int start) {
    last.put(new Key(index.id(), ByteBuffer.wrap(key.clone())), start);
  }
}
