package io.troupe.node.login.openid;

import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKMatcher;
import com.nimbusds.jose.jwk.JWKSelector;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.util.JSONObjectUtils;
import io.troupe.node.login.Servers;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;

/**
 * Caches a provider's current signing keys, found through OpenID Connect Discovery 1.0.
 * Thread-safe.
 */
final class OpenIdSigningKeyCache {
  /** A key that the provider has removed is still accepted for at most this long. */
  private static final Duration CACHE_TTL = Duration.ofMinutes(5);

  /** Limits requests to the provider, because anyone can send a token that names an unknown key. */
  private static final Duration MIN_FETCH_INTERVAL = Duration.ofSeconds(10);

  private static final long TIMEOUT_SECONDS = 4;
  private static final long MAX_RESPONSE_BYTES = 1 << 20;
  private static final int OK = 200;

  private final URI issuer;
  private final SSLContext tls;
  private JWKSet keys = new JWKSet();
  private Instant lastFetch = Instant.EPOCH;
  private Instant lastAttempt = Instant.EPOCH;
  private Optional<String> failure = Optional.empty();

  OpenIdSigningKeyCache(URI issuer, SSLContext tls) {
    this.issuer = issuer;
    this.tls = tls;
  }

  /** Returns the keys that could have signed a token with this header. */
  synchronized List<JWK> keysFor(JWSHeader header, Instant now) throws IOException {
    JWKSelector selector = new JWKSelector(JWKMatcher.forJWSHeader(header));
    if (isWithin(CACHE_TTL, lastFetch, now) && !selector.select(keys).isEmpty()) {
      return selector.select(keys);
    }
    if (!isWithin(MIN_FETCH_INTERVAL, lastAttempt, now)) {
      lastAttempt = now;
      try {
        keys = fetch();
        lastFetch = now;
        failure = Optional.empty();
      } catch (IOException | ParseException | RuntimeException e) {
        // Catch every parser exception, so that stale keys are not treated as fresh.
        failure = Optional.of("cannot fetch the signing keys of " + issuer + ": " + e.getMessage());
      }
    }
    if (failure.isPresent()) {
      throw new IOException(failure.get());
    }
    return selector.select(keys);
  }

  /** Compares the absolute difference, because the clock may be set back. */
  private static boolean isWithin(Duration time, Instant then, Instant now) {
    return Duration.between(then, now).abs().compareTo(time) < 0;
  }

  private JWKSet fetch() throws IOException, ParseException {
    String path = issuer.toString().replaceFirst("/$", "") + "/.well-known/openid-configuration";
    Map<String, Object> discovery = JSONObjectUtils.parse(get(URI.create(path)));
    if (!issuer.toString().equals(discovery.get("issuer"))) {
      throw new IOException("its discovery document names the issuer " + discovery.get("issuer"));
    }
    URI jwksUri =
        Servers.address("its jwks_uri", String.valueOf(discovery.get("jwks_uri")), "http");
    if (issuer.getScheme().equals("https") && !jwksUri.getScheme().equals("https")) {
      throw new IOException("its jwks_uri does not use TLS");
    }
    return JWKSet.parse(get(jwksUri));
  }

  /** Fetches a document without following redirects. */
  private String get(URI uri) throws IOException {
    HttpClient client =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).sslContext(tls).build();
    try {
      HttpResponse<String> response =
          client
              .sendAsync(
                  HttpRequest.newBuilder(uri).build(),
                  BodyHandlers.limiting(BodyHandlers.ofString(), MAX_RESPONSE_BYTES))
              .get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      if (response.statusCode() != OK) {
        throw new IOException(uri + " returned HTTP status " + response.statusCode());
      }
      return response.body();
    } catch (ExecutionException e) {
      throw new IOException(uri + ": " + e.getCause(), e);
    } catch (TimeoutException e) {
      throw new IOException(uri + " did not answer within " + TIMEOUT_SECONDS + " s", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    } finally {
      client.shutdownNow();
    }
  }
}
