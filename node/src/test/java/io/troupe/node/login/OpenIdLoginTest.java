package io.troupe.node.login;

import static io.troupe.node.login.FakeOpenIdProvider.in;
import static io.troupe.node.login.FakeOpenIdProvider.sign;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class OpenIdLoginTest {
  private static final String UNAVAILABLE = "cannot verify logins";
  private static final Duration PAUSE = Duration.ofSeconds(10);

  private final FakeOpenIdProvider provider = new FakeOpenIdProvider();
  private final LoginServerFixture server =
      LoginServerFixture.withFixedUserIds(provider.settings());

  OpenIdLoginTest() throws Exception {}

  @AfterEach
  void tearDown() {
    server.close();
    provider.close();
  }

  private JWTClaimsSet.Builder alice() {
    return provider.claims("alice");
  }

  private void assertRefused(String token, String why) {
    assertThatThrownBy(() -> server.byToken(token)).hasMessageContaining(why);
  }

  @Test
  void acceptsEcdsaAndRsaTokens() throws Exception {
    RSAKey rsa = new RSAKeyGenerator(2048).generate();
    provider.published = List.of(provider.key, rsa);
    JWSHeader.Builder access =
        new JWSHeader.Builder(JWSAlgorithm.RS256).type(new JOSEObjectType("at+jwt"));

    assertThat(LoginServerFixture.name(server.byToken(provider.token("alice"))))
        .isEqualTo("user.alice");
    assertThat(
            LoginServerFixture.name(server.byToken(sign(alice(), access, new RSASSASigner(rsa)))))
        .isEqualTo("user.alice");
    assertThat(provider.fetches).hasValue(1);
  }

  @Test
  void refusesInvalidClaims() throws Exception {
    assertRefused(sign(alice().expirationTime(in(-120)), provider.key), "expired at");
    assertRefused(sign(alice().expirationTime(null), provider.key), "has no expiration time");
    assertRefused(sign(alice().notBeforeTime(in(600)), provider.key), "is not valid before");
    assertRefused(
        sign(alice().issuer(provider.issuer + "2"), provider.key),
        "was not issued by " + provider.issuer);
    assertRefused(sign(alice().audience("other"), provider.key), "is not for the audience troupe");
    assertRefused(
        sign(alice().audience(List.of()), provider.key), "is not for the audience troupe");
    assertRefused(sign(alice().subject(null), provider.key), "has no claim sub");
    assertRefused(provider.token("alice\nevent=forged"), "does not contain a valid user name");
  }

  @Test
  void refusesInvalidSignaturesAndTokenTypes() throws Exception {
    ECKey own = FakeOpenIdProvider.newKey("first");
    String[] parts = provider.token("alice").split("\\.", -1);
    JWSHeader.Builder logout =
        new JWSHeader.Builder(JWSAlgorithm.ES256).type(new JOSEObjectType("logout+jwt"));

    assertRefused(new PlainJWT(alice().build()).serialize(), "is not a signed JWT");
    assertRefused("", "is not a signed JWT");
    assertRefused("bnVsbA.bnVsbA.bnVsbA", "is not a signed JWT");
    assertRefused(
        sign(
            alice(),
            new JWSHeader.Builder(JWSAlgorithm.HS256),
            new MACSigner(provider.key.toPublicKey().getEncoded())),
        "not signed with RSA or ECDSA");
    assertRefused(sign(alice(), own), "is not signed by a key of");
    assertRefused(
        sign(
            alice(),
            new JWSHeader.Builder(JWSAlgorithm.ES256).jwk(own.toPublicJWK()),
            new ECDSASigner(own)),
        "is not signed by a key of");
    assertRefused(
        parts[0] + "." + provider.token("bob").split("\\.", -1)[1] + "." + parts[2],
        "is not signed by a key of");
    assertRefused(sign(alice(), logout, new ECDSASigner(provider.key)), "neither an ID token nor");
  }

  @Test
  void followsKeyRotationWithoutFetchingPerToken() throws Exception {
    ECKey next = FakeOpenIdProvider.newKey("next");
    server.byToken(provider.token("alice"));

    provider.published = List.of(provider.key, next);
    assertRefused(sign(alice(), next), "is not signed by a key of");
    assertThat(provider.fetches).hasValue(1);
    server.advanceClock(PAUSE);
    server.byToken(sign(alice(), next));

    provider.published = List.of(next);
    server.advanceClock(Duration.ofMinutes(5));
    assertRefused(provider.token("alice"), "is not signed by a key of");
  }

  @Test
  void rejectsInvalidDiscoveryDocumentsAndRecovers() throws Exception {
    String right = provider.discovery;
    for (String wrong :
        List.of(
            "<html>",
            "null",
            right.replaceFirst("/realm", "/other"),
            right.replace("jwks_uri", "other"),
            right.replace("/keys", "/none"),
            right + " ".repeat(1 << 20))) {
      provider.discovery = wrong;
      assertRefused(provider.token("alice"), UNAVAILABLE);
      server.advanceClock(PAUSE);
    }

    provider.discovery = right;
    assertThat(LoginServerFixture.name(server.byToken(provider.token("alice"))))
        .isEqualTo("user.alice");
  }

  @Test
  void anEmailAddressHasToBeVerified() throws Exception {
    JWTClaimsSet.Builder claims = alice().claim("email", "alice@example.org");
    try (LoginServerFixture byMail =
        LoginServerFixture.withFixedUserIds(provider.settings() + "openid.claim = email")) {
      assertThatThrownBy(() -> byMail.byToken(sign(claims, provider.key)))
          .hasMessageContaining("has not verified");
      assertThat(
              LoginServerFixture.name(
                  byMail.byToken(sign(claims.claim("email_verified", true), provider.key))))
          .startsWith("user..alice_example.org.");
    }
  }

  @Test
  void requiresTrustedTlsToTheProvider(@TempDir Path dir) throws Exception {
    ExternalCaFixture authority = new ExternalCaFixture();
    String trustSetting =
        "server-authorities = \"%s\"".formatted(authority.writeTo(dir.resolve("ca.pem")));
    try (FakeOpenIdProvider secure = FakeOpenIdProvider.withTls(authority.server());
        LoginServerFixture right =
            LoginServerFixture.withFixedUserIds(secure.settings() + trustSetting);
        LoginServerFixture other = LoginServerFixture.withFixedUserIds(secure.settings())) {
      assertThat(LoginServerFixture.name(right.byToken(secure.token("alice"))))
          .isEqualTo("user.alice");
      assertThatThrownBy(() -> other.byToken(secure.token("alice")))
          .hasMessageContaining(UNAVAILABLE);

      secure.discovery =
          secure.discovery.replace(secure.issuer + "/keys", provider.issuer + "/keys");
      right.advanceClock(Duration.ofMinutes(5));
      assertThatThrownBy(() -> right.byToken(secure.token("alice")))
          .hasMessageContaining(UNAVAILABLE);
    }
  }

  @Test
  void removesTheDomainAndRefusesAllOthers() throws Exception {
    try (LoginServerFixture ours =
        LoginServerFixture.withFixedUserIds(provider.settings() + "domain = uni.example")) {
      assertThat(LoginServerFixture.name(ours.byToken(provider.token("alice@Uni.Example"))))
          .isEqualTo("user.alice");
      for (String name :
          List.of(
              "alice",
              "@uni.example",
              "alice@uni-example",
              "alice@sub.uni.example",
              "alice@uni.example.invalid",
              "alice@other.example@uni.example",
              "alice@unı.example")) {
        assertThatThrownBy(() -> ours.byToken(provider.token(name)))
            .hasMessage("the user name must have the form NAME@uni.example");
      }
    }
  }

  @Test
  void acceptsTheVerifiedAddressesOfGoogleAndEntra() throws Exception {
    JWTClaimsSet.Builder google = provider.claims("1076915035").claim("email_verified", true);
    JWTClaimsSet.Builder entra = provider.claims("AAAAAIkzqFVr").claim("xms_edov", true);
    String settings = provider.settings() + "openid.claim = email, domain = example.org";
    try (LoginServerFixture byMail = LoginServerFixture.withFixedUserIds(settings)) {
      for (JWTClaimsSet.Builder claims : List.of(google, entra)) {
        String verified = sign(claims.claim("email", "alice@example.org"), provider.key);
        String unverified = sign(claims.claim("email_verified", false), provider.key);

        assertThat(LoginServerFixture.name(byMail.byToken(verified))).isEqualTo("user.alice");
        assertThatThrownBy(() -> byMail.byToken(unverified)).hasMessageContaining("not verified");
      }
    }
  }

  @Test
  void refusesATokenOfAnotherApplicationUnlessItIsListed() throws Exception {
    String own = sign(alice().claim("azp", "troupe"), provider.key);
    String onlyForTroupe = sign(alice().audience("troupe").claim("azp", "other"), provider.key);
    String foreign = sign(alice().claim("azp", "other"), provider.key);

    assertThat(LoginServerFixture.name(server.byToken(own))).isEqualTo("user.alice");
    assertThat(LoginServerFixture.name(server.byToken(onlyForTroupe))).isEqualTo("user.alice");
    assertRefused(foreign, "was issued to the application other");
    assertRefused(
        sign(alice().claim("azp", null).claim("client_id", "other"), provider.key),
        "the application other");
    try (LoginServerFixture lists =
        LoginServerFixture.withFixedUserIds(provider.settings() + "openid.clients = other")) {
      assertThat(LoginServerFixture.name(lists.byToken(foreign))).isEqualTo("user.alice");
    }
  }

  @Test
  void aTokenWithoutAzpMayHaveOnlyTrustedAudiences() throws Exception {
    String several = sign(alice().claim("azp", null), provider.key);
    String one = sign(alice().claim("azp", null).audience("troupe"), provider.key);

    assertThat(LoginServerFixture.name(server.byToken(one))).isEqualTo("user.alice");
    assertRefused(several, "has several audiences and no claim azp");
    try (LoginServerFixture lists =
        LoginServerFixture.withFixedUserIds(provider.settings() + "openid.clients = other")) {
      assertThat(LoginServerFixture.name(lists.byToken(several))).isEqualTo("user.alice");
    }
  }
}
