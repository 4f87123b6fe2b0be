package io.troupe.osd.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.cache.CacheEntryState;
import io.troupe.actors.cache.CacheRequest;
import io.troupe.actors.cache.ObjectVersion;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Brings objects into the cache. Many misses of one object share one fetch, and objects that
 * clients wait for go first.
 */
final class ObjectLoader {
  /**
   * The heap for objects in transit. At 200 Mbit/s they cover more than a second of round trips and
   * polls.
   */
  private static final long MAX_ACTIVE_BYTES = 32L << 20;

  private static final int MAX_ACTIVE = 256;

  /**
   * Clients may exceed both limits by this factor, so that they do not queue behind a fill that
   * waits for a peer.
   */
  private static final double URGENT_FACTOR = 1.25;

  /** Further prefetches are dropped, and fills repeat their requests. */
  private static final int MAX_QUEUED = 2048;

  private static final int MAX_FAILURES = 4096;

  private record LoadId(CacheKey key, ObjectVersion version) {
    static LoadId of(CachedObject entry) {
      return new LoadId(entry.key(), entry.version());
    }
  }

  private static final class PendingLoad {
    CachedObject entry;
    Optional<ObjectFetch> fetch = Optional.empty();
    final List<Consumer<Result<Done>>> waiters = new ArrayList<>(0);

    PendingLoad(CachedObject entry) {
      this.entry = entry;
    }
  }

  private final CacheIndex index;
  private final CacheDisk disk;
  private final ObjectFetch.Shared shared;
  private final SequencedMap<LoadId, PendingLoad> queued = new LinkedHashMap<>();
  private final Map<LoadId, PendingLoad> active = new LinkedHashMap<>();

  /** The failed loads of fills that have not been reported yet. */
  private final SequencedMap<LoadId, CacheEntryState> failures = new LinkedHashMap<>();

  private long activeBytes;

  ObjectLoader(CacheIndex index, CacheDisk disk, ObjectFetch.Shared shared) {
    this.index = index;
    this.disk = disk;
    this.shared = shared;
  }

  /** Loads an object in the background, and returns its state. */
  CacheEntryState load(CachedObject wanted) {
    LoadId id = LoadId.of(wanted);
    if (wanted.isPinned() && failures.containsKey(id)) {
      return Objects.requireNonNull(failures.remove(id));
    }
    Optional<PendingLoad> known = find(id);
    if (known.isPresent()) {
      if (wanted.pinnedUntilMillis() > known.get().entry.pinnedUntilMillis()) {
        known.get().entry = known.get().entry.pinnedUntil(wanted.pinnedUntilMillis());
      }
      return CacheEntryState.LOADING;
    }
    if (!index.hasRoomFor(wanted)) {
      return CacheEntryState.NO_SPACE;
    }
    if (queued.size() >= MAX_QUEUED) {
      return CacheEntryState.ABSENT;
    }
    queued.put(id, new PendingLoad(wanted));
    startQueued();
    return CacheEntryState.LOADING;
  }

  /** Loads an object for a waiting client. The clients' flow control windows bound these loads. */
  void loadUrgently(CachedObject wanted, Consumer<Result<Done>> waiter) {
    LoadId id = LoadId.of(wanted);
    PendingLoad load = find(id).orElseGet(() -> new PendingLoad(wanted));
    load.waiters.add(waiter);
    load.fetch.ifPresentOrElse(ObjectFetch::hurry, () -> queued.putFirst(id, load));
    startQueued();
  }

  private Optional<PendingLoad> find(LoadId id) {
    return Optional.ofNullable(active.getOrDefault(id, queued.get(id)));
  }

  /** See {@link ObjectFetch#onProbe}. A peer does not wait for a load that is still queued. */
  boolean onProbe(CacheKey key, CacheRequest.Probe probe) {
    return Optional.ofNullable(active.get(new LoadId(key, probe.version())))
        .flatMap(load -> load.fetch)
        .map(fetch -> fetch.onProbe(probe.sender()))
        .orElse(false);
  }

  /** Lets the matching objects arrive without a pin. */
  void unpin(Predicate<CacheKey> matches) {
    Stream.concat(active.values().stream(), queued.values().stream())
        .filter(load -> matches.test(load.entry.key()))
        .forEach(load -> load.entry = load.entry.pinnedUntil(0));
  }

  /** See {@link ObjectFetch#poll}. */
  void poll() {
    active.values().forEach(load -> load.fetch.ifPresent(ObjectFetch::poll));
  }

  private boolean mayStart(PendingLoad load) {
    double factor = load.waiters.isEmpty() ? 1 : URGENT_FACTOR;
    return active.size() < factor * MAX_ACTIVE && activeBytes < factor * MAX_ACTIVE_BYTES;
  }

  private void startQueued() {
    while (!queued.isEmpty() && mayStart(queued.sequencedValues().getFirst())) {
      PendingLoad load = queued.sequencedValues().removeFirst();
      if (!index.hasRoomFor(load.entry)) {
        report(load, noSpace());
        continue;
      }
      ObjectFetch fetch = new ObjectFetch(load.entry, shared);
      if (!load.waiters.isEmpty()) {
        fetch.hurry();
      }
      load.fetch = Optional.of(fetch);
      active.put(LoadId.of(load.entry), load);
      activeBytes += load.entry.version().lengthBytes();
      var unused =
          AsyncResultCombinators.then(fetch.start(), bytes -> store(load, bytes))
              .thenAccept(result -> finish(load, result));
    }
  }

  private static Result<Done> noSpace() {
    return Result.failed(Errno.ENOSPC, "the cache is full of pinned objects, or its disk is full");
  }

  /** Evicts only now, so that a request for a version that does not exist displaces nothing. */
  private CompletionStage<Result<Done>> store(PendingLoad load, MemorySegment bytes) {
    if (!index.hasRoomFor(load.entry)) {
      return completedFuture(noSpace());
    }
    index
        .get(load.entry.key())
        .filter(replaced -> replaced.pinnedUntilMillis() > load.entry.pinnedUntilMillis())
        .ifPresent(replaced -> load.entry = load.entry.pinnedUntil(replaced.pinnedUntilMillis()));
    CachedObject written = load.entry;
    index.reserve(written);
    return shared
        .environment()
        .pipeIn(disk.write(written, bytes))
        .thenApply(
            isStored -> {
              index.release(written);
              if (!isStored) {
                return Result.failed(Errno.EIO, "the cache cannot write to its disk");
              }
              index.add(written);
              index.setPin(written, load.entry.pinnedUntilMillis());
              return Result.ok(Done.DONE);
            });
  }

  private void finish(PendingLoad load, Result<Done> result) {
    active.remove(LoadId.of(load.entry));
    activeBytes -= load.entry.version().lengthBytes();
    report(load, result);
    startQueued();
  }

  private void report(PendingLoad load, Result<Done> result) {
    if (result instanceof Result.Failed<Done> f && load.entry.isPinned()) {
      failures.put(
          LoadId.of(load.entry),
          f.errno() == Errno.ENOSPC ? CacheEntryState.NO_SPACE : CacheEntryState.FAILED);
      if (failures.size() > MAX_FAILURES) {
        failures.pollFirstEntry();
      }
    }
    load.waiters.forEach(waiter -> waiter.accept(result));
  }
}
