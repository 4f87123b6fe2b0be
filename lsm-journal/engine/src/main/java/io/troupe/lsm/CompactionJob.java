package io.troupe.lsm;

import io.troupe.lsm.compaction.CompactionOutputSplitter;
import io.troupe.lsm.compaction.CompactionPicker;
import io.troupe.lsm.compaction.CompactionPlan;
import io.troupe.lsm.compaction.CompactionVersionFilter;
import io.troupe.lsm.compaction.LowerLevelKeyProbe;
import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.lsm.entry.EntryCursor;
import io.troupe.lsm.entry.MergeCursor;
import io.troupe.lsm.range.FragmentedRangeTombstones;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.SstableMetadata;
import io.troupe.lsm.version.VersionEdit;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Executes one compaction. A large one is split by key range into parts that run in parallel. Their
 * outputs are installed atomically when all have finished.
 */
final class CompactionJob {

  private static final byte[] START = new byte[0];

  /** A key range and its output. A null {@code to} means no upper bound. */
  private record Subcompaction(
      byte[] from, byte @Nullable [] to, FlushCompactionOutputWriter output) {}

  private final LsmEngineContext core;
  private final ManifestUpdater manifestUpdater;
  private final CompactionThrottle throttle;
  private final CompactionPlan compaction;
  private final StoreReadView view; // pins the lower levels while they are queried
  private final int maxParts;
  private long[] snapshots = {};
  private FragmentedRangeTombstones ranges =
      FragmentedRangeTombstones.NONE; // from all input tables
  private List<Subcompaction> parts = List.of();
  private final ArrayDeque<Subcompaction> waiting = new ArrayDeque<>();
  private int running;
  private @Nullable Throwable failure;

  /**
   * Creates a job.
   *
   * @param view an acquired view, released by {@link #close}
   * @param maxParts maximum number of subcompactions
   */
  CompactionJob(
      LsmEngineContext core,
      ManifestUpdater manifestUpdater,
      CompactionThrottle throttle,
      CompactionPlan compaction,
      StoreReadView view,
      int maxParts) {
    this.core = core;
    this.manifestUpdater = manifestUpdater;
    this.throttle = throttle;
    this.compaction = compaction;
    this.view = view;
    this.maxParts = maxParts;
  }

  CompactionPlan compaction() {
    return compaction;
  }

  /**
   * Runs the unclaimed parts, waits for the others, and installs the result.
   *
   * @throws NoSpaceException if the disk is full; nothing has changed and the job can be retried
   */
  void run() throws IOException {
    if (compaction.kind() != CompactionPlan.Kind.MERGE) {
      manifestUpdater.edit(edit(List.of()), core.views()::compacted);
      return;
    }
    prepare();
    try {
      while (runNextPart()) {
        // until every part is claimed
      }
      await();
      install();
    } catch (NoSpaceException | StoreException e) {
      for (Subcompaction subcompaction : parts) {
        subcompaction.output().abandon();
      }
      throw e;
    }
  }

  /**
   * Claims and runs one part; returns false if none is left. Failures are thrown by {@link #run}.
   */
  boolean runNextPart() {
    Subcompaction subcompaction;
    synchronized (waiting) {
      subcompaction = waiting.poll();
      if (subcompaction == null) {
        return false;
      }
      running++;
    }
    Throwable failed = null;
    try {
      merge(subcompaction);
    } catch (IOException | RuntimeException | Error e) {
      failed = e;
    }
    synchronized (waiting) {
      running--;
      if (failed != null) {
        failure = failure == null ? failed : failure;
        waiting.clear();
      }
      waiting.notifyAll();
    }
    return true;
  }

  /** Releases the view. */
  void close() {
    core.views().release(view);
  }

  /** Splits the job into parts. Called again for each retry. */
  private void prepare() throws IOException {
    // Read after the inputs were picked: any later snapshot sees only their newest versions.
    snapshots = core.snapshots().all();
    List<FragmentedRangeTombstones> lists = new ArrayList<>();
    for (SstableMetadata table : compaction.inputs()) {
      if (table.ranges() > 0) {
        lists.add(core.tables().ranges(table.number()));
      }
    }
    ranges = FragmentedRangeTombstones.union(lists);
    List<byte[]> splitKeys = splitKeys();
    parts = new ArrayList<>();
    for (int i = 0; i <= splitKeys.size(); i++) {
      parts.add(
          new Subcompaction(
              i == 0 ? START : splitKeys.get(i - 1),
              i == splitKeys.size() ? null : splitKeys.get(i),
              new FlushCompactionOutputWriter(
                  core, manifestUpdater.nextFile(), compaction.outputLevel(), throttle::merged)));
    }
    synchronized (waiting) {
      failure = null;
      waiting.addAll(parts);
    }
    if (parts.size() > 1) {
      core.background().compact();
    }
  }

  /** Returns input table boundaries that split the job into parts of similar size. */
  private List<byte[]> splitKeys() {
    long partBytes = Math.max(compaction.bytes() / maxParts, 4 * core.options().tableBytes());
    List<byte[]> splitKeys = new ArrayList<>();
    long bytes = 0;
    double share =
        compaction.lower().isEmpty()
            ? 1
            : (double) compaction.bytes()
                / compaction.lower().stream().mapToLong(SstableMetadata::bytes).sum();
    for (SstableMetadata table : compaction.lower()) {
      if (bytes >= partBytes && splitKeys.size() + 1 < maxParts) {
        splitKeys.add(table.smallest());
        bytes = 0;
      }
      bytes += (long) (table.bytes() * share);
    }
    return splitKeys;
  }

  private void merge(Subcompaction subcompaction) throws IOException {
    LsmTreeVersion version = view.version();
    List<MergeCursor.Opening> sources = new ArrayList<>();
    for (SstableMetadata table : compaction.inputs()) {
      if (!table.endsBefore(subcompaction.from())
          && (subcompaction.to() == null
              || Arrays.compareUnsigned(table.smallest(), subcompaction.to()) < 0)) {
        sources.add(() -> core.tables().ascending(table.number(), subcompaction.from(), false));
      }
    }
    try (EntryCursor merged = MergeCursor.opened(sources, false)) {
      var retained =
          new CompactionVersionFilter(
              subcompaction.to() == null
                  ? merged
                  : new UpperBoundCursor(merged, subcompaction.to()),
              snapshots,
              ranges,
              lowerLevels(version));
      subcompaction
          .output()
          .write(
              retained,
              CompactionVersionFilter.ranges(
                  ranges.within(subcompaction.from(), subcompaction.to()),
                  snapshots,
                  lowerLevels(version)),
              compaction.index(),
              new CompactionOutputSplitter(
                  CompactionPicker.grandparents(version, compaction), core.options().tableBytes()));
    }
  }

  private LowerLevelKeyProbe lowerLevels(LsmTreeVersion version) {
    return new LowerLevelKeyProbe(
        version, compaction.index(), compaction.outputLevel(), core.tables()::mayHave);
  }

  private void await() throws IOException {
    boolean interrupted = false;
    Throwable failed;
    synchronized (waiting) {
      while (running > 0) {
        try {
          waiting.wait();
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
      failed = failure;
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    switch (failed) {
      case null -> {}
      case IOException e -> throw e;
      case RuntimeException e -> throw e;
      case Error e -> throw e;
      default -> throw new IllegalStateException(failed);
    }
  }

  private void install() throws IOException {
    List<VersionEdit.Added> added = new ArrayList<>();
    long bytes = 0;
    for (Subcompaction subcompaction : parts) {
      added.addAll(subcompaction.output().added());
      bytes += subcompaction.output().bytes();
    }
    core.disk().sync();
    manifestUpdater.edit(edit(added), core.views()::compacted);
    core.counters().compacted(compaction.bytes(), bytes);
    core.space().invalidate();
  }

  private VersionEdit edit(List<VersionEdit.Added> written) {
    List<VersionEdit.Removed> removed = new ArrayList<>();
    List<VersionEdit.Added> added = new ArrayList<>(written);
    for (SstableMetadata table : compaction.upper()) {
      removed.add(new VersionEdit.Removed(compaction.index(), compaction.level(), table.number()));
      if (compaction.kind() == CompactionPlan.Kind.MOVE) {
        added.add(new VersionEdit.Added(compaction.outputLevel(), table));
      }
    }
    for (SstableMetadata table : compaction.lower()) {
      removed.add(
          new VersionEdit.Removed(compaction.index(), compaction.outputLevel(), table.number()));
    }
    return new VersionEdit(
        List.of(), added, removed, 0, 0, written.isEmpty() ? 0 : manifestUpdater.nextFile().get());
  }
}
