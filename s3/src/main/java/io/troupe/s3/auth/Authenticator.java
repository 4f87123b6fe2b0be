package io.troupe.s3.auth;

import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Exception;
import io.troupe.s3.protocol.S3Request;
import java.io.InputStream;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Function;

/** Finds the key that has signed a request. There is no anonymous access. */
public final class Authenticator {
  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(15);

  private final Function<String, Optional<AccessKey>> keys;
  private final InstantSource clock;
  private final SigningKeys signingKeys = new SigningKeys();

  public Authenticator(Function<String, Optional<AccessKey>> keys, InstantSource clock) {
    this.keys = keys;
    this.clock = clock;
  }

  /** A request with a valid signature, whose body is still unread. */
  public record Authenticated(AccessKey key, RequestBody body) {}

  public Authenticated authenticate(S3Request request, InputStream body) {
    Optional<String> header = request.header("authorization");
    if (header.isPresent()) {
      if (!header.get().startsWith(SignatureV4.ALGORITHM + " ")) {
        throw S3Error.INVALID_REQUEST.because("sign the request with " + SignatureV4.ALGORITHM);
      }
      String payloadHash =
          request
              .header(RequestBody.HASH_HEADER)
              .orElseThrow(
                  () ->
                      S3Error.INVALID_REQUEST.because(
                          "the header " + RequestBody.HASH_HEADER + " is missing"));
      return verify(request, SignatureV4.ofHeader(request, header.get()), payloadHash, body);
    }
    String payloadHash = request.header(RequestBody.HASH_HEADER).orElse(RequestBody.UNSIGNED);
    if (request.parameter("X-Amz-Algorithm").isPresent()) {
      return verify(request, SignatureV4.ofQuery(request), payloadHash, body);
    }
    AccessKey key =
        find(
            request
                .parameter(SignatureV2.KEY_PARAMETER)
                .orElseThrow(() -> S3Error.ACCESS_DENIED.because("the request is not signed")));
    SignatureV2.verify(request, key.secret());
    if (request.numberParameter("Expires").orElse(0) < clock.instant().getEpochSecond()) {
      throw expired();
    }
    return new Authenticated(key, new RequestBody(request, body, payloadHash, Optional.empty()));
  }

  /** Returns the key that a presigned URL names, without verifying anything. */
  public Optional<AccessKey> namedInUrl(S3Request request) {
    return request
        .parameter("X-Amz-Credential")
        .map(credential -> credential.split("/", 2)[0])
        .or(() -> request.parameter(SignatureV2.KEY_PARAMETER))
        .flatMap(keys);
  }

  private Authenticated verify(
      S3Request request, SignatureV4 signature, String payloadHash, InputStream body) {
    AccessKey key = find(signature.keyId());
    ChunkSigner signer =
        signature.verify(request, signingKeys.of(key, signature.scope()), payloadHash);
    Duration age = Duration.between(signature.time(), clock.instant());
    if (signature.expires().filter(limit -> age.compareTo(limit) > 0).isPresent()) {
      throw expired();
    }
    if ((signature.expires().isPresent() ? age.negated() : age.abs()).compareTo(MAX_CLOCK_SKEW)
        > 0) {
      throw S3Error.REQUEST_TIME_TOO_SKEWED.because(
          "the request's time differs from the gateway's by more than 15 minutes; check both clocks");
    }
    return new Authenticated(key, new RequestBody(request, body, payloadHash, Optional.of(signer)));
  }

  private AccessKey find(String id) {
    return keys.apply(id)
        .orElseThrow(
            () ->
                S3Error.INVALID_ACCESS_KEY_ID.because(
                    "this gateway has no such key; see troupe s3 key list"));
  }

  private static S3Exception expired() {
    return S3Error.ACCESS_DENIED.because("the presigned URL has expired");
  }
}
