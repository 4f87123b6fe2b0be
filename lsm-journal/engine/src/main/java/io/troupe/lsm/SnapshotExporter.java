package io.troupe.lsm;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.lsm.entry.InternalKeyOrder;
import io.troupe.lsm.entry.LsmEntryType;
import io.troupe.lsm.table.SstableWriter;
import io.troupe.lsm.tool.Losses;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.VersionEdit;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Exports a snapshot to the sorted tables of a new store. Opens a new cursor for each chunk, so
 * that no table stays pinned for long. Pauses after each chunk for as long as the chunk took, which
 * leaves at least half of the disk time to other work.
 */
final class SnapshotExporter implements Materialisation {

  private static final long CHUNK_BYTES = 4 << 20;
  private static final long MAX_PAUSE_NANOS = 500_000_000L;
  private static final int BOTTOM = LsmTreeVersion.LEVELS - 1;

  /** Opens cursors at the pinned sequence number. */
  interface Source {
    Cursor cursor(Index index, KeyRange range);
  }

  private final Source source;
  private final long sequence;
  private final Map<Index, List<KeyRange>> ranges = new LinkedHashMap<>();
  private final Disk target;
  private final StoreOptions options;
  private final Losses losses;
  private final Runnable unpin;
  private final CompletableFuture<Long> done = new CompletableFuture<>();
  private final List<VersionEdit.Added> added = new ArrayList<>();
  private final AtomicLong entries = new AtomicLong();
  private final AtomicLong bytes = new AtomicLong();
  private volatile boolean cancelled;
  private long nextFile = 1;
  private @Nullable SstableWriter writer;

  /**
   * Creates an exporter.
   *
   * @param unpin called once when the export ends
   */
  SnapshotExporter(
      Source source,
      long sequence,
      List<Selection.Part> parts,
      Disk target,
      StoreOptions options,
      Losses losses,
      Runnable unpin) {
    this.source = source;
    this.sequence = sequence;
    this.target = target;
    this.options = options;
    this.losses = losses;
    this.unpin = unpin;
    for (Selection.Part part : parts) {
      ranges.computeIfAbsent(part.index(), index -> new ArrayList<>()).add(part.range());
    }
  }

  /** Runs the whole export on the calling thread. */
  void run() {
    @Nullable Throwable failure = null;
    try {
      write();
    } catch (StoreException | CancellationException e) {
      failure = e;
    } catch (NoSpaceException e) {
      failure =
          new StoreException(
              StoreException.Kind.NO_SPACE,
              "not enough disk space for the copy: " + e.getMessage(),
              e);
    } catch (IOException e) {
      failure =
          new StoreException(
              StoreException.Kind.FAILED,
              "the copy of the store could not be written: " + e.getMessage(),
              e);
    } catch (RuntimeException | Error e) {
      failure =
          new StoreException(
              StoreException.Kind.FAILED, "the copy of the store was not finished: " + e, e);
    } finally {
      unpin.run();
      if (failure == null) {
        done.complete(entries.get());
      } else {
        done.completeExceptionally(failure);
      }
    }
  }

  @Override
  public CompletionStage<Long> done() {
    return done.minimalCompletionStage();
  }

  @Override
  public long entries() {
    return entries.get();
  }

  @Override
  public long bytes() {
    return bytes.get();
  }

  @Override
  public void cancel() {
    cancelled = true;
  }

  private void write() throws IOException {
    try (StoreCopyWriter copy = StoreCopyWriter.begin(target)) {
      List<Index> copied = new ArrayList<>();
      for (Map.Entry<Index, List<KeyRange>> part : ranges.entrySet()) {
        Index targetIndex = new Index(part.getKey().name(), copied.size());
        copied.add(targetIndex);
        for (KeyRange range : part.getValue()) {
          write(part.getKey(), range, targetIndex.id());
        }
        finishTable();
      }
      copy.finish(
          LsmTreeVersion.empty()
              .apply(new VersionEdit(copied, added, List.of(), sequence, 1, nextFile)),
          losses);
    } finally {
      SstableWriter open = writer;
      if (open != null) {
        open.close();
      }
    }
  }

  private void write(Index index, KeyRange range, int targetIndex) throws IOException {
    KeyRange left = range;
    while (true) {
      long startNanos = System.nanoTime();
      long goal = bytes.get() + CHUNK_BYTES;
      byte[] last = new byte[0];
      try (Cursor cursor = source.cursor(index, left)) {
        while (bytes.get() < goal) {
          if (cancelled) {
            throw new CancellationException("the copy of the store was cancelled");
          }
          if (!cursor.next()) {
            return;
          }
          last = cursor.key();
          add(targetIndex, last, cursor.sequence(), cursor.valueSegment());
        }
      }
      left = new KeyRange(InternalKeyOrder.successor(last, last.length), range.to());
      LockSupport.parkNanos(this, Math.min(System.nanoTime() - startNanos, MAX_PAUSE_NANOS));
    }
  }

  private void add(int index, byte[] key, long entrySequence, MemorySegment value)
      throws IOException {
    SstableWriter open = writer;
    if (open != null && open.bytes() >= options.tableBytes()) {
      finishTable();
      open = null;
    }
    if (open == null) {
      open =
          new SstableWriter(
              target, nextFile++, index, options.blockBytes(), options.compression(BOTTOM));
      writer = open;
    }
    int valueLength = Math.toIntExact(value.byteSize());
    open.add(key, key.length, entrySequence, LsmEntryType.PUT, value, 0, valueLength);
    entries.incrementAndGet();
    bytes.addAndGet(key.length + valueLength);
  }

  private void finishTable() throws IOException {
    SstableWriter open = writer;
    if (open != null) {
      writer = null;
      try (open) {
        added.add(new VersionEdit.Added(BOTTOM, open.finish()));
      }
    }
  }
}
