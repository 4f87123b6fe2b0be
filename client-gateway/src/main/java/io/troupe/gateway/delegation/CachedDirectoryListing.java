package io.troupe.gateway.delegation;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.DirectoryCookies;
import io.troupe.actors.volume.DirectoryPage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.ToLongFunction;

/**
 * A contiguous range of a directory's listing, valid while the client holds the directory and all
 * names in the range. It follows this client's own changes, unless a name's cookie depends on other
 * names with the same hash. Not thread-safe.
 */
final class CachedDirectoryListing {
  private static final int MAX_MISSED = 32;

  /** The kernel caches a miss for about this long, so rarer repeats would gain nothing. */
  private static final long REPEAT_NANOS = Duration.ofSeconds(1).toNanos();

  /** Bounds the work of one search for files to open ahead. */
  private static final int MAX_EXAMINED = 512;

  /** When the first page was requested. */
  final long stamp;

  private final long parent;
  private final long afterCookie;
  private final NavigableMap<Long, Name> names = new TreeMap<>();
  private long lastCookie;
  private boolean reachesEnd;

  /** This client has created the directory, or added a name, since a program last listed it. */
  private boolean isBeingFilled;

  /** Cookies of the files that were opened in the current pass over the directory. */
  private final Set<Long> opened = new HashSet<>(0);

  private final Set<Name> missed = new HashSet<>(0);
  private long firstMissNanos;

  CachedDirectoryListing(long stamp, long parent, long afterCookie) {
    this.stamp = stamp;
    this.parent = parent;
    this.afterCookie = afterCookie;
    this.lastCookie = afterCookie;
  }

  /** The listing of a directory that this client has just created. */
  static CachedDirectoryListing ofNewDirectory(long stamp, long parent) {
    CachedDirectoryListing listing = new CachedDirectoryListing(stamp, parent, 0);
    listing.reachesEnd = true;
    listing.isBeingFilled = true;
    return listing;
  }

  /**
   * Follows a change that this client has made to a name.
   *
   * @return false if only the MRC knows the cookies now
   */
  boolean applyOwnChange(Name name, boolean exists) {
    long cookie = DirectoryCookies.first(name);
    long lastOfHash = cookie + DirectoryCookies.MAX_ORDINAL;
    Map.Entry<Long, Name> last = names.floorEntry(lastOfHash);
    if (last != null && last.getKey() >= cookie && !last.equals(Map.entry(cookie, name))) {
      return false;
    }
    if (!exists) {
      names.remove(cookie);
      opened.remove(cookie);
      return true;
    }
    names.put(cookie, name);
    isBeingFilled = true;
    return isWholeDirectory();
  }

  /** Whether a page that starts after this cookie starts within the range or adjoins it. */
  boolean reaches(long cookie) {
    return cookie >= afterCookie && (reachesEnd || cookie <= lastCookie);
  }

  /** Adds a page whose start the range {@linkplain #reaches reaches}. */
  void add(DirectoryPage page) {
    page.entries().forEach(e -> names.put(e.cookie(), e.name()));
    lastCookie = Math.max(lastCookie, page.next());
    reachesEnd |= page.last();
  }

  boolean isWholeDirectory() {
    return afterCookie == 0 && reachesEnd;
  }

  /**
   * The page after a cookie, which may be shorter than the MRC's.
   *
   * @param targets the inode of a name: 0 if it was removed, {@link DelegatedMetadataCache#UNKNOWN}
   *     if unknown
   * @return empty if the MRC has to be asked
   */
  Optional<DirectoryPage> page(
      long cookie,
      int maxEntries,
      ToLongFunction<Name> targets,
      LongFunction<Optional<Attributes>> inodes) {
    if (!reaches(cookie)) {
      return Optional.empty();
    }
    isBeingFilled = false;
    List<DirectoryEntry> entries = new ArrayList<>();
    Iterator<Map.Entry<Long, Name>> rest = names.tailMap(cookie, false).entrySet().iterator();
    while (rest.hasNext() && entries.size() < Math.max(1, maxEntries)) {
      Map.Entry<Long, Name> next = rest.next();
      long inode = targets.applyAsLong(next.getValue());
      if (inode == 0) {
        rest.remove();
        continue;
      }
      Optional<Attributes> attributes = inodes.apply(inode);
      if (attributes.isEmpty()) {
        return Optional.empty();
      }
      entries.add(new DirectoryEntry(next.getValue(), next.getKey(), attributes.get()));
    }
    boolean isLast = reachesEnd && !rest.hasNext();
    return entries.isEmpty() && !isLast
        ? Optional.empty()
        : Optional.of(
            new DirectoryPage(
                entries, parent, isLast, entries.isEmpty() ? cookie : entries.getLast().cookie()));
  }

  /**
   * Records a lookup of a missing name, and returns whether it repeats a recent one. A program that
   * fills a directory looks names up before it creates them, which does not count.
   */
  boolean isRepeatedMiss(Name name, long nanos) {
    if (isBeingFilled) {
      return false;
    }
    if (missed.isEmpty() || missed.size() == MAX_MISSED || nanos - firstMissNanos > REPEAT_NANOS) {
      missed.clear();
      firstMissNanos = nanos;
    }
    return !missed.add(name);
  }

  /**
   * Records an open of the file with this cookie. A second open of a file starts a new pass.
   *
   * @return how many files the pass has opened, including this one
   */
  int recordOpen(long cookie) {
    if (!names.containsKey(cookie)) {
      return 0;
    }
    if (!opened.add(cookie)) {
      opened.clear();
      opened.add(cookie);
    }
    return opened.size();
  }

  /** A program is about to work through the directory again. */
  void beginPass() {
    opened.clear();
  }

  /** Some names that the pass has not opened: those after a cookie, then those before it. */
  List<Name> unopened(long cookie) {
    List<Name> found = new ArrayList<>();
    int examined = 0;
    for (var part : List.of(names.tailMap(cookie, false), names.headMap(cookie, false))) {
      for (var i = part.entrySet().iterator(); i.hasNext() && examined++ < MAX_EXAMINED; ) {
        Map.Entry<Long, Name> next = i.next();
        if (!opened.contains(next.getKey())) {
          found.add(next.getValue());
        }
      }
    }
    return found;
  }
}
