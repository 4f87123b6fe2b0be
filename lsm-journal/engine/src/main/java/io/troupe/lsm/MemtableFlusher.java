package io.troupe.lsm;

import io.troupe.lsm.compaction.CompactionOutputSplitter;
import io.troupe.lsm.compaction.CompactionVersionFilter;
import io.troupe.lsm.compaction.LowerLevelKeyProbe;
import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.lsm.entry.EntryCursor;
import io.troupe.lsm.entry.MergeCursor;
import io.troupe.lsm.memtable.Memtable;
import io.troupe.lsm.memtable.SkipList;
import io.troupe.lsm.range.FragmentedRangeTombstones;
import io.troupe.lsm.range.MemtableRangeTombstones;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.VersionEdit;
import io.troupe.lsm.wal.WalSegments;
import java.io.IOException;
import java.util.List;

/** Flushes memtables to tables and releases the log segments that they covered. Not thread-safe. */
final class MemtableFlusher {

  private final LsmEngineContext core;
  private final ManifestUpdater manifestUpdater;
  private final CompactionThrottle throttle;
  private final WalSegments segments;

  MemtableFlusher(
      LsmEngineContext core,
      ManifestUpdater manifestUpdater,
      CompactionThrottle throttle,
      WalSegments segments) {
    this.core = core;
    this.manifestUpdater = manifestUpdater;
    this.throttle = throttle;
    this.segments = segments;
  }

  /**
   * Writes the oldest frozen memtable to level 0.
   *
   * @param view determines both that memtable and its successor, whose log must be kept. Reading
   *     the current view again could yield a later successor, because the log thread rotates
   *     concurrently
   */
  LsmEngine.StepResult flush(StoreReadView view) throws IOException {
    List<Memtable> frozen = view.frozen();
    if (frozen.isEmpty() || core.failed()) {
      return LsmEngine.StepResult.IDLE;
    }
    Memtable oldest = frozen.getLast();
    Memtable next = frozen.size() > 1 ? frozen.get(frozen.size() - 2) : view.active();
    long walFrom = next.firstSegment();
    try {
      core.space()
          .retryWithReserve(
              () -> {
                flush(oldest, walFrom);
                return oldest;
              });
    } catch (NoSpaceException e) {
      if (segments.release(core.views().current().version().walFrom(), false)) {
        core.space().invalidate();
        return LsmEngine.StepResult.MORE; // there may be free space now
      }
      core.blockedBySpace(true);
      return LsmEngine.StepResult.NO_SPACE;
    }
    core.blockedBySpace(false);
    if (segments.release(walFrom, core.hasFreeSpace())) {
      core.space().invalidate();
    }
    core.background().compact();
    return LsmEngine.StepResult.MORE;
  }

  private void flush(Memtable memtable, long walFrom) throws IOException {
    var outputs =
        new FlushCompactionOutputWriter(core, manifestUpdater.nextFile(), 0, throttle::flushed);
    // Pin the tables, which are queried to decide whether a tombstone is still needed.
    StoreReadView view = core.views().acquire();
    try {
      for (int index = 0; index < memtable.indices(); index++) {
        flush(memtable, index, view.version(), outputs);
      }
      core.disk().sync();
      manifestUpdater.edit(
          new VersionEdit(
              memtable.declared(),
              outputs.added(),
              List.of(),
              memtable.lastSequence(),
              walFrom,
              manifestUpdater.nextFile().get()),
          core.views()::flushed);
    } catch (NoSpaceException | StoreException e) {
      outputs.abandon();
      throw e;
    } finally {
      core.views().release(view);
    }
    core.counters().flushed(outputs.bytes());
    core.space().invalidate();
  }

  private void flush(
      Memtable memtable, int index, LsmTreeVersion version, FlushCompactionOutputWriter outputs)
      throws IOException {
    SkipList list = memtable.list(index);
    MemtableRangeTombstones growing = memtable.ranges(index);
    if (list == null && growing == null) {
      return;
    }
    long[] snapshots = core.snapshots().all();
    FragmentedRangeTombstones ranges =
        growing == null ? FragmentedRangeTombstones.NONE : growing.all();
    EntryCursor entries =
        list == null ? new MergeCursor(List.of(), false) : list.ascending(new byte[0]);
    outputs.write(
        new CompactionVersionFilter(entries, snapshots, ranges, lowerLevels(version, index)),
        CompactionVersionFilter.ranges(ranges, snapshots, lowerLevels(version, index)),
        index,
        CompactionOutputSplitter.none());
  }

  private LowerLevelKeyProbe lowerLevels(LsmTreeVersion version, int index) {
    return new LowerLevelKeyProbe(version, index, -1, core.tables()::mayHave);
  }
}
