package io.troupe.lsm.group;

import io.troupe.lsm.Durability;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.ReplicatedLogAction;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Writes and syncs the log's promises and entries in order, and reports their tickets. Items that
 * arrive during a sync join the next batch. Writes may use the store's reserve: they are small, and
 * entries that free space may follow.
 */
final class LogWriteQueue {

  private static final long BATCH_BYTES = 1 << 20;

  /** A queued write. */
  private sealed interface Item {}

  /** Entries, which replace those from an index on. */
  private record Entries(
      long ticket, long truncateFrom, List<ReplicatedLogEntry> entries, long bytes)
      implements Item {}

  private record Promise(long ticket, long epoch) implements Item {}

  /** A discarded write whose ticket must still be reported. */
  private record Discarded(long ticket) implements Item {}

  /** The final step of a snapshot installation, written in a separate batch. */
  private record Install(LogPositionWithMembership at, boolean keepSuffix, Runnable then)
      implements Item {}

  private final ReplicatedLogStore log;
  private final SnapshotStagingArea staging;
  private final SerialBatchCommitter committer;
  private final LongConsumer persisted;
  private final Deque<Item> queue = new ArrayDeque<>();
  private List<Item> inFlight = List.of();
  private long written; // last log index submitted to the store
  private long bytes;

  /**
   * Creates an empty queue.
   *
   * @param written the last log index on disk
   * @param persisted receives the tickets of completed writes
   */
  LogWriteQueue(
      ReplicatedLogStore log,
      SnapshotStagingArea staging,
      SerialBatchCommitter committer,
      long written,
      LongConsumer persisted) {
    this.log = log;
    this.staging = staging;
    this.committer = committer;
    this.written = written;
    this.persisted = persisted;
  }

  /** Bytes of entries that are not on disk yet. */
  long bytes() {
    return bytes;
  }

  void promise(ReplicatedLogAction.PersistPromise effect) {
    queue.add(new Promise(effect.ticket(), effect.epoch()));
    writeNextBatch();
  }

  void entries(ReplicatedLogAction.PersistEntries effect) {
    long size = LogEntryFormat.bytes(effect.entries());
    bytes += size;
    queue.add(new Entries(effect.ticket(), effect.truncateFrom(), effect.entries(), size));
    writeNextBatch();
  }

  /**
   * Queues the final step of a snapshot installation.
   *
   * @param keepSuffix whether the entries after the snapshot remain valid
   */
  void install(LogPositionWithMembership at, boolean keepSuffix, Runnable then) {
    queue.add(new Install(at, keepSuffix, then));
    writeNextBatch();
  }

  /** Discards the queued entries after a snapshot has replaced the log. */
  void discardEntries() {
    List<Item> retained = new ArrayList<>(queue.size());
    for (Item item : queue) {
      if (item instanceof Entries entries) {
        bytes -= entries.bytes();
        retained.add(new Discarded(entries.ticket()));
      } else {
        retained.add(item);
      }
    }
    queue.clear();
    queue.addAll(retained);
  }

  /** The lowest index with a pending write. The store matches the log before it. */
  long pendingFrom() {
    long from = Long.MAX_VALUE;
    for (Item item : inFlight) {
      from = Math.min(from, from(item));
    }
    for (Item item : queue) {
      from = Math.min(from, from(item));
    }
    return from;
  }

  private static long from(Item item) {
    return item instanceof Entries entries ? entries.truncateFrom() : Long.MAX_VALUE;
  }

  private void writeNextBatch() {
    if (!inFlight.isEmpty() || queue.isEmpty()) {
      return;
    }
    var batch = new WriteBatch().reclaiming();
    List<Item> taken = new ArrayList<>();
    while (!queue.isEmpty()
        && batch.bytes() < BATCH_BYTES
        && (taken.isEmpty() || !(queue.peek() instanceof Install))) {
      Item item = queue.remove();
      taken.add(item);
      write(batch, item);
      if (item instanceof Install) {
        break;
      }
    }
    inFlight = taken;
    if (batch.size() == 0) {
      done();
      return;
    }
    committer.commit(batch, Durability.SYNC, this::done);
  }

  private void write(WriteBatch batch, Item item) {
    switch (item) {
      case Promise(long ticket, long epoch) -> log.promise(batch, epoch);
      case Entries(long ticket, long truncateFrom, List<ReplicatedLogEntry> entries, long size) -> {
        if (truncateFrom <= written) {
          log.truncate(
              batch, truncateFrom); // only if needed, since range tombstones slow down reads
        }
        entries.forEach(entry -> log.put(batch, entry));
        written = entries.getLast().index();
      }
      case Install(LogPositionWithMembership at, boolean keepSuffix, Runnable then) -> {
        log.installed(batch, at, keepSuffix);
        staging.clear(batch);
        written = keepSuffix ? written : at.index();
      }
      case Discarded discarded -> {}
    }
  }

  private void done() {
    List<Item> done = inFlight;
    inFlight = List.of();
    long ticket = 0;
    for (Item item : done) {
      switch (item) {
        case Promise promise -> ticket = promise.ticket();
        case Discarded discarded -> ticket = discarded.ticket();
        case Entries entries -> {
          ticket = entries.ticket();
          bytes -= entries.bytes();
        }
        case Install install -> install.then().run();
      }
    }
    if (ticket > 0) {
      persisted.accept(ticket);
    }
    writeNextBatch();
  }
}
