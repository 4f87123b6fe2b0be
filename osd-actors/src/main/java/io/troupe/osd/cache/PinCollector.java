package io.troupe.osd.cache;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.troupe.actors.cache.CacheRequest;
import io.troupe.actors.cache.ObjectVersion;
import io.troupe.actors.cache.VersionList;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Discards pinned objects that were overwritten, migrated or deleted. Nobody tells a cache of such
 * changes, so it asks the masters about each page of pinned objects: slowly in the background, and
 * at once when a fill finds no room.
 */
final class PinCollector {
  /** The time from the end of one pass to the start of the next. */
  static final Duration PAUSE = Duration.ofMinutes(30);

  /** A fill fails if it finds no room this soon after a pass that has freed nothing. */
  private static final Duration URGENT_PAUSE = Duration.ofSeconds(10);

  /** A pass in the background sends at most so many requests per {@link #poll}. */
  private static final int MAX_IN_FLIGHT = 16;

  /** The objects that one {@link VersionList} covers. */
  private record Page(CacheKey first, OsdId store) {
    static Page of(CachedObject entry) {
      long first = entry.key().object() / VersionList.PAGE_OBJECTS * VersionList.PAGE_OBJECTS;
      return new Page(entry.key().withObject(first), entry.store());
    }
  }

  private final CacheIndex index;
  private final CacheEnvironment environment;
  private Iterator<Map.Entry<Page, List<CachedObject>>> pass = Collections.emptyIterator();
  private long lastActiveNanos;
  private int inFlight;

  /** Whether a fill has asked for the current or the last pass. */
  private boolean isUrgent;

  private boolean hasDiscarded;

  PinCollector(CacheIndex index, CacheEnvironment environment) {
    this.index = index;
    this.environment = environment;
    this.lastActiveNanos = environment.nanos();
  }

  void poll() {
    if (!isRunning() && hasPaused(PAUSE)) {
      begin(false);
    }
    proceed();
  }

  /** Looks for obsolete pins at once, and returns false if a pass has just found none. */
  boolean makeRoom() {
    if (!isUrgent || (!isRunning() && (hasDiscarded || hasPaused(URGENT_PAUSE)))) {
      begin(true);
      proceed();
      return true;
    }
    return isRunning();
  }

  private boolean isRunning() {
    return pass.hasNext() || inFlight > 0;
  }

  private boolean hasPaused(Duration pause) {
    return environment.nanos() - lastActiveNanos > pause.toNanos();
  }

  private void begin(boolean urgently) {
    isUrgent = urgently;
    hasDiscarded = false;
    lastActiveNanos = environment.nanos();
    pass =
        index.pinnedEntries().stream()
            .collect(groupingBy(Page::of, LinkedHashMap::new, toList()))
            .entrySet()
            .iterator();
  }

  private void proceed() {
    for (int free = MAX_IN_FLIGHT - inFlight; free > 0 && pass.hasNext(); free--) {
      lastActiveNanos = environment.nanos();
      Map.Entry<Page, List<CachedObject>> next = pass.next();
      OsdId store = next.getKey().store();
      if (environment.isDecommissioned(store)) { // it would never answer
        next.getValue().forEach(this::discard);
      } else {
        environment
            .masterOf(store.store())
            .ifPresent(master -> check(next.getKey(), next.getValue(), master));
      }
    }
  }

  private void check(Page page, List<CachedObject> entries, NodeId master) {
    inFlight++;
    var unused =
        new CacheRequest.ListVersions(VersionList.PAGE_OBJECTS)
            .send(
                page.first().request(0).inPart(page.store().part()).inSet(page.store().set()),
                environment.to(master))
            .thenAccept(
                reply -> {
                  inFlight--;
                  lastActiveNanos = environment.nanos();
                  obsolete(page, entries, reply).forEach(this::discard);
                  if (isUrgent) {
                    environment.execute(this::proceed);
                  }
                });
  }

  private static List<CachedObject> obsolete(
      Page page, List<CachedObject> entries, Result<MemorySegment> reply) {
    if (!(reply instanceof Result.Ok<MemorySegment>(MemorySegment encoded))) {
      return reply instanceof Result.Failed<MemorySegment> f && f.errno() == Errno.ESTALE
          ? entries
          : List.of();
    }
    VersionList list = VersionList.decode(encoded);
    return entries.stream()
        .filter(
            entry ->
                isReplaced(entry, list.get((int) (entry.key().object() - page.first().object()))))
        .toList();
  }

  private void discard(CachedObject entry) {
    hasDiscarded = true;
    index.get(entry.key(), entry.version()).ifPresent(index::discard);
  }

  private static boolean isReplaced(CachedObject entry, ObjectVersion current) {
    return current.isHole() || (current.isCacheable() && !current.equals(entry.version()));
  }
}
