package io.troupe.backup.maintenance;

import io.troupe.backup.catalog.Catalog;
import io.troupe.backup.catalog.CatalogItem;
import io.troupe.backup.catalog.Leaf;
import io.troupe.backup.catalog.LeafCache;
import io.troupe.backup.catalog.ManifestStore;
import io.troupe.backup.repository.DamagedFileException;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds the backups that hold the last whole copy of a file that the volume can no longer read. A
 * retention policy would remove them just when the user needs them.
 */
record WholeCopyFinder(ManifestStore manifests, LeafCache cache) {
  /** Returns those of the backups, given oldest first, that must stay for this reason. */
  Set<ManifestStore.Id> find(List<ManifestStore.Id> backups) {
    Set<ManifestStore.Id> needed = new HashSet<>();
    Set<Long> files = unreadableFiles(backups.getLast());
    for (int i = backups.size() - 2; i >= 0 && !files.isEmpty(); i--) {
      Catalog catalog = new Catalog(manifests.read(backups.get(i)).shares(), cache);
      for (Iterator<Long> remaining = files.iterator(); remaining.hasNext(); ) {
        long inode = remaining.next();
        try {
          if (catalog.inode(inode).isEmpty()) {
            remaining.remove();
          } else if (wasReadable(catalog.chunks(inode, 0))) {
            needed.add(backups.get(i));
            remaining.remove();
          }
        } catch (DamagedFileException e) {
          if (e.mayBeIntact()) {
            needed.add(backups.get(i)); // It may hold the last whole copy.
          }
          // This backup has no usable copy, but an older one may.
        }
      }
    }
    return needed;
  }

  private Set<Long> unreadableFiles(ManifestStore.Id backup) {
    Set<Long> files = new TreeSet<>();
    for (Leaf leaf : manifests.read(backup).leaves()) {
      cache.items(leaf).stream()
          .filter(item -> item.isChunk() && item.asChunk().isUnreadable())
          .forEach(item -> files.add(item.key().inode()));
    }
    return files;
  }

  private static boolean wasReadable(Iterator<CatalogItem> chunks) {
    while (chunks.hasNext()) {
      if (chunks.next().asChunk().isUnreadable()) {
        return false;
      }
    }
    return true;
  }
}
