package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.mrc.namespace.NamespaceReader;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongPredicate;

/**
 * Persists which files are locked. After a restart, only lock requests for these files have to wait
 * until all clients have reported their state.
 */
final class PersistedFileLockFlags implements FileLockCoordinator.LockMarkers {
  private final NamespaceReader namespace;
  private final Consumer<QueuedMetadataChange<?>> changes;
  private final LongPredicate isLocked;

  /** The number of marker writes in flight for each file. */
  private final Map<Long, Integer> writing = new HashMap<>();

  private final Map<Long, Integer> removing = new HashMap<>();

  /**
   * Creates the marker store of a partition.
   *
   * @param changes queues changes to the namespace
   * @param isLocked whether a file is locked now
   */
  PersistedFileLockFlags(
      NamespaceReader namespace,
      Consumer<QueuedMetadataChange<?>> changes,
      LongPredicate isLocked) {
    this.namespace = namespace;
    this.changes = changes;
    this.isLocked = isLocked;
  }

  @Override
  public boolean has(long inode) {
    return namespace.isLocked(inode);
  }

  @Override
  public void add(long inode, Consumer<Result<Done>> then) {
    if (has(inode) && !removing.containsKey(inode)) {
      then.accept(Result.ok(Done.DONE));
      return;
    }
    writing.merge(inode, 1, Integer::sum);
    changes.accept(
        QueuedMetadataChange.<Done>reclaiming(
                n -> {
                  n.markLocked(inode, true);
                  return Result.ok(Done.DONE);
                },
                result -> {
                  decrement(writing, inode);
                  then.accept(result);
                })
            .synced());
  }

  @Override
  public void remove(long inode) {
    removing.merge(inode, 1, Integer::sum);
    changes.accept(
        QueuedMetadataChange.<Done>reclaiming(
            n -> {
              if (!isLocked.test(inode) && !writing.containsKey(inode)) {
                n.markLocked(inode, false);
              }
              return Result.ok(Done.DONE);
            },
            result -> decrement(removing, inode)));
  }

  private static void decrement(Map<Long, Integer> counts, long inode) {
    counts.computeIfPresent(inode, (i, count) -> count == 1 ? null : count - 1);
  }
}
