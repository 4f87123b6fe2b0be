package io.troupe.osd.cache;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.cache.CacheEntryState;
import io.troupe.actors.cache.CacheRequest;
import io.troupe.actors.cache.CacheSafetyRule;
import io.troupe.actors.cache.ObjectVersion;
import io.troupe.actors.cache.VersionList;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.transport.ObjectResponder;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers the {@link CacheRequest}s of clients and of other caches. It has no thread, clock or I/O
 * of its own. Not thread-safe.
 */
final class ObjectCache {
  /** How often to call {@link #tick}. */
  static final Duration TICK = Duration.ofMillis(200);

  /**
   * A fill renews its pins several times a second. If they expired in between, it could evict and
   * fetch its own objects for ever.
   */
  private static final Duration MIN_PIN = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(ObjectCache.class);

  private final CacheDisk disk;
  private final CacheEnvironment environment;
  private final CacheCounters counters;
  private final Set<CacheSafetyRule> rules;
  private final CacheIndex index;
  private final ObjectLoader loader;
  private final PinCollector pinCollector;
  private boolean isOpen;

  ObjectCache(
      CacheDisk disk,
      CacheEnvironment environment,
      int maxEntries,
      CacheCounters counters,
      Set<CacheSafetyRule> rules) {
    this.disk = disk;
    this.environment = environment;
    this.counters = counters;
    this.rules = rules;
    this.index = new CacheIndex(disk, maxEntries);
    this.loader =
        new ObjectLoader(
            index, disk, new ObjectFetch.Shared(environment, counters, new PeerFailures(), rules));
    this.pinCollector = new PinCollector(index, environment);
  }

  /** Starts to serve, with the entries that are on the disk, oldest first. */
  void open(List<CachedObject> stored, long limitBytes) {
    stored.forEach(index::add);
    isOpen = true;
    tick(limitBytes);
  }

  /** Does the periodic work, and evicts what exceeds the space that the cache may take now. */
  void tick(long limitBytes) {
    index.expirePins(environment.millis());
    int lost = index.setLimit(limitBytes);
    if (lost > 0) {
      LOG.warn(
          "event=pinned-objects-evicted objects={} cause=\"the disk is nearly full, or troupe.osd.cache-size was lowered\"",
          lost);
    }
    loader.poll();
    pinCollector.poll();
    counters.pinned.set(index.pinnedBytes());
    counters.unpinned.set(index.unpinnedBytes());
  }

  /** Handles a request whose sender may read the file. */
  void handle(ObjectRequest carrier, CacheRequest request, ObjectResponder responder) {
    if (!responder.begin()) {
      return;
    }
    if (!isOpen) {
      responder.failed(Errno.EBUSY, "the cache is still reading its directory");
      return;
    }
    if (needsFullAccess(request)
        && responder
            .untrustedClient()
            .flatMap(CertificateSubject::grant)
            .filter(ClientKeyPermissions::isLimited)
            .isPresent()) {
      responder.failed(Errno.EACCES, "pinning and unpinning need an unrestricted key");
      return;
    }
    CacheKey key = CacheKey.of(carrier);
    switch (request) {
      case CacheRequest.Read read -> read(key, read, responder);
      case CacheRequest.Fetch(ObjectVersion version) ->
          serve(key, version, 0, version.lengthBytes(), responder);
      case CacheRequest.Load load ->
          reply(
              responder,
              load.items().stream()
                  .map(item -> load(key.withObject(item.object()), item.version(), load))
                  .toList());
      case CacheRequest.Query query ->
          reply(
              responder,
              query.items().stream()
                  .map(item -> state(key.withObject(item.object()), item.version()))
                  .toList());
      case CacheRequest.Probe probe ->
          reply(
              responder,
              List.of(
                  loader.onProbe(key, probe)
                      ? CacheEntryState.LOADING
                      : state(key, probe.version())));
      case CacheRequest.QueryPins _ ->
          reply(responder, index.hasPins(key.file()) ? List.of(CacheEntryState.PINNED) : List.of());
      case CacheRequest.Unpin _ -> {
        unpinPage(key);
        reply(responder, List.of());
      }
      case CacheRequest.UnpinVolume _ -> {
        Predicate<CacheKey> ofVolume = other -> other.file().volume().equals(key.file().volume());
        index.pinnedEntries().stream()
            .filter(entry -> ofVolume.test(entry.key()))
            .forEach(entry -> index.setPin(entry, 0));
        loader.unpin(ofVolume);
        reply(responder, List.of());
      }
      case CacheRequest.ListVersions _ ->
          responder.failed(Errno.EINVAL, "only a master lists versions");
    }
  }

  private static boolean needsFullAccess(CacheRequest request) {
    return request instanceof CacheRequest.Unpin
        || request instanceof CacheRequest.UnpinVolume
        || request instanceof CacheRequest.QueryPins
        || request instanceof CacheRequest.Probe
        || (request instanceof CacheRequest.Load load && load.pinnedUntilMillis() != 0);
  }

  private static void reply(ObjectResponder responder, List<CacheEntryState> states) {
    responder.ok(CacheEntryState.encode(states), 0);
  }

  private Optional<CachedObject> find(CacheKey key, ObjectVersion version) {
    return rules.contains(CacheSafetyRule.SERVE_NAMED_VERSION)
        ? index.get(key, version)
        : index.get(key);
  }

  private CacheEntryState state(CacheKey key, ObjectVersion version) {
    return index
        .get(key, version)
        .map(entry -> entry.isPinned() ? CacheEntryState.PINNED : CacheEntryState.CACHED)
        .orElse(CacheEntryState.ABSENT);
  }

  private CacheEntryState load(CacheKey key, ObjectVersion version, CacheRequest.Load load) {
    long pinnedUntilMillis =
        load.pinnedUntilMillis() == 0
            ? 0
            : Math.max(load.pinnedUntilMillis(), environment.millis() + MIN_PIN.toMillis());
    Optional<CachedObject> present = index.get(key, version);
    if (present.isEmpty()) {
      CacheEntryState state =
          loader.load(new CachedObject(key, version, load.store(), pinnedUntilMillis));
      // A fill repeats its request for an absent object.
      return state == CacheEntryState.NO_SPACE && pinnedUntilMillis != 0 && pinCollector.makeRoom()
          ? CacheEntryState.ABSENT
          : state;
    }
    index.touch(present.get());
    if (pinnedUntilMillis > present.get().pinnedUntilMillis()) {
      index.setPin(present.get(), pinnedUntilMillis);
    }
    return state(key, version);
  }

  private void unpinPage(CacheKey first) {
    for (int i = 0; i < VersionList.PAGE_OBJECTS; i++) {
      index.get(first.withObject(first.object() + i)).ifPresent(entry -> index.setPin(entry, 0));
    }
    loader.unpin(
        key ->
            key.withObject(first.object()).equals(first)
                && Long.compareUnsigned(key.object() - first.object(), VersionList.PAGE_OBJECTS)
                    < 0);
  }

  private void read(CacheKey key, CacheRequest.Read read, ObjectResponder responder) {
    if (find(key, read.version()).isPresent()) {
      serve(key, read.version(), read.offset(), read.length(), responder);
      return;
    }
    loader.loadUrgently(
        new CachedObject(key, read.version(), read.store(), 0),
        loaded -> {
          if (loaded instanceof Result.Failed<Done>(Errno errno, String detail)) {
            responder.failed(errno, detail);
          } else {
            serve(key, read.version(), read.offset(), read.length(), responder);
          }
        });
  }

  private void serve(
      CacheKey key, ObjectVersion version, int offset, int length, ObjectResponder responder) {
    Optional<CachedObject> found = find(key, version);
    if (found.isEmpty()) {
      responder.failed(Errno.ESTALE, "the cache does not have this version of the object");
      return;
    }
    CachedObject entry = found.get();
    index.touch(entry);
    counters.served.addAndGet(length);
    var unused =
        disk.serve(entry, offset, length, responder)
            .whenComplete(
                (isServed, failure) -> {
                  if (failure != null || !isServed) {
                    environment.execute(() -> onUnreadable(entry, responder));
                  }
                });
  }

  /** An entry that is no longer in the index was only evicted during the read. */
  private void onUnreadable(CachedObject unreadable, ObjectResponder responder) {
    responder.failed(Errno.EAGAIN, "the cache cannot read its copy of the object");
    index
        .get(unreadable.key(), unreadable.version())
        .ifPresent(
            entry -> {
              LOG.warn(
                  "event=cached-object-damaged file={} object={} effect=\"it is fetched again\"",
                  entry.key().file(),
                  entry.key().object());
              counters.damaged.incrementAndGet();
              index.discard(entry);
              var unused = loader.load(entry);
            });
  }
}
