package io.troupe.gateway.data;

import io.troupe.gateway.actor.GatewayMailbox;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.journal.JournalFile;
import io.troupe.gateway.journal.VolatileJournalFile;
import io.troupe.gateway.journal.WriteJournal;
import io.troupe.gateway.journal.WriteJournalEntry;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the journal space of a client's unsynced writes, over all its volumes. At the limit, a
 * write waits until a sync frees space; if none does for a long time, the write proceeds without a
 * copy. Thread-safe, because the actors of all volumes, their offloaded copies and the timer share
 * it.
 */
public final class WriteMemoryBudget {
  /**
   * Extra journal space for writes that are in flight while others are admitted, and for large
   * writes.
   */
  private static final long HEADROOM_BYTES = 16L << 20;

  private record BlockedWrite(
      UncommittedWrites writes,
      int bytes,
      AtomicBoolean claimed,
      GatewayMailbox mailbox,
      Runnable action) {}

  private final long limitBytes;
  private final Duration maxWait;
  private final Timer timer;
  private final WriteJournal inMemory;
  private volatile long usedBytes;
  private volatile boolean hasWaiters;

  /** A waiter has timed out, and no space was freed since. */
  private volatile boolean isStuck;

  private volatile boolean closed;

  // Guarded by this.
  private final Deque<BlockedWrite> waiting = new ArrayDeque<>();

  private boolean isAdmissionScheduled;

  /**
   * Creates a budget.
   *
   * @param limitBytes 0 to keep no copies
   * @param maxWait the time after which writes stop waiting if no space is freed
   */
  public WriteMemoryBudget(long limitBytes, Duration maxWait, Timer timer) {
    this.limitBytes = limitBytes;
    this.maxWait = maxWait;
    this.timer = timer;
    this.inMemory = new WriteJournal(new VolatileJournalFile(), journalBytes(limitBytes));
  }

  /** Whether a sync should free space now, ideally before a writer has to wait. */
  public boolean isHalfFull() {
    return usedBytes > limitBytes / 2 || hasWaiters;
  }

  /** False if the client is configured to keep no copies. */
  boolean keepsCopies() {
    return limitBytes > 0;
  }

  Duration maxWait() {
    return maxWait;
  }

  /**
   * Whether a write fits. One that exceeds the whole limit is admitted too. Files with little
   * unsynced data may use up to twice the limit, so that a file with an unreachable OSD does not
   * block them.
   */
  private boolean hasCapacity(UncommittedWrites writes, int bytes) {
    long share = limitBytes / 4;
    long requiredBytes = usedBytes + Math.min(bytes, share);
    return limitBytes == 0
        || closed
        || requiredBytes <= limitBytes
        || (requiredBytes <= 2 * limitBytes && writes.bytes() + bytes <= share);
  }

  /**
   * Runs the action as soon as that many bytes fit.
   *
   * @param writes the uncommitted writes of the file that is written
   * @param mailbox the calling actor, in which the action runs
   */
  void whenAvailable(UncommittedWrites writes, int bytes, GatewayMailbox mailbox, Runnable action) {
    if (hasCapacity(writes, bytes)) {
      action.run();
      return;
    }
    BlockedWrite blockedWrite =
        new BlockedWrite(writes, bytes, new AtomicBoolean(), mailbox, action);
    boolean waits;
    synchronized (this) {
      waits = !isStuck && !closed;
      if (waits) {
        hasWaiters = true;
        waiting.add(blockedWrite);
      }
    }
    if (!waits) {
      run(blockedWrite);
    } else {
      timer.after(maxWait, () -> expire(blockedWrite));
      admitWaiters(); // space may just have been freed
    }
  }

  private static void run(BlockedWrite w) {
    if (w.claimed().compareAndSet(false, true)) {
      w.mailbox().run(w.action());
    }
  }

  /** Lets a timed-out write proceed, and spares later writes the same wait. */
  private void expire(BlockedWrite w) {
    if (!w.claimed().get()) {
      isStuck = true;
      run(w);
    }
  }

  /** A journal in that file that is large enough for this limit; empty if the limit is 0. */
  Optional<WriteJournal> journalIn(Supplier<Optional<JournalFile>> file) {
    return limitBytes == 0
        ? Optional.empty()
        : file.get().map(f -> new WriteJournal(f, journalBytes(limitBytes)));
  }

  private static long journalBytes(long limitBytes) {
    return 2 * limitBytes + HEADROOM_BYTES;
  }

  /** An empty entry in that journal; empty if the journal is full. */
  Optional<Copy> allocate(WriteJournal journal, int capacityBytes) {
    return journal.allocate(capacityBytes).map(this::adopt);
  }

  /** Counts an entry against the limit until the copy is closed. */
  Copy adopt(WriteJournalEntry entry) {
    charge(entry.capacityBytes());
    return new Copy(entry);
  }

  /**
   * Allocates an entry for the copy of a synchronous write; empty if there is no space.
   *
   * @param preferred the journal of a mount; without it, or if it is full, the copy ends with the
   *     process
   */
  Optional<Copy> reserve(Optional<WriteJournal> preferred, int bytes) {
    return limitBytes == 0
        ? Optional.empty()
        : preferred.flatMap(j -> allocate(j, bytes)).or(() -> allocateVolatile(bytes));
  }

  private Optional<Copy> allocateVolatile(int capacityBytes) {
    Optional<Copy> copy = allocate(inMemory, capacityBytes);
    copy.ifPresent(c -> c.isVolatile = true);
    return copy;
  }

  private synchronized void charge(int bytes) {
    usedBytes += bytes;
  }

  /** A journal entry that counts against the limit. Its last owner closes it, once. */
  final class Copy implements AutoCloseable {
    private final WriteJournalEntry entry;
    private boolean isVolatile;

    private Copy(WriteJournalEntry entry) {
      this.entry = entry;
    }

    WriteJournalEntry entry() {
      return entry;
    }

    /** Copies data into the entry, or closes the entry if the data is inaccessible. */
    CompletionStage<Optional<Copy>> fill(MemorySegment bytes, GatewayMailbox mailbox) {
      return bytes.byteSize() > GatewayMailbox.MAX_COPY_BYTES
          ? mailbox.offload(() -> fillNow(bytes))
          : fillNow(bytes);
    }

    private CompletionStage<Optional<Copy>> fillNow(MemorySegment bytes) {
      try {
        entry.append(bytes);
        return CompletableFuture.completedFuture(Optional.of(this));
      } catch (WrongThreadException | IllegalStateException e) { // confined, or closed
        close();
        return CompletableFuture.completedFuture(Optional.empty());
      }
    }

    /** Whether the copy ends with this process. */
    boolean isVolatile() {
      return isVolatile;
    }

    /** See {@link WriteJournalEntry#shrink}. */
    void shrink() {
      int before = entry.capacityBytes();
      entry.shrink();
      if (entry.capacityBytes() < before) {
        release(before - entry.capacityBytes());
      }
    }

    /** See {@link WriteJournalEntry#split}. */
    Copy split() {
      return new Copy(entry.split());
    }

    @Override
    public void close() {
      entry.free();
      release(entry.capacityBytes());
    }
  }

  /** Admits the waiters through the timer, so that they do not delay the caller. */
  private void release(int bytes) {
    boolean isWanted;
    synchronized (this) {
      usedBytes -= bytes;
      isStuck = false;
      isWanted = hasWaiters && !isAdmissionScheduled;
      isAdmissionScheduled |= isWanted;
    }
    if (isWanted) {
      timer.after(Duration.ZERO, this::admitWaiters);
    }
  }

  private void admitWaiters() {
    synchronized (this) {
      isAdmissionScheduled = false;
    }
    BlockedWrite next = next();
    if (next != null) {
      // Whether a further write fits is known only after this one has taken its space.
      next.mailbox()
          .execute(
              () -> {
                try {
                  run(next);
                } finally {
                  admitWaiters();
                }
              });
    }
  }

  /** The first write that fits; an earlier one may be waiting for an offline OSD. */
  private synchronized @Nullable BlockedWrite next() {
    for (Iterator<BlockedWrite> all = waiting.iterator(); all.hasNext(); ) {
      BlockedWrite w = all.next();
      if (w.claimed().get()) {
        all.remove();
      } else if (hasCapacity(w.writes(), w.bytes())) {
        all.remove();
        return w;
      }
    }
    hasWaiters = !waiting.isEmpty();
    return null;
  }

  /** Releases all waiters, because the timer may stop soon. */
  public void close() {
    List<BlockedWrite> remaining;
    synchronized (this) {
      closed = true;
      hasWaiters = false;
      remaining = List.copyOf(waiting);
      waiting.clear();
    }
    remaining.forEach(WriteMemoryBudget::run);
  }

  /** See {@link WriteJournal#trim}; to be called periodically. */
  public void trim() {
    inMemory.trim();
  }
}
