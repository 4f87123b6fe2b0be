package io.troupe.gateway.io;

import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;

import io.troupe.actors.access.FileCapabilityToken;
import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Caches an untrusted client's capabilities for recently used files. A capability that is in use is
 * renewed before it expires. Thread-safe, because the transfers of all volumes share it.
 */
public final class HeldCapabilities {
  private static final int MAX_ENTRIES = 8_192;
  private static final long RENEW_NANOS = FileCapabilityToken.VALIDITY.dividedBy(2).toNanos();
  private static final long USE_NANOS = FileCapabilityToken.VALIDITY.minusSeconds(5).toNanos();

  /** A capability, and the nodes to which it has been presented. */
  record CachedCapability(
      byte[] signed,
      FileCapabilityToken capability,
      long requestedNanos,
      Set<Recipient> presentedTo) {}

  /** The node that has seen a capability, and for which store; empty for its cache. */
  record Recipient(Optional<OsdId> store, Optional<NodeId> node) {}

  private record CacheKey(FileId file, int snapshot, int right) {}

  private final ClusterRpcClient cluster;
  private final Timer timer;
  private final SequencedMap<CacheKey, CachedCapability> cache = new LinkedHashMap<>();
  private final Map<CacheKey, CompletableFuture<Result<CachedCapability>>> renewals =
      new ConcurrentHashMap<>();

  public HeldCapabilities(ClusterRpcClient cluster, Timer timer) {
    this.cluster = cluster;
    this.timer = timer;
  }

  /** Asks the gate to authorize an open, without retries, and caches the returned capability. */
  public CompletionStage<Result<Done>> open(FileId file, OptionalInt uid, int rights) {
    return map(ask(file, uid, rights, 0), found -> Done.DONE);
  }

  /** Like {@link #open}, for reading a file in a snapshot. */
  public CompletionStage<Result<Done>> openInSnapshot(FileId file, OptionalInt uid, int snapshot) {
    return map(ask(file, uid, PermissionBits.READ, snapshot), found -> Done.DONE);
  }

  private CompletionStage<Result<Optional<CachedCapability>>> ask(
      FileId file, OptionalInt uid, int rights, int snapshot) {
    long now = timer.nanos();
    return map(
        cluster.askGate(file, uid, rights, snapshot),
        signed ->
            FileCapabilityToken.read(signed)
                .map(
                    capability ->
                        put(
                            new CachedCapability(
                                signed, capability, now, ConcurrentHashMap.newKeySet()))));
  }

  private synchronized CachedCapability put(CachedCapability fresh) {
    keysOf(fresh).forEach(key -> cache.putLast(key, fresh));
    while (cache.size() > MAX_ENTRIES) {
      cache.pollFirstEntry();
    }
    return fresh;
  }

  private synchronized Optional<CachedCapability> find(CacheKey key) {
    return Optional.ofNullable(cache.get(key));
  }

  /** Drops a capability that an OSD has refused. */
  synchronized void invalidate(CachedCapability refused) {
    keysOf(refused).forEach(key -> cache.remove(key, refused));
  }

  private static Stream<CacheKey> keysOf(CachedCapability capability) {
    return capability.capability().covered().stream()
        .flatMap(
            file ->
                IntStream.of(PermissionBits.READ, PermissionBits.WRITE)
                    .filter(capability.capability()::allows)
                    .mapToObj(
                        right -> new CacheKey(file, capability.capability().snapshot(), right)));
  }

  /**
   * Returns a capability for that location version or a later one; EAGAIN if the MRC does not
   * reply.
   */
  CompletionStage<Result<CachedCapability>> get(FileId file, int snapshot, int right, int view) {
    CacheKey key = new CacheKey(file, snapshot, right);
    long now = timer.nanos();
    Optional<CachedCapability> cachedEntry =
        find(key)
            .filter(h -> h.capability().view() >= view && now - h.requestedNanos() < USE_NANOS);
    if (cachedEntry.isEmpty()) {
      return renew(key);
    }
    if (now - cachedEntry.get().requestedNanos() > RENEW_NANOS) {
      var unused = renew(key);
    }
    return ok(cachedEntry.get());
  }

  private CompletionStage<Result<CachedCapability>> renew(CacheKey key) {
    CompletableFuture<Result<CachedCapability>> newRequest = new CompletableFuture<>();
    CompletableFuture<Result<CachedCapability>> inFlight = renewals.putIfAbsent(key, newRequest);
    if (inFlight != null) {
      return inFlight;
    }
    var unused =
        ask(key.file(), OptionalInt.empty(), key.right(), key.snapshot())
            .exceptionally(e -> Result.failed(Errno.EIO, e.toString()))
            .thenAccept(
                result -> {
                  Result<CachedCapability> found =
                      switch (result) {
                        case Result.Ok<Optional<CachedCapability>>(
                                Optional<CachedCapability> issued) ->
                            issued
                                .<Result<CachedCapability>>map(Result::ok)
                                .orElse(
                                    Result.failed(
                                        Errno.EACCES,
                                        "a restricted key cannot write to the file while its setuid or setgid bit is set"));
                        case Result.Failed<Optional<CachedCapability>> f -> f.as();
                      };
                  if (found instanceof Result.Failed<CachedCapability> f
                      && f.errno() != Errno.EAGAIN) {
                    find(key).ifPresent(this::invalidate);
                  }
                  renewals.remove(key);
                  newRequest.complete(found);
                });
    return newRequest;
  }
}
