package io.troupe.bench.scale;

import io.troupe.actors.directory.ReplicaSet;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreOptions;
import io.troupe.lsm.WriteBatch;
import io.troupe.osd.store.ReferencedBlockIndex;
import io.troupe.osd.store.SegmentIndex;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * Objects of zeros in sparse segments, which are added to the last file of a set. They are stored
 * as an older release would have stored them, so the set has to build its segment index.
 *
 * @param firstSegment above all segment numbers that the set has reserved
 */
record GeneratedSetData(int set, int firstSegment, int segments) {
  static final long SEGMENT_BYTES = 256L << 20;
  private static final int BLOCK_BYTES = 4096;
  private static final int BLOCKS_PER_OBJECT = 256;
  private static final int OBJECTS_PER_SEGMENT = 256;
  private static final int MAP_HEADER_BYTES = 15;

  /** The stores of all members are open at once. */
  private static final long MEMTABLE_BYTES = 32L << 20;

  /** Adds the objects to the data directory of a stopped member. */
  void addTo(Path data) throws IOException {
    Path directory = data.resolve("objects/sets/" + set);
    for (int id = firstSegment; id < firstSegment + segments; id++) {
      try (var file =
          new RandomAccessFile(directory.resolve("segment-%08d".formatted(id)).toFile(), "rw")) {
        file.setLength(SEGMENT_BYTES);
      }
    }
    // The watermark says that the member has received them.
    ByteBuffer mark = ByteBuffer.wrap(Files.readAllBytes(directory.resolve("mark")));
    mark.putLong(Long.BYTES, (long) (firstSegment + segments) << Integer.SIZE);
    Files.write(directory.resolve("mark"), mark.array());
    try (Store store =
        Store.open(
            data.resolve("lsm"), StoreOptions.defaults().withMemtableBytes(MEMTABLE_BYTES))) {
      addRecords(store);
      Index reverse = store.index(ReplicaSet.indices(set) + SegmentIndex.NAME);
      store.commitAndWait(new WriteBatch().deleteRange(reverse, KeyRange.all()), Durability.SYNC);
    }
  }

  private void addRecords(Store store) {
    Index objects = store.index(ReplicaSet.indices(set) + ReferencedBlockIndex.OBJECTS);
    ByteBuffer key;
    try (Cursor last = store.cursorReverse(objects, KeyRange.all())) {
      if (!last.next()) {
        throw new IllegalStateException("replica set " + set + " has no file");
      }
      key = ByteBuffer.wrap(last.key().clone());
    }
    int objectAt = key.capacity() - Long.BYTES;
    CRC32C zeros = new CRC32C();
    zeros.update(new byte[BLOCK_BYTES]);
    // A block map of format 1, with one run.
    ByteBuffer map = ByteBuffer.allocate(MAP_HEADER_BYTES + BLOCKS_PER_OBJECT * Integer.BYTES);
    map.put((byte) 1).putShort((short) 1).putShort((short) 0).putShort((short) BLOCKS_PER_OBJECT);
    map.mark().position(MAP_HEADER_BYTES);
    while (map.hasRemaining()) {
      map.putInt((int) zeros.getValue());
    }
    for (int id = firstSegment; id < firstSegment + segments; id++) {
      WriteBatch batch = new WriteBatch();
      for (int i = 0; i < OBJECTS_PER_SEGMENT; i++) {
        key.putLong(objectAt, key.getLong(objectAt) + 1);
        map.reset().putInt(id).putInt(i * BLOCKS_PER_OBJECT);
        batch.put(objects, key.array(), map.array());
      }
      store.commitAndWait(batch, Durability.OS);
    }
  }
}
