package io.troupe.osd.access;

import io.troupe.actors.access.FileCapabilityToken;
import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.transport.ObjectResponder;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Admits an untrusted client's request if its key, or a capability that it has presented, permits
 * it. Capabilities are cached until they expire or are evicted; a refused client presents its
 * capability again. Thread-safe.
 */
public final class CapabilityVerifier {
  /** About 20 MB of heap. */
  private static final int MAX_CACHED = 100_000;

  /** Exceeds the permitted clock skew between nodes. */
  private static final Duration CLOCK_SKEW_MARGIN = Duration.ofSeconds(5);

  /** The keys that MRCs sign with. */
  public interface SigningKeySource {
    /**
     * Looks up a signing key. ENOENT means that it does not exist; any other failure may be
     * transient.
     */
    CompletionStage<Result<byte[]>> of(NodeId signer, long number);
  }

  private record CacheKey(
      String bearer, FileId file, int snapshot, Optional<OsdId> store, int right) {}

  private record CachedCapability(int view, Instant until) {}

  private final OsdId self;
  private final SigningKeySource signingKeySource;
  private final InstantSource clock;
  private final Consumer<String> onDenied;
  private final SequencedMap<CacheKey, CachedCapability> cache = new LinkedHashMap<>();

  /**
   * Creates a verifier.
   *
   * @param onDenied receives the reason of each denial, with the same text for each retry of a
   *     client
   */
  public CapabilityVerifier(
      OsdId self,
      SigningKeySource signingKeySource,
      InstantSource clock,
      Consumer<String> onDenied) {
    this.self = self;
    this.signingKeySource = signingKeySource;
    this.clock = clock;
    this.onDenied = onDenied;
  }

  /** Returns true if the request should be executed. Otherwise this method handles the reply. */
  public boolean admit(ObjectRequest request, MemorySegment payload, ObjectResponder responder) {
    Optional<CertificateSubject> untrustedClient = responder.untrustedClient();
    if (request.kind() == ObjectRequest.Kind.SHOW) {
      if (untrustedClient.isEmpty()) {
        responder.failed(Errno.EINVAL, "only untrusted clients present capabilities");
      } else if (responder.begin()) {
        verify(untrustedClient.get(), request, payload.toArray(ValueLayout.JAVA_BYTE), responder);
      }
      return false;
    }
    Optional<String> denialReason =
        untrustedClient.isEmpty() ? Optional.empty() : denialReason(untrustedClient.get(), request);
    denialReason.ifPresent(why -> refuse(untrustedClient.orElseThrow(), why, responder));
    return denialReason.isEmpty();
  }

  /** Whether a member of a batch may be served. Nothing is answered or reported. */
  public boolean permits(Optional<CertificateSubject> untrustedClient, ObjectRequest member) {
    return untrustedClient.isEmpty() || denialReason(untrustedClient.get(), member).isEmpty();
  }

  private void refuse(CertificateSubject untrustedClient, String why, ObjectResponder responder) {
    onDenied.accept(untrustedClient + " " + why);
    responder.failed(Errno.EACCES, untrustedClient + " " + why);
  }

  private Optional<String> denialReason(CertificateSubject untrustedClient, ObjectRequest request) {
    boolean reads =
        request.kind() == ObjectRequest.Kind.READ || request.kind() == ObjectRequest.Kind.CACHE;
    boolean isLimited = untrustedClient.grant().orElseThrow().isLimited();
    if (request.target() instanceof ObjectTarget.Migration
        || (request.target() instanceof ObjectTarget.SetStorage
            && (isLimited || !reads || request.redirect().isEmpty()))) {
      return Optional.of("has sent a request that is reserved for OSDs");
    }
    if (!isLimited) {
      return Optional.empty();
    }
    if (request.kind() == ObjectRequest.Kind.BATCH) { // each member is checked later
      return untrustedClient.grant().orElseThrow().has(request.file().volume())
          ? Optional.empty()
          : Optional.of("has requested a volume that its key does not cover");
    }
    Optional<CachedCapability> found =
        find(
            new CacheKey(
                untrustedClient.id(),
                request.file().whole(),
                request.snapshot(),
                storeOf(request),
                reads ? PermissionBits.READ : PermissionBits.WRITE));
    if (found.isEmpty() || clock.instant().isAfter(found.get().until())) {
      return Optional.of(
          "has presented no valid capability to " + (reads ? "read" : "write") + " that file");
    }
    return request.viewVersion() > found.get().view()
        ? Optional.of("has presented a capability for an outdated location of the file")
        : Optional.empty();
  }

  private void verify(
      CertificateSubject untrustedClient,
      ObjectRequest request,
      byte[] signed,
      ObjectResponder responder) {
    Optional<FileCapabilityToken> read = FileCapabilityToken.read(signed);
    Optional<String> denialReason =
        read.isEmpty()
            ? Optional.of("that cannot be read")
            : denialReason(untrustedClient, request, read.get());
    if (denialReason.isPresent()) {
      refuse(untrustedClient, "has presented a capability " + denialReason.get(), responder);
      return;
    }
    FileCapabilityToken c = read.orElseThrow();
    var unused =
        signingKeySource
            .of(c.signer(), c.keyNumber())
            .thenAccept(
                secret -> {
                  if (secret instanceof Result.Ok<byte[]>(byte[] bytes)
                      && FileCapabilityToken.isSignedWith(signed, bytes)) {
                    addToCache(untrustedClient, storeOf(request), c);
                    responder.ok(MemorySegment.NULL, 0);
                  } else if (secret instanceof Result.Failed<byte[]> f
                      && f.errno() != Errno.ENOENT) {
                    responder.failed(Errno.EAGAIN, f.detail());
                  } else {
                    refuse(
                        untrustedClient,
                        "has presented a capability that no running MRC has signed",
                        responder);
                  }
                });
  }

  private Optional<String> denialReason(
      CertificateSubject untrustedClient, ObjectRequest request, FileCapabilityToken c) {
    Instant now = clock.instant();
    if (!c.bearer().equals(untrustedClient.uuid())) {
      return Optional.of("of another client");
    }
    if (!c.covers(request.file().whole())) {
      return Optional.of("for another file");
    }
    // A cache holds the objects of any OSD, and serves only reads.
    if (!storeOf(request).map(c.osds()::contains).orElse(true)) {
      return Optional.of("for other OSDs");
    }
    if (now.isAfter(c.expiresAt())) {
      return Optional.of("that has expired, or its MRC's clock is behind this OSD's clock");
    }
    return c.expiresAt().isAfter(now.plus(FileCapabilityToken.VALIDITY).plus(CLOCK_SKEW_MARGIN))
        ? Optional.of("that is valid for too long: its MRC's clock is ahead of this OSD's clock")
        : Optional.empty();
  }

  /** Returns the addressed part on this OSD or a replica set; empty for the cache. */
  private Optional<OsdId> storeOf(ObjectRequest request) {
    int set = request.target().set();
    return request.target() instanceof ObjectTarget.Cache
        ? Optional.empty()
        : Optional.of((set == 0 ? self : OsdId.ofSet(set)).inPart(request.file().part()));
  }

  private synchronized Optional<CachedCapability> find(CacheKey cacheKey) {
    return Optional.ofNullable(cache.get(cacheKey));
  }

  /** Caches a capability. One that arrives late does not replace a newer one. */
  private synchronized void addToCache(
      CertificateSubject untrustedClient, Optional<OsdId> store, FileCapabilityToken c) {
    Instant now = clock.instant();
    for (FileId file : c.covered()) {
      for (int right : new int[] {PermissionBits.READ, PermissionBits.WRITE}) {
        CacheKey cacheKey = new CacheKey(untrustedClient.id(), file, c.snapshot(), store, right);
        if (c.allows(right)
            && find(cacheKey)
                .filter(s -> s.until().isAfter(c.expiresAt()) && s.view() >= c.view())
                .isEmpty()) {
          cache.putLast(cacheKey, new CachedCapability(c.view(), c.expiresAt()));
        }
      }
    }
    while (!cache.isEmpty()
        && (cache.size() > MAX_CACHED || now.isAfter(cache.firstEntry().getValue().until()))) {
      cache.pollFirstEntry();
    }
  }
}
