package io.troupe.node.login;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.security.TlsCredentials;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * An OpenID provider on the loopback interface, with only the endpoints needed to verify tokens.
 */
public final class FakeOpenIdProvider implements AutoCloseable {
  final String issuer;
  final ECKey key = newKey("first");
  final AtomicInteger fetches = new AtomicInteger();
  volatile List<JWK> published = List.of(key);
  volatile String discovery;

  private final HttpServer server;

  public FakeOpenIdProvider() throws IOException, JOSEException {
    this(HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0), "http");
  }

  private FakeOpenIdProvider(HttpServer server, String scheme) throws JOSEException {
    this.server = server;
    issuer = "%s://127.0.0.1:%d/realm".formatted(scheme, server.getAddress().getPort());
    discovery = "{\"issuer\": \"%1$s\", \"jwks_uri\": \"%1$s/keys\"}".formatted(issuer);
    server.createContext(
        "/realm/.well-known/openid-configuration", call -> respond(call, discovery));
    server.createContext(
        "/realm/keys",
        call -> {
          fetches.incrementAndGet();
          respond(call, new JWKSet(published).toString());
        });
    server.start();
  }

  static FakeOpenIdProvider withTls(TlsCredentials own) throws IOException, JOSEException {
    HttpsServer server =
        HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setHttpsConfigurator(
        new HttpsConfigurator(TlsContext.NONE.newTrustManager().context(Optional.of(own))));
    return new FakeOpenIdProvider(server, "https");
  }

  private static void respond(HttpExchange call, String text) throws IOException {
    try (call) {
      call.sendResponseHeaders(200, 0);
      call.getResponseBody().write(text.getBytes(StandardCharsets.UTF_8));
    }
  }

  static ECKey newKey(String id) throws JOSEException {
    return new ECKeyGenerator(Curve.P_256).keyID(id).generate();
  }

  /** Returns the settings for this provider, relative to {@code troupe.login}. */
  public String settings() {
    return "authentication = openid, openid { issuer = \"%s\", audience = troupe }\n"
        .formatted(issuer);
  }

  JWTClaimsSet.Builder claims(String user) {
    return new JWTClaimsSet.Builder()
        .issuer(issuer)
        .audience(List.of("other", "troupe"))
        .claim("azp", "troupe")
        .subject(user)
        .expirationTime(in(3600));
  }

  static Date in(long seconds) {
    return Date.from(Instant.now().plusSeconds(seconds));
  }

  public String token(String user) throws JOSEException {
    return sign(claims(user), key);
  }

  static String sign(JWTClaimsSet.Builder claims, ECKey by) throws JOSEException {
    return sign(
        claims,
        new JWSHeader.Builder(JWSAlgorithm.ES256).keyID(by.getKeyID()),
        new ECDSASigner(by));
  }

  static String sign(JWTClaimsSet.Builder claims, JWSHeader.Builder header, JWSSigner by)
      throws JOSEException {
    SignedJWT token = new SignedJWT(header.build(), claims.build());
    token.sign(by);
    return token.serialize();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
