package io.troupe.gateway.journal;

import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Optional;

/** The storage of a {@link WriteJournal}: a sequence of slabs. Used by one thread at a time. */
public interface JournalFile {
  /** The slabs that an earlier process has left in the file. */
  List<MemorySegment> existingSlabs();

  /** Appends a slab of {@link WriteJournal#SLAB_BYTES} zeros; empty if there is no space. */
  Optional<MemorySegment> addSlab();

  /** Removes the last slab. */
  void removeSlab();

  /**
   * Releases the file. The slabs stay accessible.
   *
   * @param isEmpty true to delete the file, false to leave it for the next mount
   */
  void close(boolean isEmpty);
}
