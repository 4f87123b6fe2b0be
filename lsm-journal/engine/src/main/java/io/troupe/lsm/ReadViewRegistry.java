package io.troupe.lsm;

import io.troupe.lsm.memtable.Memtable;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.SstableMetadata;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Tracks the current view and older views still in use. Frees the memtables, and queues for
 * deletion the tables, that no view references. Thread-safe.
 */
final class ReadViewRegistry {

  private final Map<Long, Integer> tableReferences = new HashMap<>();
  private final ArrayDeque<Long> obsolete = new ArrayDeque<>();
  private volatile StoreReadView current;
  private int live; // views that are current or used
  private boolean closed;
  private Runnable whenUnused = () -> {};
  private final Runnable whenObsolete;

  /**
   * Installs the initial view.
   *
   * @param whenObsolete called when the last reference to a table is dropped; must not block
   */
  ReadViewRegistry(
      Memtable active, List<Memtable> frozen, LsmTreeVersion version, Runnable whenObsolete) {
    this.whenObsolete = whenObsolete;
    this.current = new StoreReadView(active, frozen, version);
    this.live = 1;
    adjustReferences(current, 1);
  }

  /**
   * The current view, retained.
   *
   * @throws StoreException CLOSED after {@link #close}
   */
  StoreReadView acquire() {
    while (true) {
      StoreReadView view = current;
      if (view.enter()) {
        return view;
      }
      release(view);
      checkOpen(); // unless closed, a newer view exists
    }
  }

  void release(StoreReadView view) {
    if (view.leave()) {
      dispose(view);
    }
  }

  /** Returns the current view without acquiring it. The caller must not read its files. */
  StoreReadView current() {
    return current;
  }

  /** Freezes the active memtable and replaces it. */
  synchronized void rotate(Memtable fresh) {
    List<Memtable> frozen = new ArrayList<>();
    frozen.add(current.active());
    frozen.addAll(current.frozen());
    install(new StoreReadView(fresh, List.copyOf(frozen), current.version()));
  }

  /** Installs the result of a flush and drops the oldest frozen memtable. */
  synchronized void flushed(LsmTreeVersion version) {
    List<Memtable> frozen = current.frozen();
    install(
        new StoreReadView(
            current.active(), List.copyOf(frozen.subList(0, frozen.size() - 1)), version));
  }

  synchronized void compacted(LsmTreeVersion version) {
    install(new StoreReadView(current.active(), current.frozen(), version));
  }

  /** Removes and returns the number of an unreferenced table, if any. */
  synchronized Optional<Long> pollObsolete() {
    return Optional.ofNullable(obsolete.poll());
  }

  private void install(StoreReadView next) {
    live++;
    adjustReferences(next, 1);
    StoreReadView previous = current;
    current = next;
    if (previous.retire()) {
      dispose(previous);
    }
  }

  /**
   * Rejects further acquisitions. Deletes no tables.
   *
   * @param unused run once after the last view is released, or immediately if none is in use
   */
  void close(Runnable unused) {
    StoreReadView last = current;
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
      whenUnused = unused;
    }
    if (last.retire()) {
      dispose(last);
    }
  }

  private synchronized void checkOpen() {
    if (closed) {
      throw new StoreException(StoreException.Kind.CLOSED, "the store is closed");
    }
  }

  private void dispose(StoreReadView view) {
    Runnable then = () -> {};
    synchronized (this) {
      live--;
      if (!closed) {
        adjustReferences(view, -1);
        if (!obsolete.isEmpty()) {
          then = whenObsolete;
        }
      } else if (live == 0) {
        then = whenUnused;
      }
    }
    then.run();
  }

  private void adjustReferences(StoreReadView view, int change) {
    adjustReferences(view.active(), change);
    view.frozen().forEach(memtable -> adjustReferences(memtable, change));
    for (SstableMetadata table : view.version().all()) {
      int now = tableReferences.merge(table.number(), change, Integer::sum);
      if (now == 0) {
        tableReferences.remove(table.number());
        obsolete.add(table.number());
      }
    }
  }

  private static void adjustReferences(Memtable memtable, int change) {
    if (change > 0) {
      memtable.retain();
    } else {
      memtable.release();
    }
  }
}
