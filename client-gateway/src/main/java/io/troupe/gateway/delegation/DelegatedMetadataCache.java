package io.troupe.gateway.delegation;

import io.troupe.actors.delegation.DelegationCacheKeys;
import io.troupe.actors.delegation.DelegationRecall;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.VolumeCommand;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * The metadata that a client caches under its delegations. It caches what the client reads or
 * changes during a delegation lease, unless a recall or one of its own changes comes between
 * request and reply. The caller must check that the lease is still valid. No I/O, no clock.
 * Confined to the gateway actor, except for {@link #publishedAttributes}, {@link #publishedEntry}
 * and {@link #isOwnDirectory}.
 */
final class DelegatedMetadataCache {
  /** The target of a name that is not cached. */
  static final long UNKNOWN = -1;

  private final DelegatedMetadataTable table = new DelegatedMetadataTable();
  private final CacheInvalidationStamps stamps;

  /** The logical time at which each partition's lease began. */
  private final Map<Integer, Long> leaseStartStamps = new HashMap<>();

  /** The changes in flight that remove names. */
  private final Set<InFlightMetadataChange> removals = new LinkedHashSet<>();

  /** The number of buffered changes for each cache key. */
  private final Map<Long, Integer> deferred = new HashMap<>();

  private final Set<DelegationClientSafetyRule> rules;
  private final AtomicInteger blindChanges = new AtomicInteger();

  /** The keys whose change has ended, until the table has its result. */
  private volatile List<Long> endingKeys = List.of();

  /**
   * Attributes cached before this stamp are invalid; see {@link InFlightMetadataChange#isBlind}.
   */
  private volatile long blindStamp;

  /** When the last change ended that went straight to an MRC, which may not have synced it. */
  private long unbufferedStamp;

  DelegatedMetadataCache(Set<DelegationClientSafetyRule> rules) {
    this.rules = rules;
    this.stamps = new CacheInvalidationStamps(rules);
  }

  // ---- leases and recalls

  /** Drops the partition's entries. Only replies to later requests are cached. */
  void beginLease(int partition) {
    endLease(partition);
    leaseStartStamps.put(partition, stamps.next());
  }

  void endLease(int partition) {
    leaseStartStamps.remove(partition);
    table.invalidatePartition(partition);
    removals.forEach(this::markBlind);
  }

  void onRecall(DelegationRecall recall) {
    for (long cacheKey : recall.subjects()) {
      stamps.recalled(cacheKey);
      table.invalidate(cacheKey);
      markBlindIfAffected(cacheKey);
    }
    for (long file : recall.alone()) {
      stamps.recalled(file);
      table.inode(file).ifPresent(DelegatedMetadataCache::markShared);
    }
  }

  private static void markShared(DelegatedMetadataTable.Inode inode) {
    inode.soleWriterSince = 0;
    inode.isExclusive = false;
    inode.isClaimed = false;
  }

  /** The name may refer to another inode by the time that it is removed. */
  private void markBlindIfAffected(long cacheKey) {
    for (InFlightMetadataChange change : removals) {
      if (change.names.stream().anyMatch(p -> p.subject() == cacheKey)) {
        markBlind(change);
      }
    }
  }

  private void markBlind(InFlightMetadataChange change) {
    if (!change.isBlind) {
      change.isBlind = true;
      blindChanges.incrementAndGet();
    }
  }

  // ---- cache lookups

  Optional<Attributes> attributes(long inode) {
    return blindChanges.get() > 0 || stamps.isChanging(inode)
        ? Optional.empty()
        : table.inode(inode).filter(i -> i.stamp > blindStamp).map(i -> i.attributes);
  }

  /** Like {@link #attributes}, for any thread. */
  Optional<Attributes> publishedAttributes(long inode) {
    return isSettled(inode) ? attributes(inode) : Optional.empty();
  }

  /** Like {@link #entry}, for any thread. */
  long publishedEntry(long directory, Name name) {
    return isSettled(DelegationCacheKeys.ofName(directory, name))
        ? entry(directory, name)
        : UNKNOWN;
  }

  /** Whether this client created the directory, and has known all its names ever since. */
  boolean isOwnDirectory(long directory) {
    return table.inode(directory).filter(d -> d.isOwnDirectory).isPresent();
  }

  /**
   * Whether the table has the results of all changes of the key that have begun so far. The order
   * of the checks is the order in which a change passes the two states.
   */
  private boolean isSettled(long cacheKey) {
    return !stamps.isChanging(cacheKey) && !endingKeys.contains(cacheKey);
  }

  /** Returns the logical time at which the inode's valid attributes were cached. */
  OptionalLong attributesStamp(long inode) {
    return attributes(inode).isEmpty()
        ? OptionalLong.empty()
        : OptionalLong.of(table.inode(inode).orElseThrow().stamp);
  }

  /** Resolves a name by its own delegation; returns 0 if it does not exist, or {@link #UNKNOWN}. */
  long entry(long directory, Name name) {
    return stamps.isChanging(DelegationCacheKeys.ofName(directory, name))
        ? UNKNOWN
        : table.entry(directory, name).map(DelegatedMetadataTable.Entry::inode).orElse(UNKNOWN);
  }

  /** Like {@link #entry}, but also uses a completely cached directory to detect missing names. */
  long target(long directory, Name name) {
    if (!name.isValidEntry() || stamps.isChanging(DelegationCacheKeys.ofName(directory, name))) {
      return UNKNOWN;
    }
    long inode = entry(directory, name);
    return inode == UNKNOWN && table.inode(directory).filter(d -> d.isComplete).isPresent()
        ? 0
        : inode;
  }

  /**
   * Returns a page of a listing, if all its entries are cached.
   *
   * @param hasLease whether the lease of an inode's partition is valid; an entry may be in another
   *     partition than its directory
   */
  Optional<DirectoryPage> page(
      long directory, long afterCookie, int maxEntries, LongPredicate hasLease) {
    Optional<DirectoryPage> page =
        listing(directory)
            .filter(l -> !stamps.isChanging(directory) && hasLease.test(directory))
            .flatMap(
                l ->
                    l.page(
                        afterCookie,
                        maxEntries,
                        n -> entry(directory, n),
                        inode -> attributes(inode).filter(a -> hasLease.test(inode))));
    page.ifPresent(p -> recordListingPositions(directory, p));
    return page;
  }

  /** A change of an unknown inode may have moved the directory, and with it "..". */
  private Optional<CachedDirectoryListing> listing(long directory) {
    return table
        .inode(directory)
        .map(d -> d.listing)
        .filter(l -> blindChanges.get() == 0 && l.stamp > blindStamp);
  }

  /**
   * As {@link #target}, for a lookup. The kernel caches a miss only under the delegation of the
   * name, so a name that is missing from a listing is {@link #UNKNOWN} when it is soon asked for
   * again.
   */
  long lookup(long directory, Name name, LongSupplier nanoClock) {
    long inode = target(directory, name);
    return inode == 0
            && entry(directory, name) == UNKNOWN
            && listing(directory)
                .filter(l -> l.isRepeatedMiss(name, nanoClock.getAsLong()))
                .isPresent()
        ? UNKNOWN
        : inode;
  }

  /**
   * Records an open; returns empty unless the file is in a cached listing and has no buffered
   * changes.
   */
  Optional<DirectoryScanOpenEvent> recordOpen(long file) {
    return table
        .inode(file)
        .flatMap(
            i ->
                listing(i.listedIn)
                    .map(
                        l ->
                            new DirectoryScanOpenEvent(
                                i.listedIn, i.cookie, l.recordOpen(i.cookie))))
        .filter(open -> open.openedInPass() > 0 && isCleanCachedFile(file));
  }

  /** See {@link CachedDirectoryListing#beginPass}. */
  void beginPass(long directory) {
    listing(directory).ifPresent(CachedDirectoryListing::beginPass);
  }

  /** Whether the inode is a cached regular file without buffered changes. */
  private boolean isCleanCachedFile(long inode) {
    return attributes(inode).filter(Attributes::isRegular).isPresent() && !isDeferred(inode);
  }

  /**
   * Returns the entries that the current pass over a directory has not opened, in the listing's
   * order.
   */
  FilePrefetchCandidates unopened(long directory, long afterCookie) {
    Set<Long> files = new LinkedHashSet<>();
    List<Long> directories = new ArrayList<>();
    for (Name name : listing(directory).map(l -> l.unopened(afterCookie)).orElse(List.of())) {
      long inode = entry(directory, name);
      if (isCleanCachedFile(inode)) {
        files.add(inode);
      } else if (directories.size() < FilePrefetchCandidates.MAX_DIRECTORIES
          && listing(inode).isPresent()) {
        directories.add(inode);
      }
    }
    return new FilePrefetchCandidates(List.copyOf(files), directories);
  }

  boolean lacksXattr(long inode, Name xattr, boolean isInherited) {
    return !stamps.isChanging(inode)
        && table
            .inode(inode)
            .filter(i -> !i.addedXattrs.contains(xattr))
            .filter(
                i -> (i.hasOnlyInheritedXattrs && !isInherited) || i.missingXattrs.contains(xattr))
            .isPresent();
  }

  /** Returns the names of all extended attributes of an inode, if they are known. */
  Optional<List<Name>> xattrNames(long inode) {
    return table
        .inode(inode)
        .filter(_ -> !stamps.isChanging(inode))
        .filter(
            i ->
                i.hasOnlyInheritedXattrs
                    && i.missingXattrs.containsAll(DelegatedMetadataTable.ACLS))
        .map(i -> i.addedXattrs);
  }

  long soleWriterSince(long inode) {
    return table.inode(inode).map(i -> i.soleWriterSince).orElse(0L);
  }

  boolean isExclusive(long inode) {
    return table.inode(inode).filter(i -> i.isExclusive).isPresent();
  }

  private void markSoleWriter(DelegatedMetadataTable.Inode file) {
    if (file.soleWriterSince == 0) {
      file.soleWriterSince = stamps.next();
    }
  }

  // ---- buffered changes

  Optional<DelegatedMetadataTable.Inode> cachedInode(long inode) {
    return table.inode(inode);
  }

  /** Whether a directory is known to have no entries. */
  boolean isEmpty(long directory) {
    return !stamps.isChanging(directory)
        && table.inode(directory).filter(d -> d.isComplete).isPresent()
        && !table.hasNames(directory);
  }

  boolean isClaimed(long inode) {
    return table.inode(inode).filter(i -> i.isClaimed).isPresent();
  }

  /** Whether acquiring an exclusive delegation would allow changes of the inode to be buffered. */
  boolean lacksClaim(long inode) {
    return inode > 0
        && (attributes(inode).isPresent()
            ? !isClaimed(inode)
            : blindChanges.get() == 0 && !stamps.isChanging(inode) && !isDeferred(inode));
  }

  /** Returns sibling files on which exclusive delegations could be requested too. */
  List<Long> claimableSiblings(long directory, Name name, int max) {
    return table.siblings(directory, name, max).stream()
        .filter(
            inode ->
                lacksClaim(inode) && attributes(inode).filter(Attributes::isDirectory).isEmpty())
        .toList();
  }

  /** Records the exclusive delegations that the MRC has granted. */
  void onClaimed(int partition, long stamp, List<Attributes> inodes) {
    for (Attributes a : inodes) {
      if (isDelegated(partition, a.inode(), stamp) && stamps.isUnchangedSince(a.inode(), stamp)) {
        cacheIfCurrent(partition, stamp, a);
        table.insert(a.inode()).isClaimed = true;
      }
    }
  }

  void dropClaims(int partition) {
    table.inodesOf(partition).forEach(inode -> inode.isClaimed = false);
  }

  /** Applies a buffered change to the cache; {@link #onFlushed} follows. */
  void applyLocally(PredictedMetadataChange change) {
    long stamp = stamps.next();
    change.subjects().forEach(cacheKey -> deferred.merge(cacheKey, 1, Integer::sum));
    change.entries.forEach(e -> table.insertOwnChange(e.directory(), e.name(), e.inode()));
    for (Attributes a : change.inodes) {
      putAttributes(a, stamp);
      table.insert(a.inode()).bufferedStamp = stamp;
      if (a.nlink() == 0) {
        table.insert(a.inode()).attributes = null; // only the MRC knows whether it still exists
      }
    }
    if (change.change() instanceof BufferedMetadataChange.AddXattr added) {
      DelegatedMetadataTable.Inode inode = table.insert(added.inode());
      inode.addedXattrs =
          Stream.concat(inode.addedXattrs.stream(), Stream.of(added.name())).toList();
    }
    if (change.change() instanceof BufferedMetadataChange.Make creation) {
      DelegatedMetadataTable.Inode inode =
          initNewInode(change.attributes(), creation.parent(), stamp);
      inode.isClaimed = true;
      if (creation.xlocs().isPresent()) {
        markSoleWriter(inode);
        inode.isExclusive = true;
      }
      inode.creator = change.cost().map(cost -> new Caller(cost.scope().uid(), cost.scope().gid()));
      inode.missingXattrs = DelegatedMetadataTable.ACLS;
    }
  }

  private DelegatedMetadataTable.Inode initNewInode(Attributes a, long parent, long stamp) {
    DelegatedMetadataTable.Inode inode = table.insert(a.inode());
    inode.hasOnlyInheritedXattrs = true;
    inode.isComplete = a.isDirectory();
    inode.isOwnDirectory = a.isDirectory();
    inode.listing = a.isDirectory() ? CachedDirectoryListing.ofNewDirectory(stamp, parent) : null;
    return inode;
  }

  /** See {@link DelegationClient#isSynced}. */
  boolean isSynced(long inode) {
    return attributes(inode).isPresent()
        && !isDeferred(inode)
        && table
            .inode(inode)
            .filter(i -> i.isClaimed && i.stamp == i.bufferedStamp && i.stamp > unbufferedStamp)
            .isPresent();
  }

  boolean isDeferred(long cacheKey) {
    return deferred.containsKey(cacheKey);
  }

  /**
   * Records that the MRC has applied a change of each key. Replies to earlier requests may lack it.
   */
  void onFlushed(List<Long> cacheKeys) {
    for (Long cacheKey : cacheKeys) {
      deferred.computeIfPresent(cacheKey, (s, n) -> n > 1 ? n - 1 : null);
      stamps.changed(cacheKey);
    }
  }

  /** Whether the MRC's reply to a request with that stamp is still current for the key. */
  private boolean isCurrent(long cacheKey, long stamp) {
    return stamps.isUnchangedSince(cacheKey, stamp)
        && !(isDeferred(cacheKey) && rules.contains(DelegationClientSafetyRule.MIND_DEFERRED));
  }

  // ---- reads

  /** Returns the stamp for a request that is about to be sent. */
  long stamp() {
    return stamps.next();
  }

  /** Whether a request to that partition with that stamp earns a delegation on the inode. */
  private boolean isDelegated(int requested, long inode, long stamp) {
    return PartitionId.numberOf(inode) == requested && isInCurrentLease(inode, stamp);
  }

  private boolean isInCurrentLease(long inode, long stamp) {
    return leaseStartStamps.getOrDefault(PartitionId.numberOf(inode), Long.MAX_VALUE) < stamp;
  }

  /** Caches the reply to a read or an open. */
  void onReadReply(int partition, long stamp, VolumeCommand.Asked command, Result<?> reply) {
    if (reply instanceof Result.Failed<?> f) {
      cacheMiss(partition, stamp, command, f.errno());
      return;
    }
    switch (reply.orThrow()) {
      case Attributes a -> {
        cacheIfCurrent(partition, stamp, a);
        if (command instanceof VolumeCommand.Lookup c) {
          cacheIfCurrent(partition, stamp, c.parent(), c.name(), a.inode());
        }
      }
      case AttributesAndLayout d -> {
        cacheIfCurrent(partition, stamp, d.attributes());
        table
            .inode(d.attributes().inode())
            .filter(
                file ->
                    d.hasNoOtherOpener()
                        && file.soleWriterSince != 0
                        && file.soleWriterSince < stamp)
            .ifPresent(
                file -> {
                  file.isExclusive = true;
                  file.mayHaveSilentOpener = !d.hasNoSilentOpener();
                });
      }
      case DirectoryPage page when command instanceof VolumeCommand.ReadDirectory c -> {
        for (DirectoryEntry e : page.entries()) {
          cacheIfCurrent(partition, stamp, e.attributes());
          cacheIfCurrent(partition, stamp, c.inode(), e.name(), e.attributes().inode());
        }
        if (c.fromName().isEmpty()) {
          cacheListing(partition, stamp, c, page);
        }
      }
      default -> {}
    }
  }

  /** Every change of a name changes its directory, so that delegation covers absent names. */
  private void cacheListing(
      int partition, long stamp, VolumeCommand.ReadDirectory requested, DirectoryPage page) {
    long directory = requested.inode();
    if (!isDelegated(partition, directory, stamp)
        || !isCurrent(directory, stamp)
        || page.entries().stream()
            .anyMatch(e -> entry(directory, e.name()) != e.attributes().inode())) {
      return;
    }
    long after = Math.max(0, requested.afterCookie());
    CachedDirectoryListing listing =
        listing(directory)
            .filter(l -> l.reaches(after))
            .orElseGet(() -> new CachedDirectoryListing(stamp, page.parent(), after));
    listing.add(page);
    DelegatedMetadataTable.Inode inode = table.insert(directory);
    inode.listing = listing;
    inode.isComplete |= listing.isWholeDirectory();
    recordListingPositions(directory, page);
  }

  private void recordListingPositions(long directory, DirectoryPage page) {
    for (DirectoryEntry e : page.entries()) {
      table
          .inode(e.attributes().inode())
          .ifPresent(
              i -> {
                i.listedIn = directory;
                i.cookie = e.cookie();
              });
    }
  }

  private void cacheMiss(int partition, long stamp, VolumeCommand.Asked command, Errno errno) {
    if (command instanceof VolumeCommand.Lookup c && errno == Errno.ENOENT) {
      cacheIfCurrent(partition, stamp, c.parent(), c.name(), 0);
    } else if (command instanceof VolumeCommand.GetXattr c
        && errno == Errno.ENODATA
        && isDelegated(partition, c.inode(), stamp)
        && isCurrent(c.inode(), stamp)) {
      table.insert(c.inode()).addMissingXattr(c.name());
    }
  }

  private void cacheIfCurrent(int partition, long stamp, Attributes a) {
    if (isDelegated(partition, a.inode(), stamp) && isCurrent(a.inode(), stamp)) {
      putAttributes(a, stamp);
    }
  }

  private void cacheIfCurrent(int partition, long stamp, long directory, Name name, long inode) {
    if (name.isValidEntry()
        && isDelegated(partition, directory, stamp)
        && isCurrent(DelegationCacheKeys.ofName(directory, name), stamp)) {
      table.insert(directory, name, inode);
    }
  }

  private void putAttributes(Attributes a, long stamp) {
    DelegatedMetadataTable.Inode inode = table.insert(a.inode());
    inode.attributes = a;
    inode.stamp = stamp;
  }

  // ---- own changes

  /** Registers a change before its first attempt; {@link #endChange} follows. */
  InFlightMetadataChange beginChange(int partition, VolumeCommand.Change command) {
    InFlightMetadataChange change =
        new InFlightMetadataChange(Optional.of(command), partition, stamps.next());
    switch (command) {
      case VolumeCommand.CreateFile c -> addName(change, c.parent(), c.name());
      case VolumeCommand.MakeNode c -> addName(change, c.parent(), c.name());
      case VolumeCommand.MakeDirectory c -> addName(change, c.parent(), c.name());
      case VolumeCommand.MakeSymlink c -> addName(change, c.parent(), c.name());
      case VolumeCommand.Unlink c -> addName(change, c.parent(), c.name());
      case VolumeCommand.RemoveDirectory c -> addName(change, c.parent(), c.name());
      case VolumeCommand.Link c -> {
        addName(change, c.newParent(), c.newName());
        addInode(change, c.inode());
      }
      case VolumeCommand.Rename c -> {
        addName(change, c.parent(), c.name());
        addName(change, c.newParent(), c.newName());
      }
      case VolumeCommand.SetAttributes c -> addInode(change, c.inode());
      case VolumeCommand.ReportSize c -> {
        addInode(change, c.inode());
        change.isByExclusiveWriter = isExclusive(c.inode());
      }
      case VolumeCommand.SetXattr c -> addInode(change, c.inode());
      case VolumeCommand.RemoveXattr c -> addInode(change, c.inode());
      case VolumeCommand.Retire _, VolumeCommand.TrashChange _ -> {} // no holder sends these
    }
    return register(change);
  }

  /** Like {@link #beginChange}, for a truncate. */
  InFlightMetadataChange beginTruncate(long inode) {
    InFlightMetadataChange change =
        new InFlightMetadataChange(Optional.empty(), PartitionId.numberOf(inode), stamps.next());
    addInode(change, inode);
    return register(change);
  }

  private void addName(InFlightMetadataChange change, long directory, Name name) {
    long target = target(directory, name);
    change.names.add(new InFlightMetadataChange.EntryName(directory, name));
    change.targets.add(target);
    addInode(change, directory);
    if (change.removesNames() && target != UNKNOWN && target != 0) {
      addInode(change, target);
    }
  }

  private void addInode(InFlightMetadataChange change, long inode) {
    change.inodes.put(inode, attributes(inode));
  }

  private InFlightMetadataChange register(InFlightMetadataChange change) {
    change.names.forEach(p -> markBlindIfAffected(p.subject()));
    if (change.removesNames()) {
      removals.add(change);
      if (change.targets.contains(UNKNOWN)) {
        markBlind(change);
      }
    }
    if (!change.isReport()) {
      change.subjects().forEach(stamps::beginChange);
    }
    return change;
  }

  /**
   * Handles the final reply to a change.
   *
   * @param isFirst whether it is the reply to the first attempt; a Volume may answer a retry from
   *     its stored results, without granting delegations
   */
  void endChange(InFlightMetadataChange change, Result<?> reply, boolean isFirst) {
    List<Long> cacheKeys = change.subjects();
    endingKeys = cacheKeys;
    unbufferedStamp = stamps.next();
    if (!change.isReport()) {
      cacheKeys.forEach(stamps::endChange);
    }
    Optional<MetadataCacheUpdate> after =
        isFirst && reply instanceof Result.Ok<?>
            ? Optional.of(MetadataCacheUpdate.of(change, reply.orThrow()))
            : Optional.empty();
    for (int i = 0; i < change.names.size(); i++) {
      InFlightMetadataChange.EntryName p = change.names.get(i);
      long inode = after.isPresent() ? after.get().targets().get(i) : UNKNOWN;
      boolean isKnown =
          inode != UNKNOWN
              && isInCurrentLease(p.directory(), change.stamp)
              && stamps.isUnchangedSince(p.subject(), change.stamp);
      if (isKnown
          && (PartitionId.numberOf(p.directory()) == change.partition
              || table.entry(p.directory(), p.name()).isPresent())) {
        table.insertOwnChange(p.directory(), p.name(), inode);
      } else {
        table.invalidate(p.subject());
        table.markIncomplete(p.directory());
      }
    }
    change
        .inodes
        .keySet()
        .forEach(inode -> table.inode(inode).ifPresent(i -> invalidateChanged(i, change)));
    change.targets.forEach(table::dropListing); // a directory that was moved or removed
    after.ifPresent(a -> cacheResult(change, a));
    cacheKeys.forEach(stamps::changed);
    removals.remove(change);
    if (change.isBlind) {
      blindStamp = stamps.next(); // before other threads can see the attributes again
      blindChanges.decrementAndGet();
    }
    endingKeys = List.of();
  }

  private static void invalidateChanged(
      DelegatedMetadataTable.Inode inode, InFlightMetadataChange change) {
    inode.attributes = null;
    VolumeCommand.Change command = change.command.orElse(null);
    if (command instanceof VolumeCommand.SetXattr
        || (command instanceof VolumeCommand.RemoveXattr c
            && inode.addedXattrs.contains(c.name()))) {
      inode.addedXattrs = List.of();
      inode.hasOnlyInheritedXattrs = false;
      inode.missingXattrs = List.of();
    }
    inode.isClaimed &= !change.mayChangeInheritance();
  }

  private void cacheResult(InFlightMetadataChange change, MetadataCacheUpdate after) {
    after.attributes().forEach(a -> cacheIfCurrent(change.partition, change.stamp, a));
    after
        .created()
        .filter(
            a ->
                isDelegated(change.partition, a.inode(), change.stamp)
                    && stamps.isUnchangedSince(a.inode(), change.stamp))
        .ifPresent(
            a -> {
              putAttributes(a, change.stamp);
              var unused = initNewInode(a, change.names.getFirst().directory(), change.stamp);
            });
    after
        .written()
        .filter(
            file ->
                change.requestsSoleWriter
                    && isDelegated(change.partition, file, change.stamp)
                    && !stamps.isRecalledSince(file, change.stamp))
        .ifPresent(
            file -> {
              DelegatedMetadataTable.Inode inode = table.insert(file);
              markSoleWriter(inode);
              inode.isExclusive |= after.created().isPresent();
            });
  }
}
