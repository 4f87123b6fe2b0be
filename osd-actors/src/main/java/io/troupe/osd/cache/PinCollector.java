package io.troupe.osd.cache;

import io.troupe.actors.cache.CacheRequest;
import io.troupe.actors.cache.ObjectVersion;
import io.troupe.actors.cache.VersionList;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;

/**
 * Discards pinned objects that were overwritten, migrated or deleted. Nobody tells a cache of such
 * changes, so it asks the masters slowly about each pinned object.
 */
final class PinCollector {
  /** The time from the end of one pass to the start of the next. */
  static final Duration PAUSE = Duration.ofMinutes(30);

  /** Per {@link #poll}; a pass over a terabyte then takes some hours. */
  private static final int MAX_IN_FLIGHT = 16;

  private final CacheIndex index;
  private final CacheEnvironment environment;
  private Iterator<CachedObject> pass = Collections.emptyIterator();
  private long lastActiveNanos;
  private int inFlight;

  PinCollector(CacheIndex index, CacheEnvironment environment) {
    this.index = index;
    this.environment = environment;
    this.lastActiveNanos = environment.nanos();
  }

  void poll() {
    if (pass.hasNext()) {
      lastActiveNanos = environment.nanos();
    } else if (environment.nanos() - lastActiveNanos > PAUSE.toNanos()) {
      lastActiveNanos = environment.nanos();
      pass = index.pinnedEntries().iterator();
    }
    for (int free = MAX_IN_FLIGHT - inFlight; free > 0 && pass.hasNext(); free--) {
      CachedObject entry = pass.next();
      if (environment.isDecommissioned(entry.store())) { // it would never answer
        discard(entry);
      } else {
        environment.masterOf(entry.store()).ifPresent(master -> check(entry, master));
      }
    }
  }

  private void check(CachedObject entry, NodeId master) {
    inFlight++;
    var unused =
        new CacheRequest.ListVersions(1)
            .send(entry.key().request(entry.store().set(), 0), environment.to(master))
            .thenAccept(
                reply -> {
                  inFlight--;
                  boolean isObsolete =
                      switch (reply) {
                        case Result.Ok<MemorySegment>(MemorySegment list) ->
                            isReplaced(entry, VersionList.decode(list).get(0));
                        case Result.Failed<MemorySegment> f -> f.errno() == Errno.ESTALE;
                      };
                  if (isObsolete) {
                    discard(entry);
                  }
                });
  }

  private void discard(CachedObject entry) {
    index.get(entry.key(), entry.version()).ifPresent(index::discard);
  }

  private static boolean isReplaced(CachedObject entry, ObjectVersion current) {
    return current.isHole() || (current.isCacheable() && !current.equals(entry.version()));
  }
}
