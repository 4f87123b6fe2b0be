package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.lsm.Cursor;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Lists the files that have synced data in an object store, also if only snapshots have it. */
@FunctionalInterface
public interface IndexedFiles {
  /** A page ends with the file in which it reaches this many index records. */
  int PAGE_RECORDS = 4096;

  /**
   * A file in one store.
   *
   * @param bytes what a migration would copy, including the blocks that snapshots preserve
   */
  record IndexedFile(FileId id, long bytes) {}

  /**
   * Returns the next files in the order of the index; none at its end.
   *
   * @throws io.troupe.lsm.StoreException if the index cannot be read
   */
  List<IndexedFile> after(Optional<FileId> last);

  static IndexedFiles in(ObjectStore store) {
    return last -> {
      Map<FileId, Long> blocks = new LinkedHashMap<>();
      byte[] from =
          last.map(ObjectIndexKeys::file).map(ObjectIndexKeys::lastOf).orElse(new byte[0]);
      try (Cursor objects = store.index().objectsFrom(from)) {
        for (long records = 0; objects.next(); records++) {
          FileId file = ObjectIndexKeys.fileIn(objects.key());
          if (records >= PAGE_RECORDS && !blocks.containsKey(file)) {
            break;
          }
          blocks.merge(file, (long) BlockMap.decode(objects.value()).allocatedBlocks(), Long::sum);
        }
      }
      return blocks.entrySet().stream()
          .map(e -> new IndexedFile(e.getKey(), e.getValue() * BlockMap.BLOCK_BYTES))
          .toList();
    };
  }
}
