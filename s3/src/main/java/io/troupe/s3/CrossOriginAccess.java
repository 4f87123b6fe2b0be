package io.troupe.s3;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.s3.auth.AccessKey;
import io.troupe.s3.auth.AccessKeyDirectory;
import io.troupe.s3.auth.Authenticator;
import io.troupe.s3.protocol.CorsRules;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Exception;
import io.troupe.s3.protocol.S3Request;
import io.troupe.s3.protocol.S3Response;
import io.troupe.s3.store.Bucket;
import io.troupe.s3.store.Buckets;
import java.io.IOException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Applies the CORS rules of buckets to the requests of browsers. */
record CrossOriginAccess(
    Authenticator authenticator, AccessKeyDirectory keys, KeyConnections connections) {
  /** Bounds the work for a request that is not signed. */
  private static final int MAX_DIRECTORIES = 4;

  private static final String VARY =
      "Origin, Access-Control-Request-Headers, Access-Control-Request-Method";

  /** Adds the headers for a request that has an origin. */
  static void addHeaders(S3Request request, Buckets buckets, S3Response response) {
    Optional<String> origin = request.header("origin");
    if (origin.isPresent()) {
      response.headerForAnyOutcome("Vary", VARY);
      rulesOf(request, buckets)
          .ifPresent(
              rules ->
                  rules
                      .headersFor(origin.get(), request.method(), "")
                      .forEach(response::headerForAnyOutcome));
    }
  }

  private static Optional<CorsRules> rulesOf(S3Request request, Buckets buckets) {
    try {
      return buckets.find(request.bucket()).flatMap(Bucket::cors);
    } catch (FsException e) {
      if (e.errno() != Errno.EACCES) {
        throw e;
      }
      return Optional.empty();
    }
  }

  /**
   * Answers an OPTIONS request. It grants no access, because the request that follows is signed.
   */
  void preflight(S3Request request, S3Response response) throws IOException {
    Optional<String> origin = request.header("origin");
    Optional<String> method = request.header("access-control-request-method");
    if (origin.isEmpty() || method.isEmpty()) {
      throw S3Error.INVALID_REQUEST.because(
          "a preflight request needs Origin and Access-Control-Request-Method");
    }
    String requested = request.header("access-control-request-headers").orElse("");
    Optional<S3Exception> failure = Optional.empty();
    boolean wasAnswered = false;
    for (AccessKey key : candidates(request)) {
      try (KeyConnections.Lease lease =
          connections.acquire(key, KeyConnections.Purpose.PREFLIGHT)) {
        Optional<CorsRules> rules = rulesOf(request, lease.buckets());
        Map<String, String> headers =
            rules
                .map(found -> found.headersFor(origin.get(), method.get(), requested))
                .orElse(Map.of());
        if (!headers.isEmpty()) {
          headers.forEach(response::header);
          response.header("Vary", VARY).sendEmpty(200);
          return;
        }
        wasAnswered |= rules.isPresent();
      } catch (S3Exception e) {
        failure = Optional.of(e); // another key may still reach the bucket
      }
    }
    throw failure.isPresent() && !wasAnswered
        ? failure.get()
        : S3Error.ACCESS_FORBIDDEN.because("no CORS rule of the bucket allows this request");
  }

  /** A bucket's name depends on the key, and only a presigned URL names that in a preflight. */
  private Collection<AccessKey> candidates(S3Request request) throws IOException {
    Optional<AccessKey> named = authenticator.namedInUrl(request);
    if (named.isPresent()) {
      return List.of(named.get());
    }
    Map<List<String>, AccessKey> byDirectory = new LinkedHashMap<>();
    keys.list()
        .forEach(key -> byDirectory.putIfAbsent(List.of(key.volume(), key.directory()), key));
    return byDirectory.values().stream().limit(MAX_DIRECTORIES).toList();
  }
}
