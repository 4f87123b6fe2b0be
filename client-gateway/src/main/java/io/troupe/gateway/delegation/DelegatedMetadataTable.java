package io.troupe.gateway.delegation;

import io.troupe.actors.delegation.DelegationCacheKeys;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores the inodes and names on which a client holds delegations. The MRCs bound their number with
 * recalls. Only the gateway actor changes the table. Other threads may read the immutable entries
 * and attributes.
 */
final class DelegatedMetadataTable {
  static final List<Name> ACLS =
      List.of(Name.of("system.posix_acl_access"), Name.of("system.posix_acl_default"));

  private static final int MAX_MISSING_XATTRS = 4;

  /** The cached state of one inode. */
  static final class Inode {
    volatile @Nullable Attributes attributes;

    /** The logical time at which the attributes were cached. Written after them. */
    volatile long stamp;

    /** The stamp at which this client became the sole writer of the file; 0 while it is not. */
    long soleWriterSince;

    /** No other client had the file open at some time since then, and so none has now. */
    boolean isExclusive;

    /** The MRC has ignored a silent session when it confirmed {@link #isExclusive}. */
    boolean mayHaveSilentOpener;

    /** This client has an exclusive delegation, and may buffer changes of the inode. */
    boolean isClaimed;

    /** The stamp of the last buffered change of the inode, or 0. */
    long bufferedStamp;

    /** Whether the inode is a directory whose names are all cached. */
    boolean isComplete;

    /** Whether the directory has been complete ever since this client created it. */
    volatile boolean isOwnDirectory;

    /** The cached part of a directory's listing. */
    @Nullable CachedDirectoryListing listing;

    /** The directory whose listing has shown this inode last, or 0, and the cookie there. */
    long listedIn;

    long cookie;

    /** The inode has no attributes but those from its directory, and {@link #addedXattrs}. */
    boolean hasOnlyInheritedXattrs;

    /** The attributes that buffered changes have set. They override {@link #missingXattrs}. */
    List<Name> addedXattrs = List.of();

    /** The inode's owner in the cluster's numbering, if a buffered change created it. */
    Optional<Caller> creator = Optional.empty();

    List<Name> missingXattrs = List.of();

    void addMissingXattr(Name xattr) {
      if (missingXattrs.size() < MAX_MISSING_XATTRS && !missingXattrs.contains(xattr)) {
        missingXattrs = Stream.concat(missingXattrs.stream(), Stream.of(xattr)).toList();
      }
    }
  }

  /**
   * A cached directory entry.
   *
   * @param inode 0 if the name does not exist
   */
  record Entry(long directory, Name name, long inode) {}

  private final Map<Long, Inode> inodes = new ConcurrentHashMap<>();

  /**
   * Keyed by {@link DelegationCacheKeys#directoryPrefix} of the directory, and then by cache key.
   * No inner map is empty.
   */
  private final Map<Long, NavigableMap<Long, Entry>> entries = new ConcurrentHashMap<>();

  private NavigableMap<Long, Entry> namesIn(long directory) {
    return entries.getOrDefault(
        DelegationCacheKeys.directoryPrefix(directory), Collections.emptyNavigableMap());
  }

  Optional<Inode> inode(long inode) {
    return Optional.ofNullable(inodes.get(inode));
  }

  Stream<Inode> inodesOf(int partition) {
    return inodes.entrySet().stream()
        .filter(e -> PartitionId.numberOf(e.getKey()) == partition)
        .map(Map.Entry::getValue);
  }

  Inode insert(long inode) {
    return inodes.computeIfAbsent(inode, i -> new Inode());
  }

  void insert(long directory, Name name, long inode) {
    Entry other =
        entries
            .computeIfAbsent(
                DelegationCacheKeys.directoryPrefix(directory),
                first -> new ConcurrentSkipListMap<>())
            .put(DelegationCacheKeys.ofName(directory, name), new Entry(directory, name, inode));
    if (other != null && !matches(other, directory, name)) {
      markIncomplete(other.directory());
    }
  }

  Optional<Entry> entry(long directory, Name name) {
    return Optional.ofNullable(namesIn(directory).get(DelegationCacheKeys.ofName(directory, name)))
        .filter(e -> matches(e, directory, name));
  }

  private static boolean matches(Entry e, long directory, Name name) {
    return e.directory() == directory && e.name().equals(name);
  }

  /**
   * Returns the inodes of up to that many names of a directory, starting at one name and wrapping
   * around.
   */
  List<Long> siblings(long directory, Name name, int max) {
    long cacheKey = DelegationCacheKeys.ofName(directory, name);
    List<Long> found = new ArrayList<>();
    for (Map<Long, Entry> part :
        List.of(namesIn(directory).tailMap(cacheKey), namesIn(directory).headMap(cacheKey))) {
      for (Iterator<Entry> i = part.values().iterator(); i.hasNext() && found.size() < max; ) {
        found.add(i.next().inode());
      }
    }
    return found;
  }

  /** Whether any cached name of the directory exists. */
  boolean hasNames(long directory) {
    return namesIn(directory).values().stream()
        .anyMatch(e -> e.directory() == directory && e.inode() != 0);
  }

  void markIncomplete(long directory) {
    Inode inode = inodes.get(directory);
    if (inode != null) {
      inode.isOwnDirectory = false;
      inode.isComplete = false;
      inode.listing = null;
    }
  }

  /** Caches a name that this client has changed. */
  void insertOwnChange(long directory, Name name, long inode) {
    insert(directory, name, inode);
    Inode parent = inodes.get(directory);
    if (parent != null
        && parent.listing != null
        && !parent.listing.applyOwnChange(name, inode != 0)) {
      parent.listing = null;
    }
  }

  void dropListing(long directory) {
    inode(directory).ifPresent(d -> d.listing = null);
  }

  void invalidate(long cacheKey) {
    inodes.remove(cacheKey);
    DelegationCacheKeys.prefixOf(cacheKey)
        .ifPresent(
            first ->
                entries.computeIfPresent(
                    first,
                    (same, names) -> {
                      Entry gone = names.remove(cacheKey);
                      if (gone != null) {
                        markIncomplete(gone.directory());
                      }
                      return names.isEmpty() ? null : names;
                    }));
  }

  void invalidatePartition(int partition) {
    inodes.keySet().removeIf(inode -> PartitionId.numberOf(inode) == partition);
    for (Map<Long, Entry> names : entries.values()) {
      names.values().removeIf(e -> PartitionId.numberOf(e.directory()) == partition);
    }
    entries.values().removeIf(Map::isEmpty);
  }
}
