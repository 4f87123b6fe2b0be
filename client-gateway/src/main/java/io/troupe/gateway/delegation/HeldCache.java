package io.troupe.gateway.delegation;

import io.troupe.actors.delegation.Deferred;
import io.troupe.actors.delegation.Recall;
import io.troupe.actors.delegation.Subjects;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.FileDescription;
import io.troupe.actors.volume.VolumeCommand;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/**
 * The metadata that a client caches under its delegations. It caches what the client reads or
 * changes during a delegation lease, unless a recall or one of its own changes comes between
 * request and reply. The caller must check that the lease is still valid. Not thread-safe; no I/O,
 * no clock.
 */
final class HeldCache {
  /** The target of a name that is not cached. */
  static final long UNKNOWN = -1;

  private final Held held = new Held();
  private final Stamps stamps;

  /** The logical time at which each partition's lease began. */
  private final Map<Integer, Long> terms = new HashMap<>();

  /** The changes in flight that remove names. */
  private final Set<OwnChange> removals = new LinkedHashSet<>();

  /** The number of buffered changes for each cache key. */
  private final Map<Long, Integer> deferred = new HashMap<>();

  private final Set<Rule> rules;
  private int blindChanges;

  /** Attributes cached before this stamp are invalid; see {@link OwnChange#isBlind}. */
  private long blindStamp;

  HeldCache(Set<Rule> rules) {
    this.rules = rules;
    this.stamps = new Stamps(rules);
  }

  // ---- leases and recalls

  /** Drops the partition's entries. Only replies to later requests are cached. */
  void termBegins(int partition) {
    termEnds(partition);
    terms.put(partition, stamps.next());
  }

  void termEnds(int partition) {
    terms.remove(partition);
    held.forgetPartition(partition);
    removals.forEach(this::blind);
  }

  void recalled(Recall recall) {
    for (long subject : recall.subjects()) {
      stamps.recalled(subject);
      held.forget(subject);
      blindIfAt(subject);
    }
    for (long file : recall.alone()) {
      stamps.recalled(file);
      held.inode(file).ifPresent(HeldCache::shared);
    }
  }

  private static void shared(Held.Inode inode) {
    inode.aloneSince = 0;
    inode.isExclusive = false;
    inode.isClaimed = false;
  }

  /** The name may refer to another inode by the time that it is removed. */
  private void blindIfAt(long subject) {
    for (OwnChange change : removals) {
      if (change.places.stream().anyMatch(p -> p.subject() == subject)) {
        blind(change);
      }
    }
  }

  private void blind(OwnChange change) {
    if (!change.isBlind) {
      change.isBlind = true;
      blindChanges++;
    }
  }

  // ---- cache lookups

  Optional<Attributes> attributes(long inode) {
    return blindChanges > 0 || stamps.isChanging(inode)
        ? Optional.empty()
        : held.inode(inode).filter(i -> i.stamp > blindStamp).map(i -> i.attributes);
  }

  /** Resolves a name by its own delegation; returns 0 if it does not exist, or {@link #UNKNOWN}. */
  long entry(long directory, Name name) {
    return stamps.isChanging(Subjects.ofName(directory, name))
        ? UNKNOWN
        : held.entry(directory, name).map(Held.Entry::inode).orElse(UNKNOWN);
  }

  /** Like {@link #entry}, but also uses a completely cached directory to detect missing names. */
  long target(long directory, Name name) {
    if (!name.isValidEntry() || stamps.isChanging(Subjects.ofName(directory, name))) {
      return UNKNOWN;
    }
    long inode = entry(directory, name);
    return inode == UNKNOWN && held.inode(directory).filter(d -> d.isComplete).isPresent()
        ? 0
        : inode;
  }

  /**
   * Returns a page of a listing, if all its entries are cached.
   *
   * @param isInTerm whether the lease of an inode's partition is valid; an entry may be in another
   *     partition than its directory
   */
  Optional<DirectoryPage> page(
      long directory, long afterCookie, int maxEntries, LongPredicate isInTerm) {
    Optional<DirectoryPage> page =
        listing(directory)
            .filter(l -> !stamps.isChanging(directory) && isInTerm.test(directory))
            .flatMap(
                l ->
                    l.page(
                        afterCookie,
                        maxEntries,
                        n -> entry(directory, n),
                        inode -> attributes(inode).filter(a -> isInTerm.test(inode))));
    page.ifPresent(p -> shownIn(directory, p));
    return page;
  }

  /** A change of an unknown inode may have moved the directory, and with it "..". */
  private Optional<HeldListing> listing(long directory) {
    return held.inode(directory)
        .map(d -> d.listing)
        .filter(l -> blindChanges == 0 && l.stamp > blindStamp);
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
                .filter(l -> l.missesAgain(name, nanoClock.getAsLong()))
                .isPresent()
        ? UNKNOWN
        : inode;
  }

  /**
   * Records an open; returns empty unless the file is in a cached listing and has no buffered
   * changes.
   */
  Optional<ListedOpen> noteOpen(long file) {
    return held.inode(file)
        .flatMap(
            i ->
                listing(i.listedIn)
                    .map(l -> new ListedOpen(i.listedIn, i.cookie, l.noteOpen(i.cookie))))
        .filter(open -> open.openedInPass() > 0 && isSettledFile(file));
  }

  /** See {@link HeldListing#beginPass}. */
  void beginPass(long directory) {
    listing(directory).ifPresent(HeldListing::beginPass);
  }

  /** Whether the inode is a cached regular file without buffered changes. */
  private boolean isSettledFile(long inode) {
    return attributes(inode).filter(Attributes::isRegular).isPresent() && !isDeferred(inode);
  }

  /**
   * Returns the entries that the current pass over a directory has not opened, in the listing's
   * order.
   */
  Unopened unopened(long directory, long afterCookie) {
    Set<Long> files = new LinkedHashSet<>();
    List<Long> directories = new ArrayList<>();
    for (Name name : listing(directory).map(l -> l.unopened(afterCookie)).orElse(List.of())) {
      long inode = entry(directory, name);
      if (isSettledFile(inode)) {
        files.add(inode);
      } else if (directories.size() < Unopened.MAX_DIRECTORIES && listing(inode).isPresent()) {
        directories.add(inode);
      }
    }
    return new Unopened(List.copyOf(files), directories);
  }

  boolean misses(long inode, Name xattr, boolean isInherited) {
    return !stamps.isChanging(inode)
        && held.inode(inode)
            .filter(i -> (i.isBare && !isInherited) || i.missingXattrs.contains(xattr))
            .isPresent();
  }

  long aloneSince(long inode) {
    return held.inode(inode).map(i -> i.aloneSince).orElse(0L);
  }

  boolean isExclusive(long inode) {
    return held.inode(inode).filter(i -> i.isExclusive).isPresent();
  }

  private void becomesSoleWriter(Held.Inode file) {
    if (file.aloneSince == 0) {
      file.aloneSince = stamps.next();
    }
  }

  // ---- buffered changes

  Optional<Held.Inode> held(long inode) {
    return held.inode(inode);
  }

  /** Whether a directory is known to have no entries. */
  boolean isEmpty(long directory) {
    return !stamps.isChanging(directory)
        && held.inode(directory).filter(d -> d.isComplete).isPresent()
        && !held.hasNames(directory);
  }

  boolean isClaimed(long inode) {
    return held.inode(inode).filter(i -> i.isClaimed).isPresent();
  }

  /** Whether acquiring an exclusive delegation would allow changes of the inode to be buffered. */
  boolean lacksClaim(long inode) {
    return inode > 0
        && (attributes(inode).isPresent()
            ? !isClaimed(inode)
            : blindChanges == 0 && !stamps.isChanging(inode) && !isDeferred(inode));
  }

  /** Returns sibling files on which exclusive delegations could be requested too. */
  List<Long> beside(long directory, Name name, int most) {
    return held.beside(directory, name, most).stream()
        .filter(
            inode ->
                lacksClaim(inode) && attributes(inode).filter(Attributes::isDirectory).isEmpty())
        .toList();
  }

  /** Records the exclusive delegations that the MRC has granted. */
  void claimed(int partition, long stamp, List<Attributes> inodes) {
    for (Attributes a : inodes) {
      if (isGiven(partition, a.inode(), stamp) && stamps.isQuietSince(a.inode(), stamp)) {
        seen(partition, stamp, a);
        held.enter(a.inode()).isClaimed = true;
      }
    }
  }

  void dropClaims(int partition) {
    held.inodesOf(partition).forEach(inode -> inode.isClaimed = false);
  }

  /** Applies a buffered change to the cache; {@link #handedOver} follows. */
  void deferred(Foreseen change) {
    long stamp = stamps.next();
    change.subjects().forEach(subject -> deferred.merge(subject, 1, Integer::sum));
    change.entries.forEach(e -> held.enterOwn(e.directory(), e.name(), e.inode()));
    for (Attributes a : change.inodes) {
      enter(a, stamp);
      if (a.nlink() == 0) {
        held.enter(a.inode()).attributes = null; // only the MRC knows whether it still exists
      }
    }
    if (change.change() instanceof Deferred.Make made) {
      Held.Inode inode = born(change.attributes(), made.parent(), stamp);
      inode.isClaimed = true;
      if (made.xlocs().isPresent()) {
        becomesSoleWriter(inode);
        inode.isExclusive = true;
      }
      inode.creator = change.cost().map(cost -> new Caller(cost.scope().uid(), cost.scope().gid()));
      inode.missingXattrs = Held.ACLS;
    }
  }

  private Held.Inode born(Attributes a, long parent, long stamp) {
    Held.Inode inode = held.enter(a.inode());
    inode.isBare = true;
    inode.isComplete = a.isDirectory();
    inode.listing = a.isDirectory() ? HeldListing.ofNewDirectory(stamp, parent) : null;
    return inode;
  }

  boolean isDeferred(long subject) {
    return deferred.containsKey(subject);
  }

  /**
   * Records that the MRC has applied a change of each key. Replies to earlier requests may lack it.
   */
  void handedOver(List<Long> subjects) {
    for (Long subject : subjects) {
      deferred.computeIfPresent(subject, (s, n) -> n > 1 ? n - 1 : null);
      stamps.changed(subject);
    }
  }

  /** Whether the MRC's reply to a request with that stamp is still current for the key. */
  private boolean isCurrent(long subject, long stamp) {
    return stamps.isQuietSince(subject, stamp)
        && !(isDeferred(subject) && rules.contains(Rule.MIND_DEFERRED));
  }

  // ---- reads

  /** Returns the stamp for a request that is about to be sent. */
  long stamp() {
    return stamps.next();
  }

  /** Whether a request to that partition with that stamp earns a delegation on the inode. */
  private boolean isGiven(int asked, long inode, long stamp) {
    return PartitionId.numberOf(inode) == asked && isOfTerm(inode, stamp);
  }

  private boolean isOfTerm(long inode, long stamp) {
    return terms.getOrDefault(PartitionId.numberOf(inode), Long.MAX_VALUE) < stamp;
  }

  /** Caches the reply to a read or an open. */
  void read(int partition, long stamp, VolumeCommand.Asked command, Result<?> answer) {
    if (answer instanceof Result.Failed<?> f) {
      missed(partition, stamp, command, f.errno());
      return;
    }
    switch (answer.orThrow()) {
      case Attributes a -> {
        seen(partition, stamp, a);
        if (command instanceof VolumeCommand.Lookup c) {
          seen(partition, stamp, c.parent(), c.name(), a.inode());
        }
      }
      case FileDescription d -> {
        seen(partition, stamp, d.attributes());
        held.inode(d.attributes().inode())
            .filter(file -> d.hasNoOtherOpener() && file.aloneSince != 0 && file.aloneSince < stamp)
            .ifPresent(file -> file.isExclusive = true);
      }
      case DirectoryPage page when command instanceof VolumeCommand.ReadDirectory c -> {
        for (DirectoryEntry e : page.entries()) {
          seen(partition, stamp, e.attributes());
          seen(partition, stamp, c.inode(), e.name(), e.attributes().inode());
        }
        listed(partition, stamp, c, page);
      }
      default -> {}
    }
  }

  /** Every change of a name changes its directory, so that delegation covers absent names. */
  private void listed(
      int partition, long stamp, VolumeCommand.ReadDirectory asked, DirectoryPage page) {
    long directory = asked.inode();
    if (!isGiven(partition, directory, stamp)
        || !isCurrent(directory, stamp)
        || page.entries().stream()
            .anyMatch(e -> entry(directory, e.name()) != e.attributes().inode())) {
      return;
    }
    long after = Math.max(0, asked.afterCookie());
    HeldListing listing =
        listing(directory)
            .filter(l -> l.reaches(after))
            .orElseGet(() -> new HeldListing(stamp, page.parent(), after));
    listing.add(page);
    Held.Inode inode = held.enter(directory);
    inode.listing = listing;
    inode.isComplete |= listing.isWholeDirectory();
    shownIn(directory, page);
  }

  private void shownIn(long directory, DirectoryPage page) {
    for (DirectoryEntry e : page.entries()) {
      held.inode(e.attributes().inode())
          .ifPresent(
              i -> {
                i.listedIn = directory;
                i.cookie = e.cookie();
              });
    }
  }

  private void missed(int partition, long stamp, VolumeCommand.Asked command, Errno errno) {
    if (command instanceof VolumeCommand.Lookup c && errno == Errno.ENOENT) {
      seen(partition, stamp, c.parent(), c.name(), 0);
    } else if (command instanceof VolumeCommand.GetXattr c
        && errno == Errno.ENODATA
        && isGiven(partition, c.inode(), stamp)
        && stamps.isQuietSince(c.inode(), stamp)) {
      held.enter(c.inode()).misses(c.name());
    }
  }

  private void seen(int partition, long stamp, Attributes a) {
    if (isGiven(partition, a.inode(), stamp) && isCurrent(a.inode(), stamp)) {
      enter(a, stamp);
    }
  }

  private void seen(int partition, long stamp, long directory, Name name, long inode) {
    if (name.isValidEntry()
        && isGiven(partition, directory, stamp)
        && isCurrent(Subjects.ofName(directory, name), stamp)) {
      held.enter(directory, name, inode);
    }
  }

  private void enter(Attributes a, long stamp) {
    Held.Inode inode = held.enter(a.inode());
    inode.attributes = a;
    inode.stamp = stamp;
  }

  // ---- own changes

  /** Registers a change before its first attempt; {@link #ended} follows. */
  OwnChange begins(int partition, VolumeCommand.Change command) {
    OwnChange change = new OwnChange(Optional.of(command), partition, stamps.next());
    switch (command) {
      case VolumeCommand.CreateFile c -> names(change, c.parent(), c.name());
      case VolumeCommand.MakeNode c -> names(change, c.parent(), c.name());
      case VolumeCommand.MakeDirectory c -> names(change, c.parent(), c.name());
      case VolumeCommand.MakeSymlink c -> names(change, c.parent(), c.name());
      case VolumeCommand.Unlink c -> names(change, c.parent(), c.name());
      case VolumeCommand.RemoveDirectory c -> names(change, c.parent(), c.name());
      case VolumeCommand.Link c -> {
        names(change, c.newParent(), c.newName());
        concerns(change, c.inode());
      }
      case VolumeCommand.Rename c -> {
        names(change, c.parent(), c.name());
        names(change, c.newParent(), c.newName());
      }
      case VolumeCommand.SetAttributes c -> concerns(change, c.inode());
      case VolumeCommand.ReportSize c -> concerns(change, c.inode());
      case VolumeCommand.SetXattr c -> concerns(change, c.inode());
      case VolumeCommand.RemoveXattr c -> concerns(change, c.inode());
      case VolumeCommand.Retire c -> {}
    }
    return begun(change);
  }

  /** Like {@link #begins}, for a truncate. */
  OwnChange truncateBegins(long inode) {
    OwnChange change = new OwnChange(Optional.empty(), PartitionId.numberOf(inode), stamps.next());
    concerns(change, inode);
    return begun(change);
  }

  private void names(OwnChange change, long directory, Name name) {
    long target = target(directory, name);
    change.places.add(new OwnChange.Place(directory, name));
    change.targets.add(target);
    concerns(change, directory);
    if (change.takesNames() && target != UNKNOWN && target != 0) {
      concerns(change, target);
    }
  }

  private void concerns(OwnChange change, long inode) {
    change.inodes.put(inode, attributes(inode));
  }

  private OwnChange begun(OwnChange change) {
    change.places.forEach(p -> blindIfAt(p.subject()));
    if (change.takesNames()) {
      removals.add(change);
      if (change.targets.contains(UNKNOWN)) {
        blind(change);
      }
    }
    if (!change.isReport()) {
      change.subjects().forEach(stamps::changeBegins);
    }
    return change;
  }

  /**
   * Handles the final reply to a change.
   *
   * @param isFirst whether it is the reply to the first attempt; a Volume may answer a retry from
   *     its stored results, without granting delegations
   */
  void ended(OwnChange change, Result<?> answer, boolean isFirst) {
    List<Long> subjects = change.subjects();
    if (!change.isReport()) {
      subjects.forEach(stamps::changeEnds);
    }
    Optional<Aftermath> after =
        isFirst && answer instanceof Result.Ok<?>
            ? Optional.of(Aftermath.of(change, answer.orThrow()))
            : Optional.empty();
    for (int i = 0; i < change.places.size(); i++) {
      OwnChange.Place p = change.places.get(i);
      long inode = after.isPresent() ? after.get().targets().get(i) : UNKNOWN;
      boolean isKnown =
          inode != UNKNOWN
              && isOfTerm(p.directory(), change.stamp)
              && stamps.isQuietSince(p.subject(), change.stamp);
      if (isKnown
          && (PartitionId.numberOf(p.directory()) == change.partition
              || held.entry(p.directory(), p.name()).isPresent())) {
        held.enterOwn(p.directory(), p.name(), inode);
      } else {
        held.forget(p.subject());
        held.incomplete(p.directory());
      }
    }
    change
        .inodes
        .keySet()
        .forEach(inode -> held.inode(inode).ifPresent(i -> forgetChanged(i, change)));
    change.targets.forEach(held::dropListing); // a directory that was moved or removed
    after.ifPresent(a -> keep(change, a));
    subjects.forEach(stamps::changed);
    removals.remove(change);
    if (change.isBlind) {
      blindChanges--;
      blindStamp = stamps.next();
    }
  }

  private static void forgetChanged(Held.Inode inode, OwnChange change) {
    inode.attributes = null;
    if (change.command.orElse(null) instanceof VolumeCommand.SetXattr) {
      inode.isBare = false;
      inode.missingXattrs = List.of();
    }
    inode.isClaimed &= !change.mayChangeHeritage();
  }

  private void keep(OwnChange change, Aftermath after) {
    after.attributes().forEach(a -> seen(change.partition, change.stamp, a));
    after
        .made()
        .filter(
            a ->
                isGiven(change.partition, a.inode(), change.stamp)
                    && stamps.isQuietSince(a.inode(), change.stamp))
        .ifPresent(
            a -> {
              enter(a, change.stamp);
              var unused = born(a, change.places.getFirst().directory(), change.stamp);
            });
    after
        .written()
        .filter(
            file ->
                change.wantsAlone
                    && isGiven(change.partition, file, change.stamp)
                    && !stamps.isRecalledSince(file, change.stamp))
        .ifPresent(
            file -> {
              Held.Inode inode = held.enter(file);
              becomesSoleWriter(inode);
              inode.isExclusive |= after.made().isPresent();
            });
  }
}
