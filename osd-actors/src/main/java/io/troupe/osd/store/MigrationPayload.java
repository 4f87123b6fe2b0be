package io.troupe.osd.store;

import java.lang.foreign.MemorySegment;
import java.util.List;

/**
 * The data of one transfer of a migration. Another thread may read it, but not during a write or a
 * truncate.
 */
public interface MigrationPayload {
  /** The memory that {@link #read} needs. */
  int sizeBytes();

  /** Reads and verifies the data. The ranges are slices of the given memory. */
  List<MigrationBlockReader.Range> read(MemorySegment memory) throws ObjectStoreException;
}
