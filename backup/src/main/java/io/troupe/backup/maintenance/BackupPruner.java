package io.troupe.backup.maintenance;

import io.troupe.actors.snapshot.RetentionPolicy;
import io.troupe.backup.BackupException;
import io.troupe.backup.Progress;
import io.troupe.backup.catalog.CatalogItem;
import io.troupe.backup.catalog.Checkpoint;
import io.troupe.backup.catalog.CheckpointStore;
import io.troupe.backup.catalog.Leaf;
import io.troupe.backup.catalog.LeafCache;
import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.catalog.ManifestStore;
import io.troupe.backup.destination.Destination;
import io.troupe.backup.destination.DestinationFullException;
import io.troupe.backup.repository.DamagedFileException;
import io.troupe.backup.repository.PackId;
import io.troupe.backup.repository.Repository;
import io.troupe.backup.repository.RepositoryLock;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Removes the backups that a retention policy does not keep, deletes unused packs, and repacks
 * those that are less than half used. It deletes nothing before it has checked the backups that
 * stay.
 */
public final class BackupPruner {
  /** Bounds the table of moved blobs, at about 150 MB. */
  private static final int MAX_MOVED_BLOBS = 500_000;

  /** Bounds the extra space that a round needs before it frees any. */
  private static final long MAX_MOVED_BYTES = 4L << 30;

  /**
   * The result of a prune.
   *
   * @param removed the names of the removed backups
   * @param freedBytes by how much the packs have shrunk
   * @param damagedPacks the files that could not be repacked, because a used blob is damaged or
   *     archived
   */
  public record Outcome(
      List<String> removed,
      int kept,
      int repackedPacks,
      long freedBytes,
      List<String> damagedPacks) {}

  private record Dated(ManifestStore.Id id, String name, Instant time) {}

  /**
   * What a prune does, once its checks have passed.
   *
   * @param newest the sequence number of the newest backup, or 0
   * @param unfinished the packs of the checkpoints
   */
  private record Plan(
      List<Dated> expired,
      List<ManifestStore.Id> kept,
      long newest,
      Map<PackId, Usage> usage,
      Set<PackId> unfinished) {}

  private static final class Usage {
    long bytes;
    long blobs;
    long end;
  }

  private final Repository repository;
  private final Destination destination;
  private final ManifestStore manifests;
  private final LeafCache cache;
  private final Progress progress;
  private final Set<PackId> damagedPacks = new HashSet<>();

  public BackupPruner(Repository repository, Progress progress) {
    this.repository = repository;
    this.destination = repository.destination();
    this.manifests = new ManifestStore(repository);
    this.cache = new LeafCache(repository);
    this.progress = progress;
  }

  /**
   * Returns the names of the backups that a prune would remove, and fails where its checks would.
   * It takes no lock, so it works on a read-only destination and during a backup.
   */
  public List<String> expiredNames(RetentionPolicy policy, boolean isForced) {
    try {
      return plan(policy, isForced).expired().stream().map(Dated::name).toList();
    } catch (DamagedFileException e) {
      throw stoppedBy(e);
    }
  }

  private List<Dated> expired(List<Dated> all, RetentionPolicy policy) {
    List<Dated> expired = policy.expired(all, Dated::time);
    if (expired.isEmpty()) {
      return expired;
    }
    Set<ManifestStore.Id> needed =
        new WholeCopyFinder(manifests, cache).find(all.stream().map(Dated::id).toList());
    return expired.stream().filter(backup -> !needed.contains(backup.id())).toList();
  }

  private List<Dated> backups() {
    return manifests.list().stream()
        .map(
            id -> {
              Manifest manifest = manifests.read(id);
              return new Dated(id, manifest.name(), manifest.time());
            })
        .toList();
  }

  /**
   * Prunes the repository.
   *
   * @param isForced whether to go on although file data of the remaining backups is damaged or
   *     missing, or no backup remains
   */
  public Outcome run(RetentionPolicy policy, boolean isForced, InstantSource clock) {
    try (RepositoryLock lock =
        RepositoryLock.acquire(destination, RepositoryLock.Operation.PRUNE, clock)) {
      return prune(plan(policy, isForced), isForced, lock);
    } catch (DamagedFileException e) {
      throw stoppedBy(e);
    }
  }

  private BackupException stoppedBy(DamagedFileException e) {
    return new BackupException(
        "the prune has stopped, because %s in %s is %s; %s"
            .formatted(
                e.file(),
                repository,
                e.fault().label(),
                remedy(
                    e,
                    "run troupe backup verify, and remove the affected backups by deleting their files in manifests/")),
        e);
  }

  private static String remedy(DamagedFileException e, String ifLost) {
    return e.fault()
        .remedy(
            e.mayBeIntact()
                ? "check the destination, and if the file stays unreadable, " + ifLost
                : ifLost);
  }

  private Plan plan(RetentionPolicy policy, boolean isForced) {
    List<Dated> all = backups();
    List<Dated> expired = expired(all, policy);
    Set<Dated> removed = Set.copyOf(expired);
    List<ManifestStore.Id> kept =
        all.stream().filter(backup -> !removed.contains(backup)).map(Dated::id).toList();
    long newest = all.isEmpty() ? 0 : all.getLast().id().sequence();
    // Nothing is deleted unless the catalogs of the remaining backups are readable.
    Map<PackId, Usage> usage = usageOf(kept);
    Set<PackId> unfinished;
    try {
      unfinished = packsOf(new CheckpointStore(repository).after(newest));
    } catch (DamagedFileException e) {
      throw new BackupException(
          "the prune has stopped, because an unfinished backup needs %s in %s, which is %s; %s"
              .formatted(
                  e.file(),
                  repository,
                  e.fault().label(),
                  remedy(e, "delete the files in checkpoints/, so that this backup starts again")),
          e);
    }
    if (!isForced) {
      if (all.isEmpty() && !unfinished.containsAll(listPacks().keySet())) {
        throw new BackupException(
            "the prune has deleted nothing, because %s has packs but no complete backup; if it is a copy, copy manifests/ too, and otherwise finish a backup first, or delete the packs with --force"
                .formatted(repository));
      }
      checkPacksExist(usage);
      checkSuccessors(all, removed);
    }
    return new Plan(expired, kept, newest, usage, unfinished);
  }

  private Outcome prune(Plan plan, boolean isForced, RepositoryLock lock) {
    List<ManifestStore.Id> kept = plan.kept();
    Map<PackId, Usage> usage = plan.usage();
    Set<PackId> unfinished = plan.unfinished();
    CheckpointStore checkpoints = new CheckpointStore(repository);
    long bytesBefore = totalBytes();
    deleteManifestsExcept(kept, lock);
    checkpoints.deleteUpTo(plan.newest());
    checkpoints.deleteDamaged();
    destination.deleteIncompleteFiles();
    int repacked = 0;
    long maxPacks = Integer.MAX_VALUE;
    // A round replaces leaves, which can leave their packs sparse for the next round.
    for (Set<PackId> round = nextRound(sweep(usage, unfinished, lock), usage, maxPacks);
        !round.isEmpty();
        round = nextRound(sweep(usage, unfinished, lock), usage, maxPacks)) {
      try {
        kept =
            new Repacker(repository, cache, lock, progress, damagedPacks::add).repack(kept, round);
        usage = usageOf(kept);
        if (!isForced) {
          checkPacksExist(usage);
        }
        repacked += (int) round.stream().filter(pack -> !damagedPacks.contains(pack)).count();
        maxPacks = Math.min(Integer.MAX_VALUE, 2 * maxPacks);
      } catch (DestinationFullException e) {
        maxPacks = round.size() / 2;
        if (maxPacks == 0) {
          deleteManifestsExcept(kept, lock);
          var unused = sweep(usage, unfinished, lock);
          throw new DestinationFullException(
              "%s has no room to repack even one pack; the expired backups are removed, and the others are intact: free some space or keep fewer backups, and run the command again"
                  .formatted(destination),
              e);
        }
      }
      // After a failed round, this deletes its revisions, so that the sweep frees its packs.
      deleteManifestsExcept(kept, lock);
    }
    return new Outcome(
        plan.expired().stream().map(Dated::name).toList(),
        kept.size(),
        repacked,
        bytesBefore - totalBytes(),
        damagedPacks.stream().map(PackId::file).sorted().toList());
  }

  private static Usage usedPart(Map<PackId, Usage> usage, PackId pack) {
    return Objects.requireNonNull(usage.get(pack));
  }

  /** Returns the size of each pack. */
  private Map<PackId, Long> listPacks() {
    Map<PackId, Long> sizes = new HashMap<>();
    for (Destination.StoredFile file : destination.list(PackId.FOLDER)) {
      PackId.ofFile(file.name()).ifPresent(pack -> sizes.put(pack, file.sizeBytes()));
    }
    return sizes;
  }

  private void checkPacksExist(Map<PackId, Usage> usage) {
    Map<PackId, Long> sizes = listPacks();
    usage.forEach(
        (pack, used) -> {
          if (sizes.getOrDefault(pack, 0L) < used.end) {
            throw neededPackIs(sizes.containsKey(pack) ? "truncated" : "missing", pack);
          }
        });
  }

  /**
   * Reads the data by which a remaining backup differs from any of the expired ones just before it,
   * so that a damaged backup never replaces a whole one. Damage in the shared data affects both
   * alike.
   */
  private void checkSuccessors(List<Dated> all, Set<Dated> removed) {
    try (BlobChecker checker = new BlobChecker(repository, progress)) {
      BlobWalker walker = new BlobWalker(cache);
      List<ManifestStore.Id> replaced = new ArrayList<>();
      for (Dated backup : all) {
        if (removed.contains(backup)) {
          replaced.add(backup.id());
        } else if (!replaced.isEmpty()) {
          walker.visitNotInAll(
              manifests.read(backup.id()),
              replaced.stream().map(manifests::read),
              blob -> {
                if (!blob.isUnreadable()) {
                  checker.add(blob);
                }
              });
          replaced.clear();
        }
      }
      Optional<PackId> faulty = checker.awaitFaultyPack();
      if (faulty.isPresent()) {
        throw neededPackIs(checker.faultOf(faulty.get()).label(), faulty.get());
      }
    }
  }

  private BackupException neededPackIs(String state, PackId pack) {
    return new BackupException(
        "the prune has stopped, because a remaining backup needs %s in %s, which is %s; troupe backup verify lists the affected paths: copy the file back, or make a backup with --full and then prune with --force"
            .formatted(pack.file(), repository, state));
  }

  private long totalBytes() {
    return destination.list(PackId.FOLDER).stream()
        .mapToLong(Destination.StoredFile::sizeBytes)
        .sum();
  }

  private void deleteManifestsExcept(List<ManifestStore.Id> kept, RepositoryLock lock) {
    Set<ManifestStore.Id> current = Set.copyOf(kept);
    for (ManifestStore.Id id : manifests.allRevisions()) {
      if (!current.contains(id)) {
        lock.checkHeld();
        destination.delete(id.file());
      }
    }
  }

  private Map<PackId, Usage> usageOf(List<ManifestStore.Id> backups) {
    Map<PackId, Usage> usage = new HashMap<>();
    BlobWalker walker = new BlobWalker(cache);
    for (ManifestStore.Id id : backups) {
      walker.visitNew(
          manifests.read(id),
          blob -> {
            Usage pack = usage.computeIfAbsent(blob.pack(), _ -> new Usage());
            pack.bytes += blob.storedBytes();
            pack.blobs++;
            pack.end = Math.max(pack.end, blob.end());
          });
    }
    usage.remove(PackId.NONE);
    return usage;
  }

  /** These packs stay as they are, so that an interrupted backup can continue. */
  private Set<PackId> packsOf(List<Checkpoint> checkpoints) {
    Set<PackId> packs = new HashSet<>();
    for (Checkpoint checkpoint : checkpoints) {
      for (Leaf leaf : checkpoint.leaves()) {
        packs.add(leaf.blob().pack());
        cache.items(leaf).stream()
            .filter(CatalogItem::isChunk)
            .forEach(chunk -> packs.add(chunk.asChunk().pack()));
      }
    }
    return packs;
  }

  /** Deletes the unused packs, and returns those that are less than half used. */
  private List<PackId> sweep(
      Map<PackId, Usage> usage, Set<PackId> unfinished, RepositoryLock lock) {
    List<PackId> sparse = new ArrayList<>();
    listPacks()
        .forEach(
            (pack, sizeBytes) -> {
              if (unfinished.contains(pack)) {
                return;
              }
              Usage used = usage.get(pack);
              if (used == null) {
                lock.checkHeld();
                destination.delete(pack.file());
                progress.addFile();
              } else if (2 * used.bytes < sizeBytes && !damagedPacks.contains(pack)) {
                sparse.add(pack);
              }
            });
    return sparse;
  }

  /** Selects the packs that need the least room first, because a full destination has little. */
  private static Set<PackId> nextRound(
      List<PackId> sparse, Map<PackId, Usage> usage, long maxPacks) {
    sparse.sort(Comparator.comparingLong(pack -> usedPart(usage, pack).bytes));
    Set<PackId> round = new HashSet<>();
    long movedBlobs = 0;
    long movedBytes = 0;
    for (PackId pack : sparse) {
      if (round.size() >= maxPacks
          || movedBlobs >= MAX_MOVED_BLOBS
          || movedBytes >= MAX_MOVED_BYTES) {
        break;
      }
      round.add(pack);
      movedBlobs += usedPart(usage, pack).blobs;
      movedBytes += usedPart(usage, pack).bytes;
    }
    return round;
  }
}
