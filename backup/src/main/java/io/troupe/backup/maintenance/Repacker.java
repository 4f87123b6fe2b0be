package io.troupe.backup.maintenance;

import io.troupe.backup.Progress;
import io.troupe.backup.catalog.CatalogItem;
import io.troupe.backup.catalog.Leaf;
import io.troupe.backup.catalog.LeafCache;
import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.catalog.ManifestStore;
import io.troupe.backup.repository.BlobRef;
import io.troupe.backup.repository.DamagedFileException;
import io.troupe.backup.repository.PackId;
import io.troupe.backup.repository.PackRange;
import io.troupe.backup.repository.PackWriter;
import io.troupe.backup.repository.Repository;
import io.troupe.backup.repository.RepositoryLock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Copies the used blobs out of some packs, and writes new revisions of the manifests that refer to
 * the copies. It deletes nothing.
 */
final class Repacker {
  private final Repository repository;
  private final ManifestStore manifests;
  private final LeafCache cache;
  private final RepositoryLock lock;
  private final Progress progress;
  private final Consumer<PackId> onDamaged;
  private final Map<BlobRef, BlobRef> copies = new HashMap<>();

  /**
   * Creates a repacker for one round.
   *
   * @param onDamaged receives the packs with a damaged blob, which stays where it is
   */
  Repacker(
      Repository repository,
      LeafCache cache,
      RepositoryLock lock,
      Progress progress,
      Consumer<PackId> onDamaged) {
    this.repository = repository;
    this.manifests = new ManifestStore(repository);
    this.cache = cache;
    this.lock = lock;
    this.progress = progress;
    this.onDamaged = onDamaged;
  }

  /** Returns the current revisions of the backups, which use no intact blob of the packs. */
  List<ManifestStore.Id> repack(List<ManifestStore.Id> backups, Set<PackId> packs) {
    copyBlobs(backups, packs);
    List<ManifestStore.Id> current = new ArrayList<>();
    Map<Leaf, Leaf> previous = Map.of();
    try (PackWriter leafPacks = new PackWriter(repository, PackWriter.PACK_BYTES)) {
      for (ManifestStore.Id id : backups) {
        Manifest manifest = manifests.read(id);
        Map<Leaf, Leaf> replacements = new HashMap<>();
        for (Leaf leaf : manifest.leaves()) {
          Leaf known = previous.get(leaf);
          replacements.put(leaf, known != null ? known : replace(leaf, leafPacks));
        }
        previous = replacements;
        Manifest revised =
            manifest.withShares(
                manifest.shares().stream()
                    .map(
                        leaves ->
                            leaves.stream()
                                .map(leaf -> replacements.getOrDefault(leaf, leaf))
                                .toList())
                    .toList());
        if (revised.equals(manifest)) {
          current.add(id);
        } else {
          leafPacks.flush();
          lock.checkHeld();
          manifests.write(id.nextRevision(), revised);
          current.add(id.nextRevision());
        }
      }
    }
    return current;
  }

  private void copyBlobs(List<ManifestStore.Id> backups, Set<PackId> packs) {
    Set<BlobRef> used = new LinkedHashSet<>();
    BlobWalker walker = new BlobWalker(cache);
    backups.forEach(
        id ->
            walker.visitNew(
                manifests.read(id),
                blob -> {
                  if (packs.contains(blob.pack())) {
                    used.add(blob);
                  }
                }));
    try (PackWriter writer = new PackWriter(repository, PackWriter.PACK_BYTES)) {
      for (PackRange.Group<BlobRef> group : PackRange.group(used, blob -> blob)) {
        PackRange range;
        try {
          range = group.read(repository);
        } catch (DamagedFileException e) {
          onDamaged.accept(group.pack());
          continue;
        }
        for (BlobRef blob : group.items()) {
          try {
            copies.put(
                blob, writer.addStored(range.stored(blob), blob.contentBytes(), blob.hash()));
          } catch (DamagedFileException e) {
            onDamaged.accept(group.pack());
          }
          progress.addBytes(blob.storedBytes());
        }
      }
      writer.flush();
    }
  }

  private Leaf replace(Leaf leaf, PackWriter leafPacks) {
    List<CatalogItem> items = cache.items(leaf);
    if (items.stream().noneMatch(item -> item.isChunk() && copies.containsKey(item.asChunk()))) {
      return leaf.movedTo(copyOf(leaf.blob()));
    }
    return Leaf.write(
        items.stream()
            .map(
                item ->
                    item.isChunk()
                        ? new CatalogItem(item.key(), copyOf(item.asChunk()).toBytes())
                        : item)
            .toList(),
        leafPacks);
  }

  private BlobRef copyOf(BlobRef blob) {
    return copies.getOrDefault(blob, blob);
  }
}
