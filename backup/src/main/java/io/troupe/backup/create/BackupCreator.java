package io.troupe.backup.create;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.backup.BackupException;
import io.troupe.backup.Progress;
import io.troupe.backup.catalog.Checkpoint;
import io.troupe.backup.catalog.CheckpointStore;
import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.catalog.ManifestStore;
import io.troupe.backup.catalog.Share;
import io.troupe.backup.catalog.VolumeDescription;
import io.troupe.backup.repository.DamagedFileException;
import io.troupe.backup.repository.FileFault;
import io.troupe.backup.repository.Repository;
import io.troupe.backup.repository.RepositoryLock;
import io.troupe.gateway.history.SnapshotPathResolver;
import io.troupe.gateway.snapshot.SnapshotReader;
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
 * If that backup's snapshot is from an earlier run, it then makes another backup, so that success
 * means that the volume is backed up as of now.
 */
public final class BackupCreator {
  /** Allows for shares that start one after the other, and for differences between clocks. */
  private static final Duration MAX_SNAPSHOT_AGE = Duration.ofHours(1);

  private final Repository repository;
  private final VolumeSnapshots volumeSnapshots;
  private final BackupSnapshots snapshots;
  private final InstantSource clock;
  private final Consumer<String> notices;
  private final ManifestStore manifests;
  private final CheckpointStore checkpoints;
  private boolean mayDelete = true;

  /**
   * The result of a run.
   *
   * @param manifest empty while other shares are missing
   * @param isResumed whether the run continued from a checkpoint
   * @param isIncremental whether only the changes since the previous backup were scanned
   * @param addedBytes the size of the packs of this share
   * @param unreadablePaths the files that the backup, or else this share, has only in part, because
   *     the volume could not read them
   */
  public record Outcome(
      Optional<Manifest> manifest,
      List<Share> missingShares,
      SnapshotInfo snapshot,
      boolean isResumed,
      boolean isIncremental,
      long addedBytes,
      List<String> unreadablePaths) {
    /** Whether the run has all data, and the snapshot has the changes of all clients. */
    public boolean lacksNothing() {
      return unreadablePaths.isEmpty() && snapshot.leftOut().isEmpty();
    }

    private Outcome after(Outcome earlier) {
      return new Outcome(
          manifest,
          missingShares,
          snapshot,
          isResumed || earlier.isResumed,
          isIncremental && earlier.isIncremental,
          addedBytes + earlier.addedBytes,
          unreadablePaths);
    }
  }

  private record ShareResult(Outcome outcome, boolean hasCompletedOldBackup) {}

  /**
   * Creates an instance for one run.
   *
   * @param notices receives warnings and explanations for the user, one line each
   */
  public BackupCreator(
      Repository repository,
      VolumeSnapshots snapshots,
      InstantSource clock,
      Consumer<String> notices) {
    this.repository = repository;
    this.volumeSnapshots = snapshots;
    this.snapshots = new BackupSnapshots(repository, snapshots);
    this.clock = clock;
    this.notices = notices;
    this.manifests = new ManifestStore(repository);
    this.checkpoints = new CheckpointStore(repository);
  }

  /** Backs up one share, and continues from its checkpoint if it has one. */
  public Outcome run(VolumeDescription volume, BackupOptions options, Progress progress) {
    try (RepositoryLock lock =
        RepositoryLock.acquireAfterPrune(repository.destination(), clock, notices)) {
      ShareResult first = runShare(volume, options, progress, lock);
      Outcome outcome = first.outcome();
      if (first.hasCompletedOldBackup()) {
        notices.accept(
            "backup %s is complete, but an earlier run began it; making another backup of the changes since then"
                .formatted(outcome.manifest().orElseThrow().name()));
        for (Share share : allShares(options)) {
          outcome =
              runShare(volume, options.incremental(share), progress, lock).outcome().after(outcome);
          if (outcome.manifest().isPresent()) {
            break;
          }
        }
      }
      return outcome;
    } catch (DamagedFileException e) {
      throw new BackupException(
          "%s in %s became %s during the backup; check the destination, and run the command again"
              .formatted(
                  e.file(), repository, e.fault() == FileFault.DAMAGED ? "damaged" : "unavailable"),
          e);
    } catch (FsException e) {
      throw new BackupException(
          "cannot back up volume %s: %s; run the command again to continue%s"
              .formatted(
                  volume.name(),
                  e.detail().isEmpty() ? e.errno().words() : e.detail(),
                  e.errno() == Errno.EIO ? ", with --skip-offline if an OSD stays offline" : ""),
          e);
    }
  }

  private ShareResult runShare(
      VolumeDescription volume, BackupOptions options, Progress progress, RepositoryLock lock) {
    Instant started = clock.instant();
    Share share = options.share();
    repository.requireConfig();
    List<ManifestStore.Id> backups = manifests.list();
    long sequence = backups.isEmpty() ? 1 : backups.getLast().sequence() + 1;
    BackupSnapshots.Chosen chosen = snapshots.begin(sequence, share);
    SnapshotInfo snapshot = chosen.snapshot();
    if (chosen.isRepeated()) {
      notices.accept(
          "continuing the backup of snapshot %s, which an earlier run began; to start over instead, remove that snapshot"
              .formatted(snapshot.name()));
    }
    Optional<Checkpoint> found =
        Optional.ofNullable(checkpoints.newest(sequence, List.of(share)).get(share));
    ShareRun run = prepare(backups, options, snapshot);
    Optional<Checkpoint> resumed = found.filter(run::canUse);
    if (found.isPresent() && resumed.isEmpty()) {
      cleanUp(() -> checkpoints.delete(sequence, share));
    }
    SnapshotReader reader = volumeSnapshots.reader(snapshot);
    Checkpoint own =
        run.complete(
            resumed,
            reader,
            checkpoint -> {
              lock.checkHeld();
              List<String> older = checkpoints.write(sequence, share, checkpoint);
              cleanUp(() -> older.forEach(repository.destination()::delete));
            },
            clock,
            progress);

    repository.requireConfig();
    Map<Share, Checkpoint> parts = checkpoints.newest(sequence, allShares(options));
    boolean isOld =
        chosen.isRepeated()
            || checkpoints.starts(sequence).stream().anyMatch(CheckpointStore.Start::isRepeated)
            || (share.count() > 1
                && snapshot.created().toInstant().isBefore(started.minus(MAX_SNAPSHOT_AGE)));
    // Another share may have written the manifest, and deleted the checkpoints.
    Optional<Manifest> manifest = manifestOf(sequence);
    run.checker().listPacks();
    parts.put(share, own);
    parts.values().removeIf(c -> !c.isComplete() || !run.canUse(c));
    if (!parts.containsKey(share)) {
      throw new BackupException(
          repository
              + " has lost packs during the backup; check the destination, and run the command again");
    }
    List<Share> missing = allShares(options).stream().filter(s -> !parts.containsKey(s)).toList();
    if (manifest.isEmpty() && missing.isEmpty()) {
      List<Checkpoint> ordered =
          allShares(options).stream().map(s -> Objects.requireNonNull(parts.get(s))).toList();
      manifest = Optional.of(toManifest(sequence, snapshot, ordered, volume));
      lock.checkHeld();
      manifests.write(new ManifestStore.Id(sequence, 0), manifest.get());
    }
    List<String> unreadable =
        SnapshotPathResolver.pathsOf(
            reader,
            run.checker()
                .check(manifest.map(Manifest::leaves).orElse(own.leaves()))
                .unreadableFiles);
    if (manifest.isPresent()) {
      cleanUp(() -> checkpoints.deleteUpTo(sequence));
      snapshots.removeBefore(snapshot, /* keepsOldest= */ !unreadable.isEmpty());
    }
    return new ShareResult(
        new Outcome(
            manifest,
            manifest.isPresent() ? List.of() : missing,
            snapshot,
            resumed.isPresent(),
            run.isIncremental(),
            own.addedBytes(),
            unreadable),
        manifest.isPresent() && isOld);
  }

  /** Builds on the newest backup whose manifest is intact. */
  private ShareRun prepare(
      List<ManifestStore.Id> backups, BackupOptions options, SnapshotInfo snapshot) {
    Optional<Manifest> previous =
        options.isFull()
            ? Optional.empty()
            : backups.reversed().stream()
                .map(manifests::readIfIntact)
                .flatMap(Optional::stream)
                .findFirst();
    ShareRun run =
        new ShareRun(
            repository,
            options,
            snapshot,
            previous,
            previous.flatMap(snapshots::of).map(SnapshotInfo::number).orElse(0));
    boolean isManifestDamaged =
        !options.isFull()
            && !backups.isEmpty()
            && previous.filter(m -> m.sequence() == backups.getLast().sequence()).isEmpty();
    if (isManifestDamaged || run.hasFoundDamage()) {
      notices.accept(
          "the previous backup in %s is damaged, so this backup stores the affected data again; run troupe backup verify"
              .formatted(repository));
    }
    return run;
  }

  private Optional<Manifest> manifestOf(long sequence) {
    return manifests.list().stream()
        .filter(id -> id.sequence() == sequence)
        .findAny()
        .map(manifests::read);
  }

  private static Manifest toManifest(
      long sequence, SnapshotInfo snapshot, List<Checkpoint> shares, VolumeDescription volume) {
    return new Manifest(
        sequence,
        snapshot.number(),
        snapshot.created().toInstant(),
        shares.stream().map(Checkpoint::leaves).toList(),
        shares.stream().mapToLong(Checkpoint::addedBytes).sum(),
        snapshot.leftOut(),
        volume);
  }

  private static List<Share> allShares(BackupOptions options) {
    int count = options.share().count();
    return IntStream.rangeClosed(1, count).mapToObj(number -> new Share(number, count)).toList();
  }

  /** A backup needs no right to delete, so a failed deletion only ends the clean-up. */
  private void cleanUp(Runnable deletion) {
    try {
      if (mayDelete) {
        deletion.run();
      }
    } catch (BackupException e) {
      mayDelete = false;
      notices.accept("old checkpoints stay until the next prune: " + e.getMessage());
    }
  }
}
