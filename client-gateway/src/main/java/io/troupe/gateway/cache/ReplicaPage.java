package io.troupe.gateway.cache;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.cache.CacheEntryState;
import io.troupe.actors.cache.CacheLocator;
import io.troupe.actors.cache.CacheRequest;
import io.troupe.actors.cache.VersionList;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * One {@linkplain VersionList#PAGE_OBJECTS page} of a stripe column in the caches of one site. Each
 * operation is one attempt, which fails with EAGAIN if it should be repeated.
 *
 * @param first the number of the page's first object
 * @param checkLocation fails with EREMCHG if the file has migrated
 */
record ReplicaPage(
    ClusterRpcClient cluster,
    StripedIo io,
    String site,
    StripeColumn column,
    AttributesAndLayout file,
    long first,
    Supplier<CompletionStage<Result<Done>>> checkLocation) {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** The state of each object that has data. An object without a version is absent. */
  record Status(
      long changeCounter,
      ReplicaCompleteness completeness,
      long unversionedBytes,
      Set<CacheEntryState> states) {}

  CompletionStage<Result<Status>> query() {
    return askHomes(CacheRequest.Query::new);
  }

  /** Has the caches fetch and pin the objects, and returns how far they are. */
  CompletionStage<Result<Status>> load(long pinnedUntilMillis) {
    return askHomes(items -> new CacheRequest.Load(column.store(), pinnedUntilMillis, items));
  }

  /** Asks all caches of the site, because an object's home may have changed since it was pinned. */
  CompletionStage<Result<Done>> unpin() {
    return tellAllCaches(cluster, io, site, about(), new CacheRequest.Unpin());
  }

  static CompletionStage<Result<Done>> tellAllCaches(
      ClusterRpcClient cluster,
      StripedIo io,
      String site,
      ObjectRequest about,
      CacheRequest request) {
    List<NodeId> caches = CacheLocator.of(cluster.view(), cluster.topology()).cachesIn(site);
    return caches.isEmpty()
        ? noCache()
        : AsyncResultCombinators.allOf(
            caches.stream()
                .map(
                    cache ->
                        AsyncResultCombinators.map(
                            send(io, OsdId.of(cache), about.inCache(), request),
                            reply -> Done.DONE))
                .toList());
  }

  private static <T> CompletionStage<Result<T>> noCache() {
    return AsyncResultCombinators.failed(Errno.EAGAIN, "no OSD with a cache is online in the site");
  }

  private CacheLocator locator() {
    return CacheLocator.of(cluster.view(), cluster.topology());
  }

  private CompletionStage<Result<Status>> askHomes(
      Function<List<CacheRequest.Item>, CacheRequest> request) {
    return send(
            io, column.store(), about(), new CacheRequest.ListVersions(VersionList.PAGE_OBJECTS))
        .thenCompose(
            reply ->
                switch (reply) {
                  case Result.Ok<MemorySegment>(MemorySegment list) ->
                      askHomes(VersionList.decode(list), request);
                  // The source of a migration would refuse each further attempt too.
                  case Result.Failed<MemorySegment> f ->
                      AsyncResultCombinators.then(
                          checkLocation.get(),
                          unchanged -> AsyncResultCombinators.failed(f.errno(), f.detail()));
                });
  }

  private CompletionStage<Result<Status>> askHomes(
      VersionList list, Function<List<CacheRequest.Item>, CacheRequest> request) {
    CacheLocator locator = locator();
    if (locator.cachesIn(site).isEmpty()) {
      return noCache();
    }
    List<CacheRequest.Item> all =
        IntStream.range(0, list.versions().size())
            .mapToObj(i -> new CacheRequest.Item(first + i, list.get(i)))
            .filter(item -> bytesOf(item) > 0)
            .toList();
    Map<CacheRequest.Item, CacheEntryState> states = new HashMap<>();
    List<CompletionStage<Result<Done>>> replies = new ArrayList<>();
    all.stream()
        .filter(item -> item.version().isCacheable())
        .collect(
            Collectors.groupingBy(
                item -> locator.home(site, column.file(), item.object()).orElseThrow(),
                LinkedHashMap::new,
                Collectors.toList()))
        .forEach(
            (home, items) ->
                replies.add(
                    AsyncResultCombinators.map(
                        sendToCache(home, request.apply(items)),
                        reply -> {
                          List<CacheEntryState> ofItems = CacheEntryState.decode(reply);
                          IntStream.range(0, items.size())
                              .forEach(i -> states.put(items.get(i), ofItems.get(i)));
                          return Done.DONE;
                        })));
    return AsyncResultCombinators.map(
        AsyncResultCombinators.allOf(replies),
        done ->
            new Status(
                list.changeCounter(),
                new ReplicaCompleteness(
                    sum(all, item -> true),
                    sum(all, item -> states.getOrDefault(item, CacheEntryState.ABSENT).isPresent()),
                    sum(all, item -> states.get(item) == CacheEntryState.PINNED)),
                sum(all, item -> !item.version().isCacheable()),
                Set.copyOf(states.values())));
  }

  private long sum(List<CacheRequest.Item> items, Predicate<CacheRequest.Item> counts) {
    return items.stream().filter(counts).mapToLong(this::bytesOf).sum();
  }

  /** Returns the object's bytes within the file's size. */
  private long bytesOf(CacheRequest.Item item) {
    long offset = item.object() * file.xlocs().orElseThrow().first().striping().objectSizeBytes();
    return Math.clamp(file.attributes().sizeBytes() - offset, 0, item.version().lengthBytes());
  }

  private CompletionStage<Result<MemorySegment>> sendToCache(NodeId cache, CacheRequest request) {
    return send(io, OsdId.of(cache), about().inCache(), request);
  }

  private ObjectRequest about() {
    return column.request(first, 0, file.xlocs().orElseThrow().version());
  }

  private static CompletionStage<Result<MemorySegment>> send(
      StripedIo io, OsdId to, ObjectRequest about, CacheRequest request) {
    return request
        .send(about, (r, memory) -> io.transferOnce(to, r, memory, TIMEOUT))
        .thenApply(
            reply ->
                reply instanceof Result.Failed<MemorySegment> f
                        && CachedReads.TRANSIENT_ERRORS.contains(f.errno())
                    ? Result.failed(Errno.EAGAIN, f.detail())
                    : reply);
  }
}
