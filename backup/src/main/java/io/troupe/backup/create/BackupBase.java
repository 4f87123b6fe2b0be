package io.troupe.backup.create;

import io.troupe.backup.catalog.Catalog;
import io.troupe.backup.catalog.CatalogKey;
import io.troupe.backup.repository.BlobRef;
import java.util.NavigableSet;
import java.util.Optional;

/**
 * What a run takes over from the previous backup.
 *
 * @param since the snapshot that {@code catalog} describes, or 0 to use {@code catalog} only for
 *     its chunks' hashes
 * @param lostChunks the inherited chunks that must be read again, even if they have not changed
 */
record BackupBase(
    int since, Catalog catalog, NavigableSet<CatalogKey> lostChunks, CatalogChecker checker) {
  /** Returns the previous backup's blob of a chunk, if the destination still has it. */
  Optional<BlobRef> storedChunk(long inode, long chunk) {
    return catalog.chunk(inode, chunk).filter(checker::isStored);
  }
}
