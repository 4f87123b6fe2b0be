package io.troupe.gateway.journal;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.VarHandle;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.UUID;

/**
 * One write to one object in a {@link WriteJournal}: its data and its record. An entry has one
 * owner at a time, which frees it once.
 *
 * <pre>
 *   0       4        8       16       24                 28               32     36
 *   | state | length | inode | object | offset in object | truncate epoch | view | flags |
 *   40    56         64            72           80                88            96     104
 *   | OSD | sequence | size before | size after | time (unix, ns) | incarnation | rank | first rank |
 *   112    120
 *   | term | holder |
 * </pre>
 *
 * A rank is the OSD's sequence number of a write, and the term is the number of a delegation lease.
 * The process may die between any two stores. So the state is stored after the fields that it makes
 * valid, and the length after the data.
 */
public final class WriteJournalEntry {
  static final int RECORD_BYTES = 128;

  private static final long STATE = 0;
  private static final long LENGTH = 4;
  private static final long INODE = 8;
  private static final long OBJECT = 16;
  private static final long OFFSET = 24;
  private static final long EPOCH = 28;
  private static final long VIEW = 32;
  private static final long FLAGS = 36;
  private static final long OSD = 40;
  private static final long SEQUENCE = 56;
  private static final long SIZE_BEFORE = 64;
  private static final long SIZE_AFTER = 72;
  private static final long TIME = 80;
  private static final long INCARNATION = 88;
  private static final long RANK = 96;
  private static final long FIRST_RANK = 104;
  private static final long LEASE = 112;
  private static final long HOLDER = 120;

  /** The entry stands for zeros and has no data. */
  private static final int PUNCH = 1;

  private static final int APPENDED = 2;
  private static final VarHandle INT = JAVA_INT.varHandle();
  private static final VarHandle LONG = JAVA_LONG.varHandle();

  /** Determines how the next process recovers an entry. */
  public enum State {
    /** Nothing: the write has not returned to the application, or is synced. */
    UNUSED(0),
    /** Send it before the MRC learns of the file, which no other client can have seen. */
    UNPUBLISHED(1),
    /** Send it, unless another client has changed the file since. */
    BUFFERED(2),
    /** Replay it by its write sequence number (rank) if the OSD has restarted without it. */
    ACKNOWLEDGED(3),
    /** Fail the next fsync of the file: a write was lost, and no call has reported that. */
    LOST(4);

    private final int code;

    State(int code) {
      this.code = code;
    }

    private static State of(int code) {
      for (State state : values()) {
        if (state.code == code) {
          return state;
        }
      }
      return LOST; // a damaged record must not pass for a synced write
    }
  }

  private final WriteJournal journal;
  private final WriteJournal.Slab slab;
  private final MemorySegment record;
  private final int page;
  private int pages;
  private int lengthBytes;

  WriteJournalEntry(WriteJournal journal, WriteJournal.Slab slab, int page, int pages) {
    this.journal = journal;
    this.slab = slab;
    this.record = slab.record(page);
    this.page = page;
    this.pages = pages;
  }

  static Optional<WriteJournalEntry> read(WriteJournal journal, WriteJournal.Slab slab, int page) {
    WriteJournalEntry entry = new WriteJournalEntry(journal, slab, page, 1);
    if (entry.state() == State.UNUSED) {
      return Optional.empty();
    }
    int length = entry.isPunch() ? 0 : entry.record.get(JAVA_INT, LENGTH);
    if (length < 0 || length > WriteJournal.MAX_ENTRY_BYTES - page * WriteJournal.PAGE_BYTES) {
      entry.setState(State.LOST);
    } else {
      entry.lengthBytes = length;
      entry.pages = WriteJournal.pagesFor(length);
    }
    return Optional.of(entry);
  }

  // ---- data

  public MemorySegment data() {
    return slab.data(page, lengthBytes);
  }

  public int lengthBytes() {
    return lengthBytes;
  }

  public int capacityBytes() {
    return pages * WriteJournal.PAGE_BYTES;
  }

  /** Appends bytes to the data; they must fit the capacity. */
  public void append(MemorySegment bytes) {
    slab.data(page, capacityBytes()).asSlice(lengthBytes, bytes.byteSize()).copyFrom(bytes);
    setLength(lengthBytes + (int) bytes.byteSize());
  }

  /** Keeps only the first bytes of the data. */
  public void truncate(int bytes) {
    setLength(Math.min(bytes, lengthBytes));
  }

  private void setLength(int bytes) {
    lengthBytes = bytes;
    INT.setRelease(record, LENGTH, bytes);
  }

  /** Frees the pages that the data does not use. */
  public void shrink() {
    int needed = WriteJournal.pagesFor(lengthBytes);
    if (needed < pages) {
      journal.freePages(slab, page + needed, pages - needed);
      pages = needed;
    }
  }

  /** Moves the second half of the data, which must exceed one page, to a new entry. */
  public WriteJournalEntry split() {
    int retainedPages = WriteJournal.pagesFor(lengthBytes) / 2;
    int retainedBytes = retainedPages * WriteJournal.PAGE_BYTES;
    WriteJournalEntry rest =
        new WriteJournalEntry(journal, slab, page + retainedPages, pages - retainedPages);
    journal.entrySplit();
    rest.record.asSlice(INODE).copyFrom(record.asSlice(INODE));
    rest.record.set(JAVA_INT, OFFSET, record.get(JAVA_INT, OFFSET) + retainedBytes);
    rest.setLength(lengthBytes - retainedBytes);
    rest.setState(state());
    setLength(retainedBytes); // until here both entries have the second half, which does no harm
    pages = retainedPages;
    return rest;
  }

  public void free() {
    setState(State.UNUSED);
    journal.freeEntry(slab, page, pages);
  }

  // ---- record

  public State state() {
    return State.of(record.get(JAVA_INT, STATE));
  }

  public void setState(State state) {
    if (!journal.isClosed()) {
      INT.setRelease(record, STATE, state.code);
    }
  }

  /** Records where the data goes. */
  public void setRequest(OsdId osd, ObjectRequest request) {
    record.set(JAVA_INT, LENGTH, request.lengthBytes());
    record.set(JAVA_LONG, INODE, request.file().inode());
    record.set(JAVA_LONG, OBJECT, request.object());
    record.set(JAVA_INT, OFFSET, request.offsetInObject());
    record.set(JAVA_INT, EPOCH, request.truncateEpoch());
    record.set(JAVA_INT, VIEW, request.viewVersion());
    record.set(
        JAVA_INT,
        FLAGS,
        (request.kind() == ObjectRequest.Kind.PUNCH ? PUNCH : 0)
            | (request instanceof ObjectRequest.AppendingWrite ? APPENDED : 0));
    record.set(JAVA_LONG, OSD, osd.uuid().getMostSignificantBits());
    record.set(JAVA_LONG, OSD + Long.BYTES, osd.uuid().getLeastSignificantBits());
  }

  public ObjectRequest request(VolumeId volume) {
    return ObjectRequest.of(
        isPunch() ? ObjectRequest.Kind.PUNCH : ObjectRequest.Kind.WRITE,
        ObjectTarget.live(
            new FileId(volume, inode()), record.get(JAVA_INT, EPOCH), record.get(JAVA_INT, VIEW)),
        new ObjectExtent(
            record.get(JAVA_LONG, OBJECT),
            record.get(JAVA_INT, OFFSET),
            record.get(JAVA_INT, LENGTH)));
  }

  private boolean isPunch() {
    return (record.get(JAVA_INT, FLAGS) & PUNCH) != 0;
  }

  public long inode() {
    return record.get(JAVA_LONG, INODE);
  }

  public OsdId osd() {
    return new OsdId(new UUID(record.get(JAVA_LONG, OSD), record.get(JAVA_LONG, OSD + Long.BYTES)));
  }

  /** Records the position of a buffered write among those of its file, and the size before it. */
  public void setOrder(long sequence, long sizeBeforeBytes) {
    record.set(JAVA_LONG, SEQUENCE, sequence);
    record.set(JAVA_LONG, SIZE_BEFORE, sizeBeforeBytes);
  }

  public long sequence() {
    return record.get(JAVA_LONG, SEQUENCE);
  }

  public long sizeBeforeBytes() {
    return record.get(JAVA_LONG, SIZE_BEFORE);
  }

  /**
   * Records the delegation lease under which the MRC keeps other clients from the file until this
   * write is sent.
   *
   * @param number 0 for none
   */
  public void setLeaseNumber(long number) {
    LONG.setRelease(record, LEASE, number);
  }

  /** Records the mount that holds the lease. */
  public void setHolder(long id) {
    record.set(JAVA_LONG, HOLDER, id);
  }

  public long holder() {
    return record.get(JAVA_LONG, HOLDER);
  }

  public long leaseNumber() {
    return record.get(JAVA_LONG, LEASE);
  }

  /** Records the size and modification time of the file after its latest write. */
  public void setLatest(long sizeBytes, FileTime mtime) {
    LONG.setRelease(record, TIME, ChronoUnit.NANOS.between(Instant.EPOCH, mtime.toInstant()));
    LONG.setRelease(record, SIZE_AFTER, sizeBytes);
  }

  public long sizeAfterBytes() {
    return record.get(JAVA_LONG, SIZE_AFTER);
  }

  public FileTime mtime() {
    return FileTime.of(Instant.EPOCH.plusNanos(record.get(JAVA_LONG, TIME)));
  }

  /** Records that an OSD has applied the write, for the first time or again. */
  public void acknowledged(long incarnation, long rank, long firstRank) {
    record.set(JAVA_LONG, FIRST_RANK, firstRank);
    record.set(JAVA_LONG, RANK, rank);
    // A stale incarnation only causes a replay, which the OSD recognizes by the rank.
    LONG.setRelease(record, INCARNATION, incarnation);
    setState(State.ACKNOWLEDGED);
  }

  public long incarnation() {
    return record.get(JAVA_LONG, INCARNATION);
  }

  /** The write sequence numbers of an acknowledged write. */
  public ObjectRequest.Rewrite ranks() {
    return new ObjectRequest.Rewrite(
        record.get(JAVA_LONG, RANK),
        record.get(JAVA_LONG, FIRST_RANK),
        (record.get(JAVA_INT, FLAGS) & APPENDED) != 0);
  }
}
