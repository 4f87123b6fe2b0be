package io.troupe.gateway.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.cache.CacheLocator;
import io.troupe.actors.cache.CacheRequest;
import io.troupe.actors.cache.CacheSafetyRule;
import io.troupe.actors.cache.ObjectVersion;
import io.troupe.actors.cache.VersionList;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.gateway.io.ObjectIo;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * Sends the reads of one volume to the caches of the client's site. A read that a cache cannot
 * answer goes to the master. Confined to the gateway actor.
 */
public final class CachedReads {
  /** Covers a fetch across a slow link. The object stream detects a dead cache much sooner. */
  private static final Duration CACHE_TIMEOUT = Duration.ofSeconds(10);

  /** A failed cache gets no reads for at least this long, and then only if it answers pings. */
  private static final long CACHE_BACKOFF_NANOS = Duration.ofSeconds(10).toNanos();

  /**
   * After an object without a version, the file is probably being written, and listing would only
   * delay its reads.
   */
  private static final long BYPASS_NANOS = Duration.ofSeconds(1).toNanos();

  private static final long LOCATOR_MAX_AGE_NANOS = Duration.ofMillis(100).toNanos();
  private static final int MAX_COLUMNS = 2048;
  private static final int PAGES_AHEAD = 2;

  /** In place of a page: asks only for the change counter. */
  private static final long RENEWAL = -1;

  /** The errors of a cache that concern only one read. */
  private static final Set<Errno> MISSES =
      EnumSet.of(Errno.ESTALE, Errno.ENOSPC, Errno.EAGAIN, Errno.EBUSY);

  /** The errors of a master that the caller retries. */
  static final Set<Errno> TRANSIENT_ERRORS =
      EnumSet.of(Errno.EBUSY, Errno.EREMCHG, Errno.ETIMEDOUT);

  /** Tells when this client must see other data in a live file than before. */
  public interface Coherence {
    /**
     * Returns a value that is unequal to all earlier ones after each such event; empty if the file
     * must be read from its master.
     */
    Optional<Object> stamp(long inode, Set<CacheSafetyRule> rules);
  }

  private record ListingId(StripeColumn column, long page, Object stamp) {}

  private static final class ColumnState {
    final SequentialPrefetcher prefetcher = new SequentialPrefetcher();
    long bypassUntilNanos;

    ColumnState(long nowNanos) {
      bypassUntilNanos = nowNanos;
    }
  }

  private final ClusterRpcClient cluster;
  private final Timer timer;
  private final Coherence coherence;
  private final Set<CacheSafetyRule> rules = EnumSet.allOf(CacheSafetyRule.class);
  private final VersionCache versions = new VersionCache(rules);
  private final Map<ListingId, CompletionStage<Result<Done>>> listings = new HashMap<>();
  private final SequencedMap<StripeColumn, ColumnState> columns =
      new LinkedHashMap<>(16, 0.75f, true);
  private final Map<NodeId, Long> failedCaches = new HashMap<>();
  private CacheLocator locator = CacheLocator.NONE;
  private long locatedNanos;

  /**
   * When the versions expire that other clients may have listed before this client's last replay.
   */
  private long replayVisibleNanos;

  public CachedReads(ClusterRpcClient cluster, Timer timer, Coherence coherence) {
    this.cluster = cluster;
    this.timer = timer;
    this.coherence = coherence;
    this.replayVisibleNanos = timer.nanos();
    this.locatedNanos = replayVisibleNanos - LOCATOR_MAX_AGE_NANOS;
  }

  /** Lets a test disable rules. */
  public void followOnly(Set<CacheSafetyRule> followed) {
    rules.retainAll(followed);
  }

  private CacheLocator locator() {
    long now = timer.nanos();
    if (now - locatedNanos >= LOCATOR_MAX_AGE_NANOS) {
      locatedNanos = now;
      locator = CacheLocator.of(cluster.view(), cluster.topology());
    }
    return locator;
  }

  /** Wraps the OSD transport. Without caches, each request passes straight through. */
  public ObjectIo wrap(ObjectIo below) {
    return new ObjectIo() {
      @Override
      public CompletionStage<Result<ObjectIoResult>> transfer(
          OsdId osd, ObjectRequest request, MemorySegment memory, Duration timeout) {
        if (request.kind() == ObjectRequest.Kind.READ && !locator().isEmpty()) {
          return read(below, osd, request, memory, timeout);
        }
        CompletionStage<Result<ObjectIoResult>> reply =
            below.transfer(osd, request, memory, timeout);
        return !(request instanceof ObjectRequest.Replay) || locator().isEmpty()
            ? reply
            : reply.whenComplete(
                (result, failure) ->
                    replayVisibleNanos = timer.nanos() + VersionCache.MAX_AGE.toNanos());
      }

      @Override
      public boolean isAlive(OsdId osd) {
        return below.isAlive(osd);
      }
    };
  }

  /**
   * Delays the result of a flush until all readers see the writes that this client has replayed.
   * Unlike a write, a replay makes the MRC recall no delegation.
   */
  public <T> CompletionStage<T> afterReplaysAreVisible(CompletionStage<T> flush) {
    return flush.thenCompose(
        result -> {
          long remaining = replayVisibleNanos - timer.nanos();
          if (remaining <= 0 || !rules.contains(CacheSafetyRule.AWAIT_EXPIRY_AFTER_REPLAY)) {
            return completedFuture(result);
          }
          return timer.delayed(Duration.ofNanos(remaining), result);
        });
  }

  private CompletionStage<Result<ObjectIoResult>> read(
      ObjectIo below, OsdId store, ObjectRequest request, MemorySegment memory, Duration timeout) {
    Optional<NodeId> home = home(below, store, request.file(), request.object());
    Optional<Object> stamp =
        home.isEmpty()
            ? Optional.empty()
            : request.snapshot() != 0
                ? Optional.of(request.snapshot())
                : coherence.stamp(request.file().inode(), rules);
    return stamp.isEmpty()
        ? below.transfer(store, request, memory, timeout)
        : new CachedRead(
                below,
                new StripeColumn(request.file(), request.snapshot(), store),
                home.orElseThrow(),
                request,
                memory,
                timeout,
                new VersionCache.Moment(stamp.get(), timer.nanos()))
            .start();
  }

  private Optional<NodeId> home(ObjectIo below, OsdId store, FileId file, long object) {
    return cluster
        .nodeOf(store)
        .flatMap(master -> locator.homeForReads(file, object, master))
        .filter(cache -> isUsable(below, cache));
  }

  private boolean isUsable(ObjectIo below, NodeId cache) {
    Long failedNanos = failedCaches.get(cache);
    if (failedNanos != null
        && (timer.nanos() - failedNanos < CACHE_BACKOFF_NANOS || !below.isAlive(OsdId.of(cache)))) {
      return false;
    }
    failedCaches.remove(cache);
    return true;
  }

  private ColumnState stateOf(StripeColumn column) {
    if (columns.size() >= MAX_COLUMNS && !columns.containsKey(column)) {
      columns.pollFirstEntry();
    }
    return columns.computeIfAbsent(column, c -> new ColumnState(timer.nanos()));
  }

  /** One attempt of a read. */
  private final class CachedRead {
    private final ObjectIo below;
    private final StripeColumn column;
    private final NodeId home;
    private final ObjectRequest request;
    private final MemorySegment memory;
    private final Duration timeout;
    private final VersionCache.Moment began;
    private final long page;

    CachedRead(
        ObjectIo below,
        StripeColumn column,
        NodeId home,
        ObjectRequest request,
        MemorySegment memory,
        Duration timeout,
        VersionCache.Moment began) {
      this.below = below;
      this.column = column;
      this.home = home;
      this.request = request;
      this.memory = memory;
      this.timeout = timeout;
      this.began = began;
      this.page = VersionCache.pageOf(request.object());
    }

    CompletionStage<Result<ObjectIoResult>> start() {
      if (began.nanos() - stateOf(column).bypassUntilNanos < 0) {
        return fromMaster();
      }
      if (versions.page(column, page, began).isPresent()) {
        if (versions.needsRenewal(column, began.nanos())) {
          var unused = list(RENEWAL);
        }
        return fromCache();
      }
      return list(page)
          .thenCompose(
              listed ->
                  listed instanceof Result.Failed<Done> f
                      ? TRANSIENT_ERRORS.contains(f.errno()) ? completedFuture(f.as()) : bypass()
                      : fromCache());
    }

    /**
     * Requests a page, unless such a request is in flight. The request counts as sent when this
     * read began.
     */
    private CompletionStage<Result<Done>> list(long wanted) {
      ListingId id = new ListingId(column, wanted, began.stamp());
      CompletionStage<Result<Done>> inFlight = listings.get(id);
      if (inFlight != null) {
        return inFlight;
      }
      CompletionStage<Result<MemorySegment>> reply =
          new CacheRequest.ListVersions(wanted == RENEWAL ? 0 : VersionList.PAGE_OBJECTS)
              .send(
                  column.request(
                      Math.max(0, wanted) * VersionList.PAGE_OBJECTS,
                      request.truncateEpoch(),
                      request.viewVersion()),
                  (r, m) -> below.transfer(column.store(), r, m, remaining()));
      CompletionStage<Result<Done>> listed =
          AsyncResultCombinators.map(
              reply,
              bytes -> {
                VersionList list = VersionList.decode(bytes);
                versions.confirm(column, list, began);
                if (wanted != RENEWAL) {
                  versions.put(column, wanted, list);
                }
                return Done.DONE;
              });
      listings.put(id, listed);
      return listed.whenComplete((result, failure) -> listings.remove(id));
    }

    private CompletionStage<Result<ObjectIoResult>> fromCache() {
      Optional<VersionList> list = versions.page(column, page, began);
      if (list.isEmpty()) {
        return fromMaster();
      }
      ObjectVersion version = list.get().get((int) (request.object() % VersionList.PAGE_OBJECTS));
      if (!version.isHole() && !version.isCacheable()) {
        return bypass();
      }
      int stored =
          Math.clamp(version.lengthBytes() - request.offsetInObject(), 0, request.lengthBytes());
      OptionalInt unwritten =
          stored < request.lengthBytes() ? OptionalInt.of(stored) : OptionalInt.empty();
      Result<ObjectIoResult> result =
          Result.ok(
              new ObjectIoResult.Read(
                  request.lengthBytes(), 0, list.get().truncateEpoch(), false, unwritten));
      memory.asSlice(stored).fill((byte) 0);
      if (stored == 0) {
        return completedFuture(result);
      }
      MemorySegment destination = memory.asSlice(0, stored);
      CompletionStage<Result<MemorySegment>> reply =
          new CacheRequest.Read(column.store(), version, request.offsetInObject(), stored)
              .send(request.inCache(), destination, to(home));
      stateOf(column)
          .prefetcher
          .onRead(
              request.object(),
              version.lengthBytes(),
              object -> versions.version(column, object, began))
          .ifPresent(this::prefetch);
      return reply.thenCompose(
          read -> {
            if (!(read instanceof Result.Ok<MemorySegment>(MemorySegment bytes))
                || bytes.byteSize() != stored) {
              return fromMaster();
            }
            if (!bytes.equals(destination)) {
              destination.copyFrom(bytes);
            }
            return completedFuture(result);
          });
    }

    /**
     * Has the caches load objects, and fetches the next pages of versions before the reader needs
     * them.
     */
    private void prefetch(List<CacheRequest.Item> items) {
      for (long ahead = page + 1;
          ahead <= page + PAGES_AHEAD
              && versions
                  .page(column, ahead - 1, began)
                  .filter(list -> list.versions().size() > VersionList.PAGE_OBJECTS / 2)
                  .isPresent();
          ahead++) {
        if (versions.page(column, ahead, began).isEmpty()) {
          var unused = list(ahead);
        }
      }
      Map<NodeId, List<CacheRequest.Item>> byHome = new LinkedHashMap<>();
      for (CacheRequest.Item item : items) {
        home(below, column.store(), column.file(), item.object())
            .ifPresent(cache -> byHome.computeIfAbsent(cache, c -> new ArrayList<>()).add(item));
      }
      byHome.forEach(
          (cache, ofCache) -> {
            var unused =
                new CacheRequest.Load(column.store(), 0, ofCache)
                    .send(request.inCache(), to(cache));
          });
    }

    /** Returns a transport to a cache, which leaves half of the time for the master. */
    private CacheRequest.Transport to(NodeId cache) {
      return (r, m) ->
          below
              .transfer(
                  OsdId.of(cache),
                  r,
                  m,
                  Collections.min(List.of(CACHE_TIMEOUT, remaining().dividedBy(2).plusNanos(1))))
              .thenApply(
                  reply -> {
                    if (reply instanceof Result.Failed<ObjectIoResult> f
                        && !MISSES.contains(f.errno())) {
                      failedCaches.put(cache, timer.nanos());
                    }
                    return reply;
                  });
    }

    private CompletionStage<Result<ObjectIoResult>> bypass() {
      stateOf(column).bypassUntilNanos = timer.nanos() + BYPASS_NANOS;
      return fromMaster();
    }

    private CompletionStage<Result<ObjectIoResult>> fromMaster() {
      return below.transfer(column.store(), request, memory, remaining());
    }

    /** The timeout applies twice: in the queue, and for the reply. */
    private Duration remaining() {
      return Duration.ofNanos(Math.max(1, timeout.toNanos() - (timer.nanos() - began.nanos()) / 2));
    }
  }
}
