package io.troupe.lsm;

import io.troupe.lsm.compaction.CompactionPicker;
import io.troupe.lsm.compaction.CompactionPlan;
import io.troupe.lsm.compaction.RunningCompactions;
import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.lsm.range.FragmentedRangeTombstones;
import io.troupe.lsm.table.SstableFormat;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.SstableMetadata;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Runs compactions and deletes obsolete tables. Thread-safe: each caller either helps with a
 * running compaction or starts one that does not conflict with those running.
 */
final class Compactor {

  private final LsmEngineContext core;
  private final ManifestUpdater manifestUpdater;
  private final CompactionThrottle throttle;
  private final Object pickLock = new Object();
  private final RunningCompactions busy = new RunningCompactions();
  private final Map<Integer, FragmentedRangeTombstones> ranges = new HashMap<>();
  private LsmTreeVersion rangesVersion = LsmTreeVersion.empty();
  private final List<CompactionJob> jobs = new CopyOnWriteArrayList<>();

  Compactor(LsmEngineContext core, ManifestUpdater manifestUpdater, CompactionThrottle throttle) {
    this.core = core;
    this.manifestUpdater = manifestUpdater;
    this.throttle = throttle;
  }

  /** Performs the most urgent compaction work and deletes obsolete tables. */
  LsmEngine.StepResult compact() throws IOException {
    deleteObsolete();
    for (CompactionJob job : jobs) {
      if (job.runNextPart()) {
        return LsmEngine.StepResult.MORE;
      }
    }
    Optional<CompactionJob> startedJob = begin();
    if (startedJob.isEmpty()) {
      return LsmEngine.StepResult.IDLE;
    }
    core.background().compact(); // other threads may find work that does not conflict
    try {
      finish(startedJob.get());
    } catch (NoSpaceException e) {
      core.blockedBySpace(true);
      return LsmEngine.StepResult.NO_SPACE;
    }
    core.blockedBySpace(false);
    deleteObsolete();
    core.background().compact(); // other threads may have been waiting for these tables
    return LsmEngine.StepResult.MORE;
  }

  /**
   * Picks a compaction that does not conflict with those running. Pass the job to {@link #finish}.
   */
  Optional<CompactionJob> begin() throws IOException {
    synchronized (pickLock) {
      if (core.failed()) {
        return Optional.empty();
      }
      StoreReadView view = core.views().acquire();
      Optional<CompactionJob> job = Optional.empty();
      try {
        job =
            core.picker()
                .pick(
                    view.version(),
                    busy,
                    new CompactionPicker.Circumstances(
                        core.snapshots().all(),
                        !core.hasFreeSpace(),
                        index -> ranges(view.version(), index)))
                .map(compaction -> begin(compaction, view));
        return job;
      } finally {
        if (job.isEmpty()) {
          core.views().release(view);
        }
      }
    }
  }

  /** Returns the range tombstones in an index's tables, cached per version. */
  private FragmentedRangeTombstones ranges(LsmTreeVersion version, int index) throws IOException {
    if (version != rangesVersion) {
      ranges.clear();
      rangesVersion = version;
    }
    FragmentedRangeTombstones known = ranges.get(index);
    if (known == null) {
      List<FragmentedRangeTombstones> lists = new ArrayList<>();
      for (int level = 0; level < LsmTreeVersion.LEVELS; level++) {
        for (SstableMetadata table : version.level(index, level)) {
          if (table.ranges() > 0) {
            lists.add(core.tables().ranges(table.number()));
          }
        }
      }
      known = FragmentedRangeTombstones.union(lists);
      ranges.put(index, known);
    }
    return known;
  }

  private CompactionJob begin(CompactionPlan compaction, StoreReadView view) {
    busy.begin(compaction);
    var job =
        new CompactionJob(
            core, manifestUpdater, throttle, compaction, view, core.options().compactionThreads());
    jobs.add(job);
    return job;
  }

  /** Runs a job and releases its resources, even on failure. */
  void finish(CompactionJob job) throws IOException {
    try {
      core.space()
          .retryWithReserve(
              () -> {
                job.run();
                return job;
              });
    } finally {
      jobs.remove(job);
      job.close();
      synchronized (pickLock) {
        busy.end(job.compaction());
      }
    }
  }

  /** Deletes the tables that no view references. */
  void deleteObsolete() throws IOException {
    for (Optional<Long> next = core.views().pollObsolete();
        next.isPresent();
        next = core.views().pollObsolete()) {
      core.tables().forget(next.get());
      core.disk().delete(SstableFormat.fileName(next.get()));
      core.space().invalidate();
    }
  }
}
