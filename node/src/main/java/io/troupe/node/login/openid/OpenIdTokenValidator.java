package io.troupe.node.login.openid;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.crypto.ECDSAVerifier;
import com.nimbusds.jose.crypto.RSASSAVerifier;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.troupe.actors.security.TlsErrorMessages;
import io.troupe.node.login.Authentication;
import io.troupe.node.login.Proof;
import io.troupe.node.login.Verdict;
import java.io.IOException;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Validates a token according to RFC 8725 and OpenID Connect Core 1.0, 3.1.3.7.
 *
 * @param clients other applications whose tokens are accepted
 * @param claim the claim that contains the user name
 */
record OpenIdTokenValidator(
    String issuer, String audience, List<String> clients, String claim, OpenIdSigningKeyCache keys)
    implements Authentication.Check {
  /** The tolerated difference between the provider's clock and this node's. */
  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);

  private static final int MIN_RSA_BITS = 2048;

  /** The accepted token types. A provider also signs others, such as logout tokens. */
  private static final Pattern TYPES = Pattern.compile("(?i)(application/)?(at\\+)?jwt");

  @Override
  public Verdict of(Proof proof, Instant now) throws IOException {
    if (!(proof instanceof Proof.Token token)) {
      return new Verdict.OtherKind();
    }
    SignedJWT signed;
    JWTClaimsSet claims;
    try {
      signed = SignedJWT.parse(token.text());
      claims = signed.getJWTClaimsSet();
    } catch (ParseException | RuntimeException e) {
      // The parser throws a RuntimeException for JSON null. Its messages may quote the token.
      return refused("is not a signed JWT");
    }
    return check(signed, claims, now);
  }

  private Verdict check(SignedJWT token, JWTClaimsSet claims, Instant now) throws IOException {
    JWSAlgorithm algorithm = token.getHeader().getAlgorithm();
    if (!JWSAlgorithm.Family.RSA.contains(algorithm)
        && !JWSAlgorithm.Family.EC.contains(algorithm)) {
      return refused("is not signed with RSA or ECDSA");
    }
    JOSEObjectType type = token.getHeader().getType();
    if (type != null && !TYPES.matcher(type.getType()).matches()) {
      return refused("is neither an ID token nor an access token");
    }
    if (!issuer.equals(claims.getIssuer())) {
      return refused("was not issued by " + issuer);
    }
    if (keys.keysFor(token.getHeader(), now).stream().noneMatch(key -> hasSigned(key, token))) {
      return refused("is not signed by a key of " + issuer);
    }
    return check(claims, now);
  }

  private static boolean hasSigned(JWK key, SignedJWT token) {
    try {
      return switch (key) {
        case RSAKey rsa -> rsa.size() >= MIN_RSA_BITS && token.verify(new RSASSAVerifier(rsa));
        case ECKey ec -> token.verify(new ECDSAVerifier(ec));
        default -> false;
      };
    } catch (JOSEException e) {
      return false; // for example, a key on another curve
    }
  }

  private Verdict check(JWTClaimsSet claims, Instant now) {
    if (claims.getAudience().stream().noneMatch(audience::equals)) {
      return refused("is not for the audience " + audience);
    }
    Optional<String> client = firstClaim(claims, "azp", "client_id");
    if (client.isEmpty() && !claims.getAudience().stream().allMatch(this::isTrusted)) {
      return refused(
          "has several audiences and no claim azp; list the other audiences in"
              + " troupe.login.openid.clients if you trust them");
    }
    Optional<String> otherClient = client.filter(name -> !isTrusted(name));
    if (claims.getAudience().size() > 1 && otherClient.isPresent()) {
      return refused(
          "was issued to the application %s, which is not in troupe.login.openid.clients"
              .formatted(TlsErrorMessages.printable(otherClient.get())));
    }
    Optional<Instant> until = Optional.ofNullable(claims.getExpirationTime()).map(Date::toInstant);
    if (until.isEmpty() || now.minus(MAX_CLOCK_SKEW).isAfter(until.get())) {
      return refused(until.map(end -> "expired at " + end).orElse("has no expiration time"));
    }
    Optional<Instant> from = Optional.ofNullable(claims.getNotBeforeTime()).map(Date::toInstant);
    if (from.filter(now.plus(MAX_CLOCK_SKEW)::isBefore).isPresent()) {
      return refused("is not valid before " + from.get());
    }
    if (claim.equals("email") && !isEmailVerified(claims)) {
      return refused(
          "has an email address that the provider has not verified: the claim email_verified or"
              + " xms_edov must be true");
    }
    return claims.getClaim(claim) instanceof String user
        ? new Verdict.Proven(user)
        : refused("has no claim " + claim);
  }

  private boolean isTrusted(String application) {
    return audience.equals(application) || clients.stream().anyMatch(c -> c.equals(application));
  }

  /** Microsoft Entra sends the optional claim xms_edov instead of the standard one. */
  private static boolean isEmailVerified(JWTClaimsSet claims) {
    return firstClaim(claims, "email_verified", "xms_edov").orElse("").matches("true|1");
  }

  private static Optional<String> firstClaim(JWTClaimsSet claims, String name, String fallback) {
    return Optional.ofNullable(claims.getClaim(name))
        .or(() -> Optional.ofNullable(claims.getClaim(fallback)))
        .map(Object::toString);
  }

  private static Verdict refused(String reason) {
    return new Verdict.Refused("the token " + reason);
  }
}
