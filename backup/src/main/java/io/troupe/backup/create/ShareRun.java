package io.troupe.backup.create;

import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.backup.Progress;
import io.troupe.backup.catalog.Catalog;
import io.troupe.backup.catalog.CatalogKey;
import io.troupe.backup.catalog.Checkpoint;
import io.troupe.backup.catalog.Leaf;
import io.troupe.backup.catalog.LeafCache;
import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.catalog.Share;
import io.troupe.backup.repository.Repository;
import io.troupe.gateway.snapshot.SnapshotReader;
import java.time.InstantSource;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * One run of one share. It decides how much of the previous backup and of the share's checkpoint it
 * can build on, and stores the rest.
 */
final class ShareRun {
  private final Repository repository;
  private final BackupOptions options;
  private final SnapshotInfo snapshot;
  private final Optional<Manifest> previous;
  private final LeafCache cache;
  private final CatalogChecker checker;
  private final CatalogChecker.Damage inherited;
  private final int since;

  /**
   * Checks the previous backup.
   *
   * @param previousSnapshot the number of that backup's snapshot, or 0 if it is gone
   */
  ShareRun(
      Repository repository,
      BackupOptions options,
      SnapshotInfo snapshot,
      Optional<Manifest> previous,
      int previousSnapshot) {
    this.repository = repository;
    this.options = options;
    this.snapshot = snapshot;
    this.previous = previous;
    this.cache = new LeafCache(repository);
    this.checker = new CatalogChecker(repository, cache);
    checker.listPacks();
    Share share = options.share();
    this.inherited =
        checker.check(
            previous
                .map(
                    m ->
                        m.shares().size() == share.count()
                            ? m.shares().get(share.number() - 1)
                            : m.leaves())
                .orElse(List.of()));
    this.since =
        previousSnapshot < snapshot.number() && inherited.isRepairable() ? previousSnapshot : 0;
  }

  CatalogChecker checker() {
    return checker;
  }

  boolean isIncremental() {
    return since != 0;
  }

  /** Whether the destination has lost something that the previous backup had stored. */
  boolean hasFoundDamage() {
    return !inherited.isIntactBefore(CatalogKey.END);
  }

  /**
   * A full run must not inherit chunks, so its checkpoints are marked with a base that no other run
   * has.
   */
  private int baseNumber() {
    return options.isFull() ? snapshot.number() : since;
  }

  /** Whether the checkpoint belongs to this backup, and its work is still stored. */
  boolean canUse(Checkpoint checkpoint) {
    // A share that was completed without --full may refer to damaged packs.
    if (checkpoint.snapshotNumber() != snapshot.number()
        || (checkpoint.since() != baseNumber() && (!checkpoint.isComplete() || options.isFull()))) {
      return false;
    }
    CatalogChecker.Damage damage = checker.check(checkpoint.leaves());
    return damage.isIntactBefore(checkpoint.position())
        && (checkpoint.isComplete() || since == 0 || damage.isRepairable());
  }

  /** Stores what the checkpoint lacks, and returns the checkpoint of the complete share. */
  Checkpoint complete(
      Optional<Checkpoint> resumed,
      SnapshotReader reader,
      Consumer<Checkpoint> save,
      InstantSource clock,
      Progress progress) {
    if (resumed.filter(Checkpoint::isComplete).isPresent()) {
      return resumed.get();
    }
    BackupBase base = new BackupBase(since, readableCatalog(), lostChunks(resumed), checker);
    try (ShareWriter writer = new ShareWriter(repository, cache, options, clock, save)) {
      Checkpoint start =
          resumed.orElseGet(
              () ->
                  new Checkpoint(
                      snapshot.number(),
                      baseNumber(),
                      CatalogKey.FIRST,
                      since == 0 ? List.of() : writer.leavesOfShare(previous.orElseThrow()),
                      0));
      return writer.write(
          start,
          pipeline ->
              new ChangeScanner(reader, base, options, start.position(), pipeline, progress)
                  .scan());
    }
  }

  private NavigableSet<CatalogKey> lostChunks(Optional<Checkpoint> resumed) {
    // After a repack, a checkpoint refers to other packs than the previous backup.
    return since == 0
        ? new TreeSet<>()
        : resumed.map(c -> checker.check(c.leaves())).orElse(inherited).chunks;
  }

  /** Returns the previous backup's catalog. The keys of its damaged leaves are absent. */
  private Catalog readableCatalog() {
    return previous
        .map(m -> new Catalog(m.shares().stream().map(this::withoutDamaged).toList(), cache))
        .orElseGet(() -> Catalog.empty(cache));
  }

  private List<Leaf> withoutDamaged(List<Leaf> leaves) {
    return leaves.stream().filter(leaf -> !inherited.leaves.contains(leaf)).toList();
  }
}
