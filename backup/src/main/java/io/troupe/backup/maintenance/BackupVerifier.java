package io.troupe.backup.maintenance;

import io.troupe.backup.Progress;
import io.troupe.backup.TaskGroup;
import io.troupe.backup.catalog.CatalogItem;
import io.troupe.backup.catalog.Leaf;
import io.troupe.backup.catalog.LeafCache;
import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.catalog.ManifestStore;
import io.troupe.backup.destination.Destination;
import io.troupe.backup.repository.BlobRef;
import io.troupe.backup.repository.DamagedFileException;
import io.troupe.backup.repository.PackId;
import io.troupe.backup.repository.PackRange;
import io.troupe.backup.repository.Repository;
import io.troupe.backup.repository.RepositoryLock;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** Reads, decodes and checks every blob that a backup uses. */
public final class BackupVerifier {
  private static final int MAX_BATCH_BLOBS = 16_384;

  /** Beyond this many, a further damaged blob marks its whole pack. */
  private static final int MAX_DAMAGED_BLOBS = 100_000;

  /** A damaged or missing file, and the names of the backups that it affects. */
  public record Problem(String file, boolean isMissing, List<String> backups) {}

  /**
   * The result of a verification.
   *
   * @param checkedBytes the stored size of the checked blobs
   */
  public record Report(int backups, long checkedBytes, List<Problem> problems) {}

  private final Repository repository;
  private final ManifestStore manifests;
  private final LeafCache cache;
  private final Progress progress;
  private final Set<BlobRef> damagedBlobs = ConcurrentHashMap.newKeySet();
  private final Set<PackId> damagedPacks = ConcurrentHashMap.newKeySet();
  private final Set<PackId> missingPacks = ConcurrentHashMap.newKeySet();

  public BackupVerifier(Repository repository, Progress progress) {
    this.repository = repository;
    this.manifests = new ManifestStore(repository);
    this.cache = new LeafCache(repository);
    this.progress = progress;
  }

  public Report run(InstantSource clock) {
    try (var _ =
            RepositoryLock.acquire(
                repository.destination(), RepositoryLock.Operation.VERIFY, clock);
        TaskGroup checks =
            new TaskGroup(Math.clamp(Runtime.getRuntime().availableProcessors(), 4, 16))) {
      progress.expectBytes(
          repository.destination().list(PackId.FOLDER).stream()
              .mapToLong(Destination.StoredFile::sizeBytes)
              .sum());
      List<ManifestStore.Id> ids = manifests.list();
      List<Problem> problems = new ArrayList<>();
      List<BlobRef> batch = new ArrayList<>();
      BlobWalker walker = new BlobWalker(cache, _ -> {});
      for (ManifestStore.Id id : ids) {
        manifests
            .readIfIntact(id)
            .ifPresentOrElse(
                manifest ->
                    walker.visitNew(
                        manifest,
                        blob -> {
                          batch.add(blob);
                          if (batch.size() == MAX_BATCH_BLOBS) {
                            check(batch, checks);
                          }
                        }),
                () ->
                    problems.add(
                        new Problem(id.file(), false, List.of(Long.toString(id.sequence())))));
      }
      check(batch, checks);
      checks.awaitAll();
      if (!damagedBlobs.isEmpty() || !missingPacks.isEmpty()) {
        problems.addAll(findAffectedBackups(ids));
      }
      return new Report(ids.size(), progress.bytes(), problems);
    }
  }

  private void check(List<BlobRef> batch, TaskGroup checks) {
    PackRange.group(batch, blob -> blob).forEach(group -> checks.start(1, () -> check(group)));
    batch.clear();
  }

  private void check(PackRange.Group<BlobRef> group) {
    PackRange range;
    try {
      range = group.read(repository);
    } catch (DamagedFileException e) {
      missingPacks.add(group.pack());
      return;
    }
    for (BlobRef blob : group.items()) {
      try {
        var unused = range.content(blob);
      } catch (DamagedFileException e) {
        if (damagedBlobs.size() < MAX_DAMAGED_BLOBS) {
          damagedBlobs.add(blob);
        } else {
          damagedPacks.add(blob.pack());
        }
      }
      progress.addBytes(blob.storedBytes());
    }
  }

  private List<Problem> findAffectedBackups(List<ManifestStore.Id> ids) {
    Map<PackId, List<String>> affected = new TreeMap<>(Comparator.comparing(PackId::file));
    Map<BlobRef, Set<PackId>> previous = Map.of();
    for (ManifestStore.Id id : ids) {
      Optional<Manifest> manifest = manifests.readIfIntact(id);
      if (manifest.isEmpty()) {
        continue;
      }
      Map<BlobRef, Set<PackId>> byLeaf = new HashMap<>();
      for (Leaf leaf : manifest.get().leaves()) {
        Set<PackId> known = previous.get(leaf.blob());
        byLeaf.put(leaf.blob(), known != null ? known : faultyPacksOf(leaf));
      }
      byLeaf.values().stream()
          .flatMap(Set::stream)
          .distinct()
          .forEach(
              pack ->
                  affected
                      .computeIfAbsent(pack, _ -> new ArrayList<>())
                      .add(manifest.get().name()));
      previous = byLeaf;
    }
    return affected.entrySet().stream()
        .map(
            pack ->
                new Problem(
                    pack.getKey().file(), missingPacks.contains(pack.getKey()), pack.getValue()))
        .toList();
  }

  private Set<PackId> faultyPacksOf(Leaf leaf) {
    return isFaulty(leaf.blob())
        ? Set.of(leaf.blob().pack())
        : cache.items(leaf).stream()
            .filter(CatalogItem::isChunk)
            .map(CatalogItem::asChunk)
            .filter(this::isFaulty)
            .map(BlobRef::pack)
            .collect(Collectors.toSet());
  }

  private boolean isFaulty(BlobRef blob) {
    return missingPacks.contains(blob.pack())
        || damagedPacks.contains(blob.pack())
        || damagedBlobs.contains(blob);
  }
}
