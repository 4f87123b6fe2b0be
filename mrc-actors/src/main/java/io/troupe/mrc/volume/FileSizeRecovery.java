package io.troupe.mrc.volume;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.SyncedSizeAndMtime;
import io.troupe.actors.stream.PackedFileOffsetCodec;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.lsm.StoreException;
import io.troupe.mrc.delegation.DelegationTable;
import io.troupe.mrc.namespace.DirtyFileSizeRecords.Mark;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.NamespaceWriter;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Recovers the size and modification time of a {@linkplain
 * io.troupe.mrc.namespace.DirtyFileSizeRecords marked file} from its OSDs, when the writer has lost
 * its delegation without a last report.
 *
 * <p>Requests about the file wait for the recovery as they would for a recall. If an OSD does not
 * answer in time, lookups and listings go on with the last reported size, so that the directory
 * stays usable. Opens and truncates are refused until the size is known.
 */
final class FileSizeRecovery {
  static final Duration BLOCKS_FOR = Duration.ofSeconds(3);
  private static final Duration RETRY_DELAY = Duration.ofMillis(500);

  /** The recovery of one mark. It is over when {@link #running} no longer has it. */
  private record RecoveryRun(Mark mark, Runnable unblock) {}

  private final NamespaceReader namespace;
  private final DelegationTable delegations;
  private final PartitionRuntimeServices context;
  private final Consumer<QueuedMetadataChange<?>> changes;
  private final Consumer<Runnable> guarded;
  private final Map<Long, Mark> marks = new LinkedHashMap<>();
  private final Map<Long, RecoveryRun> running = new HashMap<>();

  /**
   * Creates the size recovery of one partition.
   *
   * @param guarded runs an action that reads records, and reports it if they are unreadable
   */
  FileSizeRecovery(
      NamespaceReader namespace,
      DelegationTable delegations,
      PartitionRuntimeServices context,
      Consumer<QueuedMetadataChange<?>> changes,
      Consumer<Runnable> guarded) {
    this.namespace = namespace;
    this.delegations = delegations;
    this.context = context;
    this.changes = changes;
    this.guarded = guarded;
  }

  /** Loads the marks, after the delegations are initialized and before any request is answered. */
  void begin() {
    namespace.sizeMarks().forEach(mark -> marks.put(mark.inode(), mark));
    List.copyOf(marks.values()).forEach(this::check);
  }

  boolean isMarked(long inode) {
    return marks.containsKey(inode);
  }

  /** Whether the file's size is unknown until its OSDs answer. */
  boolean isRunning(long inode) {
    return running.containsKey(inode);
  }

  static <T> Result.Failed<T> refusal(long inode) {
    return new Result.Failed<>(
        Errno.EAGAIN, "the size of file " + inode + " is being recovered from its OSDs");
  }

  /** A holder has answered a recall, or was evicted. */
  void released(long holder) {
    if (!marks.isEmpty()) {
      marks.values().stream().filter(m -> m.holder() == holder).toList().forEach(this::check);
    }
  }

  /** A commit may have set or removed the mark of a file. */
  void changed(long inode) {
    guarded.accept(() -> follow(inode, readMark(inode)));
  }

  /** A failed read is repeated, because the writer already relies on the mark. */
  private Optional<Mark> readMark(long inode) {
    try {
      return namespace.sizeMark(inode);
    } catch (StoreException e) {
      context.schedule(RETRY_DELAY, () -> changed(inode));
      throw e;
    }
  }

  private void follow(long inode, Optional<Mark> mark) {
    Optional<RecoveryRun> outdated =
        Optional.ofNullable(running.get(inode)).filter(r -> !mark.equals(Optional.of(r.mark())));
    outdated.ifPresent(run -> running.remove(inode));
    mark.ifPresentOrElse(m -> marks.put(inode, m), () -> marks.remove(inode));
    mark.ifPresent(this::check);
    outdated.ifPresent(run -> run.unblock().run());
  }

  private void check(Mark mark) {
    if (!isRunning(mark.inode()) && !delegations.isExclusiveHolder(mark.holder(), mark.inode())) {
      RecoveryRun run = new RecoveryRun(mark, delegations.block(mark.inode()));
      running.put(mark.inode(), run);
      context.schedule(BLOCKS_FOR, run.unblock());
      attemptAfter(Duration.ZERO, run);
    }
  }

  private void attemptAfter(Duration pause, RecoveryRun run) {
    context.schedule(pause, () -> guarded.accept(() -> attempt(run)));
  }

  private void attempt(RecoveryRun run) {
    if (run.equals(running.get(run.mark().inode()))) {
      collect(run.mark(), end -> commit(run, end), () -> attemptAfter(RETRY_DELAY, run));
    }
  }

  /**
   * Stores the sizes of the marked files of all other holders, and leaves the marks in place. A
   * snapshot would otherwise hide what those writers have synced.
   *
   * @return the files whose sizes are not stored yet; the set shrinks as that happens
   */
  Set<Long> refreshExcept(Set<Long> holders) {
    Set<Long> unknown = new LinkedHashSet<>();
    for (Mark mark :
        marks.values().stream()
            .filter(m -> !holders.contains(m.holder()) || isRunning(m.inode()))
            .toList()) {
      unknown.add(mark.inode());
      collect(
          mark,
          end ->
              changes.accept(
                  QueuedMetadataChange.<Boolean>reclaimingAndOpening(
                      n ->
                          Result.ok(
                              n.sizeMark(mark.inode()).filter(mark::equals).isPresent()
                                  && report(n, mark, end)),
                      (result, recalled) -> {
                        if (result instanceof Result.Ok<Boolean>) {
                          unknown.remove(mark.inode());
                        }
                      })),
          () -> {});
    }
    return unknown;
  }

  private void collect(Mark mark, Consumer<SyncedSizeAndMtime> done, Runnable failed) {
    // A writer reports its size when it reaches a further part.
    Optional<List<OsdId>> parts =
        namespace.describe(mark.inode())
                instanceof Result.Ok<AttributesAndLayout>(AttributesAndLayout file)
            ? file.xlocs().map(layout -> layout.osdsInUse(file.attributes().sizeBytes()))
            : Optional.empty();
    collect(
        mark.inode(),
        new ArrayDeque<>(parts.orElse(List.of())),
        SyncedSizeAndMtime.NONE,
        done,
        failed);
  }

  private void collect(
      long inode,
      Deque<OsdId> osds,
      SyncedSizeAndMtime soFar,
      Consumer<SyncedSizeAndMtime> done,
      Runnable failed) {
    if (osds.isEmpty()) {
      done.accept(soFar);
      return;
    }
    context.askSyncedEnd(
        osds.remove(),
        inode,
        answer -> {
          if (answer instanceof Result.Ok<SyncedSizeAndMtime>(SyncedSizeAndMtime end)) {
            collect(inode, osds, soFar.and(end), done, failed);
          } else {
            failed.run();
          }
        });
  }

  private void commit(RecoveryRun run, SyncedSizeAndMtime end) {
    Mark mark = run.mark();
    changes.accept(
        QueuedMetadataChange.<Boolean>reclaimingAndOpening(
            n -> Result.ok(n.removeSizeMark(mark) && report(n, mark, end)),
            (result, recalled) -> {
              changed(mark.inode());
              attemptAfter(RETRY_DELAY, run); // does nothing unless the commit has failed
            }));
  }

  /** Returns whether the writer had synced anything under the mark. */
  private boolean report(NamespaceWriter n, Mark mark, SyncedSizeAndMtime end) {
    long inode = mark.inode();
    if (end.mtime().compareTo(mark.since()) <= 0
        || !(namespace.describe(inode)
            instanceof Result.Ok<AttributesAndLayout>(AttributesAndLayout file))
        || file.attributes().truncateEpoch() != end.truncateEpoch()) {
      return false;
    }
    int objectSizeBytes = file.xlocs().orElseThrow().first().striping().objectSizeBytes();
    long sizeBytes = PackedFileOffsetCodec.offset(end.position(), objectSizeBytes);
    Optional<FileTime> mtime = n.mtimeOfWrite(inode, end.mtime());
    // A writer leaves no gap under its mark. One of release 0.3 may, but it marks no new file, and
    // its files have no gapless start.
    boolean isNew = file.attributes().sizeBytes() == 0 && end.truncateEpoch() == 0;
    Optional<Long> gaplessFrom =
        Optional.of(file.gaplessBytes()).filter(bytes -> bytes > 0 || isNew);
    return n.sizes().reportSize(inode, end.truncateEpoch(), sizeBytes, mtime, false, gaplessFrom)
        instanceof Result.Ok<?>;
  }
}
