package io.troupe.lsm;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.entry.LsmEntryType;
import io.troupe.lsm.entry.PointLookupResult;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Serves reads at the latest or at a pinned sequence number. Thread-safe. */
final class StoreReadPath {

  private final LsmEngineContext core;
  private final LsmIndexRegistry indexRegistry;

  StoreReadPath(LsmEngineContext core, LsmIndexRegistry indexRegistry) {
    this.core = core;
    this.indexRegistry = indexRegistry;
  }

  Optional<byte[]> get(Index index, byte[] key, long pinned) {
    // Acquire the view before reading the sequence number. It holds everything that was visible
    // while it was current, and each later batch entirely or not at all.
    StoreReadView view = acquire();
    try {
      byte[] found =
          PointLookup.find(
              core.tables(), view, index.id(), key, pinned < 0 ? core.visibleSequence() : pinned);
      return found == null || found == PointLookup.DELETED ? Optional.empty() : Optional.of(found);
    } catch (IOException e) {
      throw readFailure(e);
    } finally {
      core.views().release(view);
    }
  }

  <T> @Nullable T read(Index index, byte[] key, long pinned, ValueReader<T> reader) {
    StoreReadView view = acquire();
    try {
      var found = new PointLookupResult();
      long at = pinned < 0 ? core.visibleSequence() : pinned;
      if (!PointLookup.find(core.tables(), view, index.id(), key, at, found)) {
        return null;
      }
      try {
        return found.kind() == LsmEntryType.DELETE
            ? null
            : reader.read(
                found.valueMemory().asSlice(found.valueOffset(), found.valueLength()).asReadOnly());
      } finally {
        found.release();
      }
    } catch (IOException e) {
      throw readFailure(e);
    } finally {
      core.views().release(view);
    }
  }

  Optional<Versioned> getVersioned(Index index, byte[] key, long pinned) {
    StoreReadView view = acquire();
    try {
      return PointLookup.versioned(
          core.tables(), view, index.id(), key, pinned < 0 ? core.visibleSequence() : pinned);
    } catch (IOException e) {
      throw readFailure(e);
    } finally {
      core.views().release(view);
    }
  }

  PreconditionReadSet observe(WriteBatch batch) {
    if (batch.expectations().isEmpty()) {
      return PreconditionReadSet.NONE;
    }
    core.checkOpen();
    try {
      return new BatchPreconditionChecker(core).observe(batch);
    } catch (IOException e) {
      throw readFailure(e);
    }
  }

  Cursor cursor(Index index, KeyRange range, long pinned, boolean descending) {
    StoreReadView view = acquire();
    boolean done = false;
    try {
      long at = pinned < 0 ? core.visibleSequence() : pinned;
      Cursor cursor =
          new StoreCursor(core.views(), view, core.tables(), at, index, range, descending);
      done = true;
      return cursor;
    } catch (IOException e) {
      throw readFailure(e);
    } finally {
      if (!done) {
        core.views().release(view);
      }
    }
  }

  Snapshot snapshot() {
    core.checkOpen();
    return new PinnedSnapshot(this, core.snapshots().pin(core::visibleSequence));
  }

  /** Creates an exporter for the state at a pinned sequence number. */
  SnapshotExporter exporter(long pinned, Disk target, Selection selection) {
    core.checkOpen();
    List<Selection.Part> parts = selection.parts();
    if (parts.isEmpty()) {
      parts =
          indexRegistry.all().stream()
              .map(index -> new Selection.Part(index, KeyRange.all()))
              .toList();
    }
    for (Selection.Part part : parts) {
      if (!indexRegistry.has(part.index())) {
        throw new IllegalArgumentException(
            "the index does not belong to this store: " + part.index());
      }
    }
    core.snapshots().pinAgain(pinned);
    return new SnapshotExporter(
        (index, range) -> cursor(index, range, pinned, false),
        pinned,
        parts,
        target,
        core.options(),
        core.losses(),
        () -> unpin(pinned));
  }

  void unpin(long sequence) {
    core.snapshots().unpin(sequence);
  }

  static StoreException readFailure(IOException e) {
    return e instanceof CorruptionException
        ? new StoreException(StoreException.Kind.CORRUPT, String.valueOf(e.getMessage()), e)
        : new StoreException(
            StoreException.Kind.FAILED, "the disk could not be read: " + e.getMessage(), e);
  }

  private StoreReadView acquire() {
    core.checkOpen();
    return core.views().acquire();
  }
}
