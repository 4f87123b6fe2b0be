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
import io.troupe.backup.repository.DamagedFileException;
import io.troupe.backup.repository.PackId;
import io.troupe.backup.repository.Repository;
import io.troupe.backup.repository.RepositoryLock;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Removes the backups that a retention policy does not keep, deletes unused packs, and repacks
 * those that are less than half used.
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
   */
  public record Outcome(List<String> removed, int kept, int repackedPacks, long freedBytes) {}

  private record Dated(ManifestStore.Id id, String name, Instant time) {}

  private static final class Usage {
    long bytes;
    long blobs;
  }

  private final Repository repository;
  private final Destination destination;
  private final ManifestStore manifests;
  private final LeafCache cache;
  private final Progress progress;

  public BackupPruner(Repository repository, Progress progress) {
    this.repository = repository;
    this.destination = repository.destination();
    this.manifests = new ManifestStore(repository);
    this.cache = new LeafCache(repository);
    this.progress = progress;
  }

  /** Returns the names of the backups that a prune would remove. */
  public List<String> expiredNames(RetentionPolicy policy) {
    return policy.expired(backups(), Dated::time).stream().map(Dated::name).toList();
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

  public Outcome run(RetentionPolicy policy, InstantSource clock) {
    try (RepositoryLock lock =
        RepositoryLock.acquire(destination, RepositoryLock.Operation.PRUNE, clock)) {
      return prune(policy, lock);
    } catch (DamagedFileException e) {
      throw new BackupException(
          "the prune has stopped, because %s in %s is %s; run troupe backup verify, and remove the affected backups by deleting their files in manifests/"
              .formatted(e.file(), repository, e.isMissing() ? "missing" : "damaged"),
          e);
    }
  }

  private Outcome prune(RetentionPolicy policy, RepositoryLock lock) {
    List<Dated> all = backups();
    List<Dated> expired = policy.expired(all, Dated::time);
    Set<Dated> removed = Set.copyOf(expired);
    List<ManifestStore.Id> kept =
        all.stream().filter(backup -> !removed.contains(backup)).map(Dated::id).toList();
    long newest = all.isEmpty() ? 0 : all.getLast().id().sequence();
    // Nothing is deleted unless the catalogs of the remaining backups are readable.
    Map<PackId, Usage> usage = usageOf(kept);
    CheckpointStore checkpoints = new CheckpointStore(repository);
    Set<PackId> unfinished;
    try {
      unfinished = packsOf(checkpoints.after(newest));
    } catch (DamagedFileException e) {
      throw new BackupException(
          "the prune has stopped, because an unfinished backup needs %s in %s, which is %s; delete the files in checkpoints/, so that this backup starts again"
              .formatted(e.file(), repository, e.isMissing() ? "missing" : "damaged"),
          e);
    }
    long bytesBefore = totalBytes();
    deleteManifestsExcept(kept, lock);
    checkpoints.deleteUpTo(newest);
    destination.deleteIncompleteFiles();
    int repacked = 0;
    // A round replaces leaves, which can leave their packs sparse for the next round.
    for (Set<PackId> sparse = sweep(usage, unfinished, lock);
        !sparse.isEmpty();
        sparse = sweep(usage, unfinished, lock)) {
      kept = new Repacker(repository, cache, lock, progress).repack(kept, sparse);
      repacked += sparse.size();
      deleteManifestsExcept(kept, lock);
      usage = usageOf(kept);
    }
    return new Outcome(
        expired.stream().map(Dated::name).toList(),
        kept.size(),
        repacked,
        bytesBefore - totalBytes());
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
    BlobWalker walker =
        new BlobWalker(
            cache,
            e -> {
              throw e;
            });
    for (ManifestStore.Id id : backups) {
      walker.visitNew(
          manifests.read(id),
          blob -> {
            Usage pack = usage.computeIfAbsent(blob.pack(), _ -> new Usage());
            pack.bytes += blob.storedBytes();
            pack.blobs++;
          });
    }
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

  /** Deletes the unused packs, and returns those that the next round repacks. */
  private Set<PackId> sweep(Map<PackId, Usage> usage, Set<PackId> unfinished, RepositoryLock lock) {
    Set<PackId> sparse = new HashSet<>();
    long movedBlobs = 0;
    long movedBytes = 0;
    for (Destination.StoredFile file : destination.list(PackId.FOLDER)) {
      Optional<PackId> pack = PackId.ofFile(file.name()).filter(id -> !unfinished.contains(id));
      if (pack.isEmpty()) {
        continue;
      }
      Usage used = usage.get(pack.get());
      if (used == null) {
        lock.checkHeld();
        destination.delete(file.name());
        progress.addFile();
      } else if (2 * used.bytes < file.sizeBytes()
          && movedBlobs < MAX_MOVED_BLOBS
          && movedBytes < MAX_MOVED_BYTES) {
        sparse.add(pack.get());
        movedBlobs += used.blobs;
        movedBytes += used.bytes;
      }
    }
    return sparse;
  }
}
