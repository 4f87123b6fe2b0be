package io.troupe.backup.maintenance;

import io.troupe.backup.BackupException;
import io.troupe.backup.Progress;
import io.troupe.backup.catalog.AffectedPath;
import io.troupe.backup.catalog.Catalog;
import io.troupe.backup.catalog.CatalogItem;
import io.troupe.backup.catalog.Leaf;
import io.troupe.backup.catalog.LeafCache;
import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.catalog.ManifestStore;
import io.troupe.backup.catalog.TreeWalker;
import io.troupe.backup.destination.Destination;
import io.troupe.backup.repository.BlobRef;
import io.troupe.backup.repository.DamagedFileException;
import io.troupe.backup.repository.FileFault;
import io.troupe.backup.repository.PackId;
import io.troupe.backup.repository.Repository;
import io.troupe.backup.repository.RepositoryLock;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Reads, decodes and checks every blob that a backup uses, and names the affected paths. */
public final class BackupVerifier {
  /** A file that cannot be used, and the names of the backups that it affects, if any. */
  public record Problem(String file, FileFault fault, List<String> backups) {
    /** Whether this stands for the data that the volume could not read, and for no real file. */
    public boolean isUnreadableData() {
      return file.equals(PackId.NONE.file());
    }
  }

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

  public BackupVerifier(Repository repository, Progress progress) {
    this.repository = repository;
    this.manifests = new ManifestStore(repository);
    this.cache = new LeafCache(repository);
    this.progress = progress;
  }

  /**
   * Checks all backups.
   *
   * @param onAffected receives a backup's name with each path that a restore of it would report
   * @throws BackupException if the repository has no backup
   */
  public Report run(InstantSource clock, BiConsumer<String, AffectedPath> onAffected) {
    try (var _ =
            RepositoryLock.acquire(
                repository.destination(), RepositoryLock.Operation.VERIFY, clock);
        BlobChecker checker = new BlobChecker(repository, progress)) {
      progress.expectBytes(
          repository.destination().list(PackId.FOLDER).stream()
              .mapToLong(Destination.StoredFile::sizeBytes)
              .sum());
      List<ManifestStore.Id> ids = manifests.list();
      if (ids.isEmpty()) {
        throw new BackupException(
            repository
                + " holds no complete backup; if it is a copy, copy manifests/ too, and otherwise run troupe backup create");
      }
      List<Problem> problems = new ArrayList<>();
      repository
          .configFaults()
          .forEach(e -> problems.add(new Problem(e.file(), e.fault(), List.of())));
      // The checker may be able to read a leaf whose chunks the walker had to skip.
      BlobWalker walker = new BlobWalker(cache, (leaf, _) -> checker.markDamaged(leaf));
      for (ManifestStore.Id id : ids) {
        try {
          walker.visitNew(manifests.read(id), checker::add);
        } catch (DamagedFileException e) {
          problems.add(new Problem(e.file(), e.fault(), List.of(Long.toString(id.sequence()))));
        }
      }
      if (checker.awaitFaultyPack().isPresent()) {
        problems.addAll(findAffectedBackups(ids, checker));
      }
      Set<String> affected =
          problems.stream().flatMap(p -> p.backups().stream()).collect(Collectors.toSet());
      for (ManifestStore.Id id : affected.isEmpty() ? List.<ManifestStore.Id>of() : ids) {
        Optional<Manifest> manifest = manifests.readIfIntact(id);
        if (manifest.isEmpty()) {
          onAffected.accept(
              Long.toString(id.sequence()), new AffectedPath("/", AffectedPath.Loss.FILE));
        } else if (affected.contains(manifest.get().name())) {
          findAffectedPaths(
              manifest.get(), checker, path -> onAffected.accept(manifest.get().name(), path));
        }
      }
      return new Report(ids.size(), progress.bytes(), problems);
    }
  }

  private void findAffectedPaths(
      Manifest manifest, BlobChecker checker, Consumer<AffectedPath> onAffected) {
    Catalog catalog = new Catalog(manifest.shares(), cache);
    new TreeWalker(manifest, cache, onAffected)
        .forEach(
            entry -> {
              if (entry.saved().attributes().isRegular()
                  && hasFaults(catalog.chunks(entry.inode(), 0), checker)) {
                onAffected.accept(new AffectedPath(entry.path(), AffectedPath.Loss.FILE));
              }
            });
  }

  private static boolean hasFaults(Iterator<CatalogItem> chunks, BlobChecker checker) {
    while (chunks.hasNext()) {
      if (checker.isFaulty(chunks.next().asChunk())) {
        return true;
      }
    }
    return false;
  }

  private List<Problem> findAffectedBackups(List<ManifestStore.Id> ids, BlobChecker checker) {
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
        byLeaf.put(leaf.blob(), known != null ? known : faultyPacksOf(leaf, checker));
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
                new Problem(pack.getKey().file(), checker.faultOf(pack.getKey()), pack.getValue()))
        .toList();
  }

  private Set<PackId> faultyPacksOf(Leaf leaf, BlobChecker checker) {
    return checker.isFaulty(leaf.blob())
        ? Set.of(leaf.blob().pack())
        : cache.items(leaf).stream()
            .filter(CatalogItem::isChunk)
            .map(CatalogItem::asChunk)
            .filter(checker::isFaulty)
            .map(BlobRef::pack)
            .collect(Collectors.toSet());
  }
}
