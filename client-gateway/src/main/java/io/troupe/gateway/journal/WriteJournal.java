package io.troupe.gateway.journal;

import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;

/**
 * Allocates {@linkplain WriteJournalEntry entries} in a {@link JournalFile}. An entry is a run of
 * pages in one slab. Entries are freed in any order, so an unreachable OSD holds only its own data
 * and does not block the journal as it would block a ring. Thread-safe, because all volumes share
 * the in-memory journal, and a failed copy frees its entry outside the gateway actor.
 *
 * <pre>
 *   slab: | 256 records of 128 bytes | 256 pages of 4 KiB |
 * </pre>
 *
 * Record <i>n</i> describes the entry that begins at page <i>n</i>.
 */
public final class WriteJournal {
  public static final int PAGE_BYTES = 4096;

  private static final int PAGES = 256;

  /** The largest entry, which is also the largest object. */
  public static final int MAX_ENTRY_BYTES = PAGES * PAGE_BYTES;

  static final int TABLE_BYTES = PAGES * WriteJournalEntry.RECORD_BYTES;

  public static final int SLAB_BYTES = TABLE_BYTES + MAX_ENTRY_BYTES;

  /** Free slabs that {@link #trim} keeps for the next burst. */
  private static final int SPARE_SLABS = 8;

  /** A set bit is a page in use. */
  record Slab(MemorySegment memory, BitSet used) {
    MemorySegment record(int page) {
      return memory.asSlice(
          (long) page * WriteJournalEntry.RECORD_BYTES, WriteJournalEntry.RECORD_BYTES);
    }

    MemorySegment data(int page, int bytes) {
      return memory.asSlice(TABLE_BYTES + (long) page * PAGE_BYTES, bytes);
    }

    /** The first page of a free run of that length, or -1. */
    private int findFree(int pages) {
      int from = used.nextClearBit(0);
      while (from + pages <= PAGES) {
        int next = used.nextSetBit(from);
        if (next < 0 || next - from >= pages) {
          return from;
        }
        from = used.nextClearBit(next);
      }
      return -1;
    }
  }

  private final JournalFile file;
  private final List<Slab> slabs = new ArrayList<>();
  private final int maxSlabs;
  private int entries;
  private boolean closesWhenEmpty;

  /** The file could not grow; the next {@link #trim} allows another attempt. */
  private boolean isOutOfSpace;

  private boolean wasUsedSinceTrim;
  private volatile boolean isClosed;

  /** Creates a journal of at most {@code limitBytes} of data in a new file. */
  public WriteJournal(JournalFile file, long limitBytes) {
    this.file = file;
    this.maxSlabs = (int) Math.max(1, limitBytes / MAX_ENTRY_BYTES);
  }

  /** The journal of a dead process. Its file is deleted when all entries are freed. */
  public record Recovered(WriteJournal journal, List<WriteJournalEntry> entries) {}

  public static Recovered recover(JournalFile file) {
    WriteJournal journal = new WriteJournal(file, 0);
    return new Recovered(journal, journal.readEntries());
  }

  private synchronized List<WriteJournalEntry> readEntries() {
    List<WriteJournalEntry> found = new ArrayList<>();
    for (MemorySegment memory : file.existingSlabs()) {
      Slab slab = new Slab(memory, new BitSet(PAGES));
      for (int page = 0; page < PAGES; page++) {
        WriteJournalEntry.read(this, slab, page).ifPresent(found::add);
      }
    }
    entries = found.size();
    closesWhenEmpty = true;
    if (entries == 0) {
      close();
    }
    return found;
  }

  static int pagesFor(int bytes) {
    return Math.max(1, Math.ceilDiv(bytes, PAGE_BYTES));
  }

  /** Allocates an entry with that capacity and no data; returns empty if the journal is full. */
  public synchronized Optional<WriteJournalEntry> allocate(int capacityBytes) {
    if (isClosed) {
      return Optional.empty();
    }
    wasUsedSinceTrim = true;
    int pages = pagesFor(capacityBytes);
    for (Slab slab : slabs) {
      int page = slab.findFree(pages);
      if (page >= 0) {
        return Optional.of(take(slab, page, pages));
      }
    }
    if (slabs.size() == maxSlabs || isOutOfSpace) {
      return Optional.empty();
    }
    Optional<Slab> added = file.addSlab().map(memory -> new Slab(memory, new BitSet(PAGES)));
    added.ifPresent(slabs::add);
    isOutOfSpace = added.isEmpty();
    return added.map(slab -> take(slab, 0, pages));
  }

  private WriteJournalEntry take(Slab slab, int page, int pages) {
    slab.used().set(page, page + pages);
    entries++;
    return new WriteJournalEntry(this, slab, page, pages);
  }

  synchronized void entrySplit() {
    entries++;
  }

  synchronized void freePages(Slab slab, int page, int pages) {
    slab.used().clear(page, page + pages);
  }

  synchronized void freeEntry(Slab slab, int page, int pages) {
    freePages(slab, page, pages);
    if (--entries == 0 && closesWhenEmpty) {
      close();
    }
  }

  /** Returns unused slabs to the system if nothing was written since the previous call. */
  public synchronized void trim() {
    while (!wasUsedSinceTrim
        && !isClosed
        && slabs.size() > SPARE_SLABS
        && slabs.getLast().used().isEmpty()) {
      slabs.removeLast();
      file.removeSlab();
    }
    wasUsedSinceTrim = false;
    isOutOfSpace = false;
  }

  boolean isClosed() {
    return isClosed;
  }

  /** Leaves the remaining entries to the next mount; this process no longer changes their state. */
  public synchronized void close() {
    if (!isClosed) {
      isClosed = true;
      file.close(entries == 0);
    }
  }
}
