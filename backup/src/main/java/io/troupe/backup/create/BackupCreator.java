package io.troupe.backup.create;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.backup.BackupException;
import io.troupe.backup.Futures;
import io.troupe.backup.Progress;
import io.troupe.backup.catalog.Catalog;
import io.troupe.backup.catalog.CatalogKey;
import io.troupe.backup.catalog.Checkpoint;
import io.troupe.backup.catalog.CheckpointStore;
import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.catalog.ManifestStore;
import io.troupe.backup.catalog.Share;
import io.troupe.backup.catalog.VolumeDescription;
import io.troupe.backup.repository.DamagedFileException;
import io.troupe.backup.repository.Repository;
import io.troupe.backup.repository.RepositoryLock;
import io.troupe.gateway.snapshot.VolumeSnapshots;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Runs one share of a repository's next backup. The share that finishes last writes the manifest.
 */
public final class BackupCreator {
  /** Allows for shares that start one after the other, and for differences between clocks. */
  private static final Duration MAX_SNAPSHOT_AGE = Duration.ofHours(1);

  private final Repository repository;
  private final VolumeSnapshots snapshots;
  private final InstantSource clock;
  private final ManifestStore manifests;
  private final CheckpointStore checkpoints;

  /**
   * The result of a run.
   *
   * @param manifest empty while other shares are missing
   * @param isResumed whether the run continued from a checkpoint
   * @param isIncremental whether only the changes since the previous backup were scanned
   * @param addedBytes the size of the packs of this share
   */
  public record Outcome(
      Optional<Manifest> manifest,
      List<Share> missingShares,
      SnapshotInfo snapshot,
      boolean isResumed,
      boolean isIncremental,
      long addedBytes) {
    /**
     * Whether the run used the snapshot of a much earlier run, and so lacks the changes since then.
     */
    public boolean isOutdated(Instant started) {
      return snapshot.created().toInstant().isBefore(started.minus(MAX_SNAPSHOT_AGE));
    }
  }

  public BackupCreator(Repository repository, VolumeSnapshots snapshots, InstantSource clock) {
    this.repository = repository;
    this.snapshots = snapshots;
    this.clock = clock;
    this.manifests = new ManifestStore(repository);
    this.checkpoints = new CheckpointStore(repository);
  }

  /** Backs up one share, and continues from its checkpoint if it has one. */
  public Outcome run(VolumeDescription volume, BackupOptions options, Progress progress) {
    try (RepositoryLock lock =
        RepositoryLock.acquire(repository.destination(), RepositoryLock.Operation.CREATE, clock)) {
      return run(volume, options, progress, lock);
    } catch (DamagedFileException e) {
      throw new BackupException(
          "%s in %s is %s, and the new backup would build on it; run troupe backup create with --full"
              .formatted(e.file(), repository, e.isMissing() ? "missing" : "damaged"),
          e);
    } catch (FsException e) {
      throw new BackupException(
          "cannot back up volume %s: %s; run the command again to continue"
              .formatted(volume.name(), e.detail().isEmpty() ? e.errno().words() : e.detail()),
          e);
    }
  }

  private Outcome run(
      VolumeDescription volume, BackupOptions options, Progress progress, RepositoryLock lock) {
    Optional<ManifestStore.Id> newest = manifests.list().reversed().stream().findFirst();
    long sequence = newest.map(ManifestStore.Id::sequence).orElse(0L) + 1;
    Optional<Manifest> previous = newest.filter(_ -> !options.isFull()).map(manifests::read);
    SnapshotInfo snapshot = takeSnapshot(sequence);
    int since =
        previous
            .flatMap(this::snapshotOf)
            .map(SnapshotInfo::number)
            .filter(number -> number < snapshot.number())
            .orElse(0);
    Share share = options.share();
    // A full run must not inherit chunks, so its checkpoints are marked with a base that no other
    // run has.
    int base = options.isFull() ? snapshot.number() : since;
    Optional<Checkpoint> resumed =
        Optional.ofNullable(checkpoints.newest(sequence, List.of(share)).get(share))
            .filter(
                c ->
                    c.snapshotNumber() == snapshot.number()
                        && (c.since() == base || (c.isComplete() && !options.isFull())));
    Consumer<Checkpoint> save =
        checkpoint -> {
          lock.checkHeld();
          checkpoints.write(sequence, share, checkpoint);
        };
    Checkpoint own =
        resumed
            .filter(Checkpoint::isComplete)
            .orElseGet(
                () -> {
                  try (ShareWriter writer = new ShareWriter(repository, options, clock, save)) {
                    Catalog old =
                        previous
                            .map(m -> new Catalog(m.shares(), writer.cache()))
                            .orElseGet(() -> Catalog.empty(writer.cache()));
                    Checkpoint start =
                        resumed.orElseGet(
                            () ->
                                new Checkpoint(
                                    snapshot.number(),
                                    base,
                                    CatalogKey.FIRST,
                                    since == 0
                                        ? List.of()
                                        : writer.leavesOfShare(previous.orElseThrow()),
                                    0));
                    return writer.write(
                        start,
                        pipeline ->
                            new ChangeScanner(
                                    snapshots.reader(snapshot),
                                    since,
                                    old,
                                    share,
                                    start.position(),
                                    pipeline,
                                    progress)
                                .scan());
                  }
                });
    List<Share> shares =
        IntStream.rangeClosed(1, share.count())
            .mapToObj(number -> new Share(number, share.count()))
            .toList();
    Map<Share, Checkpoint> parts = checkpoints.newest(sequence, shares);
    parts.values().removeIf(c -> !c.isComplete() || c.snapshotNumber() != snapshot.number());
    if (options.isFull()) {
      // A share that was completed without --full may refer to the damaged packs.
      parts.values().removeIf(c -> c.since() != base);
    }
    // Another share may have written the manifest, and deleted the checkpoints.
    Optional<Manifest> manifest =
        manifests.list().stream()
            .filter(id -> id.sequence() == sequence)
            .findAny()
            .map(manifests::read);
    if (manifest.isEmpty() && parts.size() == shares.size()) {
      List<Checkpoint> ordered =
          shares.stream().map(s -> Objects.requireNonNull(parts.get(s))).toList();
      manifest =
          Optional.of(
              new Manifest(
                  sequence,
                  snapshot.number(),
                  snapshot.created().toInstant(),
                  ordered.stream().map(Checkpoint::leaves).toList(),
                  ordered.stream().mapToLong(Checkpoint::addedBytes).sum(),
                  snapshot.leftOut(),
                  volume));
      lock.checkHeld();
      manifests.write(new ManifestStore.Id(sequence, 0), manifest.get());
    }
    if (manifest.isPresent()) {
      checkpoints.deleteUpTo(sequence);
      removeSnapshotsBefore(snapshot);
    }
    return new Outcome(
        manifest,
        manifest.isPresent()
            ? List.of()
            : shares.stream().filter(s -> !parts.containsKey(s)).toList(),
        snapshot,
        resumed.isPresent(),
        since != 0,
        own.addedBytes());
  }

  private String snapshotPrefix() {
    return "backup-" + repository.id() + "-";
  }

  private SnapshotInfo takeSnapshot(long sequence) {
    String name = snapshotPrefix() + sequence;
    Result<SnapshotInfo> created = Futures.join(snapshots.create(name, SnapshotInfo.Origin.BACKUP));
    // Another share or an interrupted run has taken it.
    return created instanceof Result.Failed<SnapshotInfo> failed && failed.errno() == Errno.EEXIST
        ? Futures.await(snapshots.list())
            .named(name)
            .orElseThrow(
                () ->
                    new FsException(
                        Errno.EAGAIN, "snapshot " + name + " is being taken or removed"))
        : created.orThrow();
  }

  private Optional<SnapshotInfo> snapshotOf(Manifest manifest) {
    return Futures.await(snapshots.list())
        .named(snapshotPrefix() + manifest.sequence())
        .filter(snapshot -> snapshot.number() == manifest.snapshotNumber());
  }

  /** The backup is complete, so a failure here must not fail it. The next backup tries again. */
  private void removeSnapshotsBefore(SnapshotInfo kept) {
    if (Futures.join(snapshots.list()) instanceof Result.Ok<SnapshotList>(SnapshotList list)) {
      for (SnapshotInfo snapshot : list.snapshots()) {
        if (snapshot.origin() == SnapshotInfo.Origin.BACKUP
            && snapshot.name().startsWith(snapshotPrefix())
            && snapshot.number() < kept.number()) {
          var unused = Futures.join(snapshots.remove(snapshot.name()));
        }
      }
    }
  }
}
