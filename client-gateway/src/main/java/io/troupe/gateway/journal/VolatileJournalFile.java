package io.troupe.gateway.journal;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Optional;

/** Native memory that ends with the process. The garbage collector frees removed slabs. */
public final class VolatileJournalFile implements JournalFile {
  @Override
  public List<MemorySegment> existingSlabs() {
    return List.of();
  }

  @Override
  public Optional<MemorySegment> addSlab() {
    try {
      return Optional.of(Arena.ofAuto().allocate(WriteJournal.SLAB_BYTES, WriteJournal.PAGE_BYTES));
    } catch (OutOfMemoryError e) { // the JVM limits its direct memory
      return Optional.empty();
    }
  }

  @Override
  public void removeSlab() {}

  @Override
  public void close(boolean isEmpty) {}
}
