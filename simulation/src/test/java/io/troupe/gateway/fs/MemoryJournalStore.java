package io.troupe.gateway.fs;

import io.troupe.gateway.journal.JournalFile;
import io.troupe.gateway.journal.JournalStore;
import io.troupe.gateway.journal.WriteJournal;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** The write journals of one simulated machine, which outlive its processes. */
public final class MemoryJournalStore implements JournalStore {
  private final List<JournalFile> files = new ArrayList<>();

  private final class File implements JournalFile {
    private final List<MemorySegment> slabs = new ArrayList<>();

    @Override
    public List<MemorySegment> existingSlabs() {
      return slabs;
    }

    @Override
    public Optional<MemorySegment> addSlab() {
      slabs.add(MemorySegment.ofArray(new long[WriteJournal.SLAB_BYTES / Long.BYTES]));
      return Optional.of(slabs.getLast());
    }

    @Override
    public void removeSlab() {
      slabs.removeLast();
    }

    @Override
    public void close(boolean isEmpty) {
      if (isEmpty) {
        files.remove(this);
      }
    }
  }

  @Override
  public Optional<JournalFile> create(long holder) {
    files.add(new File());
    return Optional.of(files.getLast());
  }

  /** The newest file is that of the live process. */
  @Override
  public List<JournalFile> abandoned(OptionalLong deadHolder) {
    return List.copyOf(files.subList(0, Math.max(0, files.size() - 1)));
  }
}
