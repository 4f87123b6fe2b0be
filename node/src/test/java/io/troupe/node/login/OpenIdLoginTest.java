package io.troupe.node.login;

import static io.troupe.node.login.TestProvider.in;
import static io.troupe.node.login.TestProvider.sign;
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
  private static final String CANNOT = "cannot verify logins";
  private static final Duration PAUSE = Duration.ofSeconds(10);

  private final TestProvider provider = new TestProvider();
  private final TestOffice office = TestOffice.forAnybody(provider.settings());

  OpenIdLoginTest() throws Exception {}

  @AfterEach
  void end() {
    office.close();
    provider.close();
  }

  private JWTClaimsSet.Builder alice() {
    return provider.claims("alice");
  }

  private void refuses(String token, String why) {
    assertThatThrownBy(() -> office.byToken(token)).hasMessageContaining(why);
  }

  @Test
  void takesTokensWithEcdsaAndRsa() throws Exception {
    RSAKey rsa = new RSAKeyGenerator(2048).generate();
    provider.published = List.of(provider.key, rsa);
    JWSHeader.Builder access =
        new JWSHeader.Builder(JWSAlgorithm.RS256).type(new JOSEObjectType("at+jwt"));

    assertThat(TestOffice.name(office.byToken(provider.token("alice")))).isEqualTo("user.alice");
    assertThat(TestOffice.name(office.byToken(sign(alice(), access, new RSASSASigner(rsa)))))
        .isEqualTo("user.alice");
    assertThat(provider.fetches).hasValue(1);
  }

  @Test
  void refusesClaimsThatDoNotFit() throws Exception {
    refuses(sign(alice().expirationTime(in(-120)), provider.key), "expired at");
    refuses(sign(alice().expirationTime(null), provider.key), "has no expiration time");
    refuses(sign(alice().notBeforeTime(in(600)), provider.key), "is not valid before");
    refuses(
        sign(alice().issuer(provider.issuer + "2"), provider.key),
        "was not issued by " + provider.issuer);
    refuses(sign(alice().audience("other"), provider.key), "is not for the audience troupe");
    refuses(sign(alice().audience(List.of()), provider.key), "is not for the audience troupe");
    refuses(sign(alice().subject(null), provider.key), "has no claim sub");
    refuses(provider.token("alice\nevent=forged"), "does not contain a valid user name");
  }

  @Test
  void refusesWhatTheProviderHasNotSignedForThis() throws Exception {
    ECKey own = TestProvider.newKey("first");
    String[] parts = provider.token("alice").split("\\.", -1);
    JWSHeader.Builder logout =
        new JWSHeader.Builder(JWSAlgorithm.ES256).type(new JOSEObjectType("logout+jwt"));

    refuses(new PlainJWT(alice().build()).serialize(), "is not a signed JWT");
    refuses("", "is not a signed JWT");
    refuses("bnVsbA.bnVsbA.bnVsbA", "is not a signed JWT");
    refuses(
        sign(
            alice(),
            new JWSHeader.Builder(JWSAlgorithm.HS256),
            new MACSigner(provider.key.toPublicKey().getEncoded())),
        "not signed with RSA or ECDSA");
    refuses(sign(alice(), own), "is not signed by a key of");
    refuses(
        sign(
            alice(),
            new JWSHeader.Builder(JWSAlgorithm.ES256).jwk(own.toPublicJWK()),
            new ECDSASigner(own)),
        "is not signed by a key of");
    refuses(
        parts[0] + "." + provider.token("bob").split("\\.", -1)[1] + "." + parts[2],
        "is not signed by a key of");
    refuses(sign(alice(), logout, new ECDSASigner(provider.key)), "neither an ID token nor");
  }

  @Test
  void followsTheProviderToNewKeysWithoutAskingForEachToken() throws Exception {
    ECKey next = TestProvider.newKey("next");
    office.byToken(provider.token("alice"));

    provider.published = List.of(provider.key, next);
    refuses(sign(alice(), next), "is not signed by a key of");
    assertThat(provider.fetches).hasValue(1);
    office.pass(PAUSE);
    office.byToken(sign(alice(), next));

    provider.published = List.of(next);
    office.pass(Duration.ofMinutes(5));
    refuses(provider.token("alice"), "is not signed by a key of");
  }

  @Test
  void believesNoDiscoveryThatIsWrongAndRecovers() throws Exception {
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
      refuses(provider.token("alice"), CANNOT);
      office.pass(PAUSE);
    }

    provider.discovery = right;
    assertThat(TestOffice.name(office.byToken(provider.token("alice")))).isEqualTo("user.alice");
  }

  @Test
  void anEmailAddressHasToBeVerified() throws Exception {
    JWTClaimsSet.Builder claims = alice().claim("email", "alice@example.org");
    try (TestOffice byMail = TestOffice.forAnybody(provider.settings() + "openid.claim = email")) {
      assertThatThrownBy(() -> byMail.byToken(sign(claims, provider.key)))
          .hasMessageContaining("has not verified");
      assertThat(
              TestOffice.name(
                  byMail.byToken(sign(claims.claim("email_verified", true), provider.key))))
          .startsWith("user..alice_example.org.");
    }
  }

  @Test
  void speaksTlsToTheProviderThatItBelievesAlone(@TempDir Path dir) throws Exception {
    OtherAuthority authority = new OtherAuthority();
    String believing =
        "server-authorities = \"%s\"".formatted(authority.writeTo(dir.resolve("ca.pem")));
    try (TestProvider secure = TestProvider.withTls(authority.server());
        TestOffice right = TestOffice.forAnybody(secure.settings() + believing);
        TestOffice other = TestOffice.forAnybody(secure.settings())) {
      assertThat(TestOffice.name(right.byToken(secure.token("alice")))).isEqualTo("user.alice");
      assertThatThrownBy(() -> other.byToken(secure.token("alice"))).hasMessageContaining(CANNOT);

      secure.discovery =
          secure.discovery.replace(secure.issuer + "/keys", provider.issuer + "/keys");
      right.pass(Duration.ofMinutes(5));
      assertThatThrownBy(() -> right.byToken(secure.token("alice"))).hasMessageContaining(CANNOT);
    }
  }

  @Test
  void removesTheDomainAndRefusesAllOthers() throws Exception {
    try (TestOffice ours = TestOffice.forAnybody(provider.settings() + "domain = uni.example")) {
      assertThat(TestOffice.name(ours.byToken(provider.token("alice@Uni.Example"))))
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
    try (TestOffice byMail = TestOffice.forAnybody(settings)) {
      for (JWTClaimsSet.Builder claims : List.of(google, entra)) {
        String verified = sign(claims.claim("email", "alice@example.org"), provider.key);
        String unverified = sign(claims.claim("email_verified", false), provider.key);

        assertThat(TestOffice.name(byMail.byToken(verified))).isEqualTo("user.alice");
        assertThatThrownBy(() -> byMail.byToken(unverified)).hasMessageContaining("not verified");
      }
    }
  }

  @Test
  void refusesATokenOfAnotherApplicationUnlessItIsListed() throws Exception {
    String own = sign(alice().claim("azp", "troupe"), provider.key);
    String onlyForTroupe = sign(alice().audience("troupe").claim("azp", "other"), provider.key);
    String foreign = sign(alice().claim("azp", "other"), provider.key);

    assertThat(TestOffice.name(office.byToken(own))).isEqualTo("user.alice");
    assertThat(TestOffice.name(office.byToken(onlyForTroupe))).isEqualTo("user.alice");
    refuses(foreign, "was issued to the application other");
    refuses(
        sign(alice().claim("azp", null).claim("client_id", "other"), provider.key),
        "the application other");
    try (TestOffice lists = TestOffice.forAnybody(provider.settings() + "openid.clients = other")) {
      assertThat(TestOffice.name(lists.byToken(foreign))).isEqualTo("user.alice");
    }
  }

  @Test
  void aTokenWithoutAzpMayHaveOnlyTrustedAudiences() throws Exception {
    String several = sign(alice().claim("azp", null), provider.key);
    String one = sign(alice().claim("azp", null).audience("troupe"), provider.key);

    assertThat(TestOffice.name(office.byToken(one))).isEqualTo("user.alice");
    refuses(several, "has several audiences and no claim azp");
    try (TestOffice lists = TestOffice.forAnybody(provider.settings() + "openid.clients = other")) {
      assertThat(TestOffice.name(lists.byToken(several))).isEqualTo("user.alice");
    }
  }
}
