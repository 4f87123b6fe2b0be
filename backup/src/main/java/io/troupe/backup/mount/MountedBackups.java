package io.troupe.backup.mount;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.backup.catalog.Catalog;
import io.troupe.backup.catalog.LeafCache;
import io.troupe.backup.catalog.ManifestStore;
import io.troupe.backup.repository.Repository;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeMap;

/**
 * The backups that a mount shows, and the inode numbers of their files. Thread-safe.
 *
 * <p>The upper half of a mount's inode number stands for a backup and the upper half of the saved
 * number. The lower half is unchanged.
 */
final class MountedBackups {
  private static final Duration MAX_AGE = Duration.ofSeconds(10);

  /** A manifest can be large, so only those in use stay in memory. */
  private static final int MAX_CATALOGS = 8;

  /** What the root directory shows of a backup. */
  record Backup(ManifestStore.Id id, Name name, FileTime time) {}

  /** An inode of a backup, by its saved number. */
  record Location(long sequence, long inode) {}

  private final ManifestStore manifests;
  private final LeafCache cache;
  private final InstantSource clock;
  private final List<Location> prefixes = new ArrayList<>();
  private final Map<Location, Integer> prefixNumbers = new HashMap<>();
  private final SequencedMap<ManifestStore.Id, Catalog> catalogs =
      new LinkedHashMap<>(MAX_CATALOGS, 0.75f, true);
  private Map<Long, Backup> backups = Map.of();
  private Instant listed = Instant.MIN;

  MountedBackups(Repository repository, InstantSource clock) {
    this.manifests = new ManifestStore(repository);
    this.cache = new LeafCache(repository);
    this.clock = clock;
  }

  /** Returns the backups whose manifests are intact, oldest first. */
  synchronized List<Backup> list() {
    if (listed.plus(MAX_AGE).isBefore(clock.instant())) {
      refresh();
    }
    return List.copyOf(backups.values());
  }

  synchronized void refresh() {
    Map<Long, Backup> current = new TreeMap<>();
    for (ManifestStore.Id id : manifests.list()) {
      Optional.ofNullable(backups.get(id.sequence()))
          .filter(known -> known.id().equals(id))
          .or(
              () ->
                  manifests
                      .readIfIntact(id)
                      .map(m -> new Backup(id, Name.of(m.name()), FileTime.of(m.time()))))
          .ifPresent(backup -> current.put(id.sequence(), backup));
    }
    backups = current;
    listed = clock.instant();
  }

  /** Returns a backup's catalog; fails with ESTALE if the backup has been pruned. */
  synchronized Catalog catalog(long sequence) {
    Backup backup = backups.get(sequence);
    if (backup == null) {
      throw new FsException(Errno.ESTALE, "the backup was pruned");
    }
    Catalog catalog =
        catalogs.computeIfAbsent(
            backup.id(), id -> new Catalog(manifests.read(id).shares(), cache));
    if (catalogs.size() > MAX_CATALOGS) {
      catalogs.pollFirstEntry();
    }
    return catalog;
  }

  synchronized long numberOf(long sequence, long savedInode) {
    long prefix =
        prefixNumbers.computeIfAbsent(
            new Location(sequence, savedInode >>> 32),
            added -> {
              prefixes.add(added);
              return prefixes.size();
            });
    return (prefix << 32) | (savedInode & 0xffff_ffffL);
  }

  synchronized Location locate(long number) {
    long index = (number >>> 32) - 1;
    if (index < 0 || index >= prefixes.size()) {
      throw new FsException(Errno.ESTALE, "");
    }
    Location prefix = prefixes.get((int) index);
    return new Location(prefix.sequence(), (prefix.inode() << 32) | (number & 0xffff_ffffL));
  }
}
