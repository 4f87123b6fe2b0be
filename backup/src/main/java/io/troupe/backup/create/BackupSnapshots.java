package io.troupe.backup.create;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.snapshot.BackupSnapshotName;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.backup.Futures;
import io.troupe.backup.catalog.CheckpointStore;
import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.catalog.Share;
import io.troupe.backup.repository.Repository;
import io.troupe.gateway.snapshot.VolumeSnapshots;
import java.util.List;
import java.util.Optional;

/**
 * Takes, finds and removes the snapshots of one repository's backups. A run uses an existing
 * snapshot only if the destination has a record of it, because a copy of the repository has the
 * same id and the same sequence numbers.
 */
record BackupSnapshots(Repository repository, VolumeSnapshots snapshots) {
  /**
   * The snapshot that a run backs up.
   *
   * @param isRepeated whether an earlier run took it for the same work
   */
  record Chosen(SnapshotInfo snapshot, boolean isRepeated) {}

  /** Records the start of a share, and takes the backup's snapshot unless another run has. */
  Chosen begin(long sequence, Share share) {
    CheckpointStore checkpoints = new CheckpointStore(repository);
    // A start is recorded before its snapshot is taken. In this order, the run therefore sees the
    // record of each snapshot that it sees.
    SnapshotList existing = Futures.await(snapshots.list());
    List<CheckpointStore.Start> starts = checkpoints.starts(sequence);
    int variant =
        starts.stream()
            .mapToInt(CheckpointStore.Start::variant)
            .max()
            .orElseGet(() -> firstFreeVariant(sequence, existing));
    String name = nameOf(sequence, variant);
    boolean isRepeated =
        existing.named(name).isPresent()
            && starts.stream()
                .map(CheckpointStore.Start::share)
                .anyMatch(other -> other.equals(share) || other.count() != share.count());
    checkpoints.record(sequence, new CheckpointStore.Start(share, variant, isRepeated));
    return new Chosen(takeOrFind(name), isRepeated);
  }

  private int firstFreeVariant(long sequence, SnapshotList existing) {
    int variant = 0;
    while (existing.named(nameOf(sequence, variant)).isPresent()) {
      variant++;
    }
    return variant;
  }

  private String nameOf(long sequence, int variant) {
    return new BackupSnapshotName(repository.id(), sequence, variant).toString();
  }

  private SnapshotInfo takeOrFind(String name) {
    Result<SnapshotInfo> created = Futures.join(snapshots.create(name, SnapshotInfo.Origin.BACKUP));
    return created instanceof Result.Failed<SnapshotInfo> failed && failed.errno() == Errno.EEXIST
        ? Futures.await(snapshots.list())
            .named(name)
            .orElseThrow(
                () ->
                    new FsException(
                        Errno.EAGAIN, "snapshot " + name + " is being taken or removed"))
        : created.orThrow();
  }

  /** Returns the snapshot of a backup, if it still exists. */
  Optional<SnapshotInfo> of(Manifest manifest) {
    return Futures.await(snapshots.list()).snapshots().stream()
        .filter(snapshot -> snapshot.number() == manifest.snapshotNumber() && isOwn(snapshot))
        .findAny();
  }

  /**
   * The backup is complete, so a failure here must not fail it. The next backup tries again.
   *
   * @param keepsOldest whether the oldest snapshot stays too. The cluster reports its age as that
   *     of the last backup
   */
  void removeBefore(SnapshotInfo kept, boolean keepsOldest) {
    if (Futures.join(snapshots.list()) instanceof Result.Ok<SnapshotList>(SnapshotList list)) {
      for (SnapshotInfo snapshot :
          list.snapshots().stream().filter(this::isOwn).skip(keepsOldest ? 1 : 0).toList()) {
        if (snapshot.number() < kept.number()) {
          var unused = Futures.join(snapshots.remove(snapshot.name()));
        }
      }
    }
  }

  private boolean isOwn(SnapshotInfo snapshot) {
    return BackupSnapshotName.of(snapshot)
        .filter(name -> name.repository().equals(repository.id()))
        .isPresent();
  }
}
