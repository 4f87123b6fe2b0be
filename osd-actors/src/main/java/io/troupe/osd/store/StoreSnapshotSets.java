package io.troupe.osd.store;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.snapshot.SnapshotSet;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The {@link SnapshotSet} of each volume, as an object store knows it. Thread-safe.
 *
 * <pre>
 *   | a {@link SnapshotSet} | losses of the index so far (i32) | first snapshot since the last loss (i32) |
 * </pre>
 */
final class StoreSnapshotSets {
  /** A volume's set, and the commits in progress that are based on each version of it. */
  private static final class Volume {
    volatile SnapshotSet set = SnapshotSet.NONE;
    volatile int firstAfterLoss = Integer.MAX_VALUE;
    int losses;
    boolean isInstalling;
    final NavigableMap<Long, Integer> commits = new TreeMap<>();
  }

  private final ObjectIndex index;
  private final ObjectIndexLossHistory losses;
  private final Map<VolumeId, Volume> volumes = new ConcurrentHashMap<>();

  StoreSnapshotSets(ObjectIndex index, ObjectIndexLossHistory losses) {
    this.index = index;
    this.losses = losses;
  }

  /** Reads a volume's set from the index. This must precede the other calls for that volume. */
  void load(FileId file) throws ObjectStoreException {
    if (!volumes.containsKey(file.volume())) {
      Volume volume = new Volume();
      index
          .readVersions(file, v -> v.volumeRecord(file.volume()))
          .map(ByteBuffer::wrap)
          .ifPresent(
              in -> {
                volume.set = SnapshotSet.decode(in);
                volume.losses = in.getInt();
                volume.firstAfterLoss =
                    volume.losses == losses.all().size() ? in.getInt() : Integer.MAX_VALUE;
              });
      volumes.putIfAbsent(file.volume(), volume);
    }
  }

  private Volume of(VolumeId volume) {
    return Objects.requireNonNull(volumes.get(volume));
  }

  SnapshotSet current(VolumeId volume) {
    return of(volume).set;
  }

  /**
   * Returns the current set for a commit. The caller must {@link #release} it when the commit has
   * ended.
   */
  SnapshotSet acquire(VolumeId id) {
    Volume volume = of(id);
    synchronized (volume) {
      volume.commits.merge(volume.set.version(), 1, Integer::sum);
      return volume.set;
    }
  }

  void release(VolumeId id, SnapshotSet acquired) {
    Volume volume = of(id);
    synchronized (volume) {
      volume.commits.computeIfPresent(
          acquired.version(), (version, count) -> count == 1 ? null : count - 1);
    }
  }

  /**
   * Whether a commit in progress may still preserve blocks for a snapshot that has been removed.
   */
  boolean hasOutdatedCommits(VolumeId id) {
    Volume volume = of(id);
    synchronized (volume) {
      return volume.commits.lowerKey(volume.set.version()) != null;
    }
  }

  /** See {@link StoreSnapshotRequest.Install}. The set applies once it is durable. */
  CompletionStage<Result<Done>> install(VolumeId id, SnapshotSet offered, boolean isBeingTaken) {
    Volume volume = of(id);
    int lossCount = losses.all().size();
    int firstAfterLoss;
    synchronized (volume) {
      if (offered.version() < volume.set.version()
          || (offered.version() == volume.set.version() && volume.losses == lossCount)) {
        return AsyncResultCombinators.done();
      }
      if (volume.isInstalling) {
        return AsyncResultCombinators.failed(
            Errno.EBUSY, "the OSD is still storing an earlier list of snapshots");
      }
      volume.isInstalling = true;
      int firstSafe = isBeingTaken ? offered.last() : offered.last() + 1;
      firstAfterLoss = lossCount == 0 ? 1 : Math.min(volume.firstAfterLoss, firstSafe);
    }
    byte[] set = offered.encode();
    byte[] record =
        ByteBuffer.allocate(set.length + 8)
            .put(set)
            .putInt(lossCount)
            .putInt(firstAfterLoss)
            .array();
    return CompletableFuture.completedFuture(record)
        .thenCompose(value -> index.versions().commitVolumeRecord(id, value))
        .handle(
            (sequence, failure) -> {
              synchronized (volume) {
                volume.isInstalling = false;
                if (failure != null) {
                  return Result.failed(
                      Errno.EBUSY,
                      "the OSD cannot store the list of snapshots: " + failure.getMessage());
                }
                volume.losses = lossCount;
                volume.firstAfterLoss = firstAfterLoss;
                volume.set = offered;
                return Result.ok(Done.DONE);
              }
            });
  }

  /**
   * See {@link StoreSnapshotRequest.Forget}. The set stays in memory, so that the volume's other
   * partitions can finish their removal, and a late repetition of its install stores nothing.
   */
  CompletionStage<Result<Done>> forget(VolumeId id) {
    if (current(id).version() == 0) {
      return AsyncResultCombinators.done();
    }
    return CompletableFuture.completedFuture(id)
        .thenCompose(volume -> index.versions().deleteVolumeRecord(volume))
        .handle(
            (sequence, failure) ->
                failure == null
                    ? Result.ok(Done.DONE)
                    : Result.failed(
                        Errno.EBUSY,
                        "the OSD cannot delete the list of snapshots: " + failure.getMessage()));
  }

  /** Fails with EBUSY if this store has not heard of the snapshot yet. */
  void requireKnown(VolumeId volume, int snapshot) throws ObjectStoreException {
    if (snapshot > current(volume).last()) {
      throw new ObjectStoreException(
          Errno.EBUSY, "this OSD has not heard of snapshot " + snapshot + " yet");
    }
  }

  /**
   * Checks that a file can be read as a snapshot has it.
   *
   * @throws ObjectStoreException EBUSY if the snapshot is unknown, ESTALE if it was removed, and
   *     EIO if a preserved version may be lost, in which case newer data would appear in its place
   */
  void requireReadable(FileId file, int snapshot) throws ObjectStoreException {
    requireKnown(file.volume(), snapshot);
    if (!current(file.volume()).contains(snapshot)) {
      throw new ObjectStoreException(Errno.ESTALE, "snapshot " + snapshot + " was removed");
    }
    requireNoLoss(file, snapshot);
  }

  /** Fails with EIO if the index may have lost a version that the snapshot needs. */
  void requireNoLoss(FileId file, int snapshot) throws ObjectStoreException {
    if (snapshot < of(file.volume()).firstAfterLoss
        && losses.all().stream().anyMatch(l -> l.loss().affectsSnapshotsOf(file))) {
      throw new ObjectStoreException(
          Errno.EIO,
          "the object index has lost records that snapshot "
              + snapshot
              + " of file "
              + file
              + " may need; remove that snapshot");
    }
  }
}
