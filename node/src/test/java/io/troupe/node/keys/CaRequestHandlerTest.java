package io.troupe.node.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.Role;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.PemCodec;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.sharding.security.CaMessageCodec;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class CaRequestHandlerTest {
  private static final CaRequestHandler.CaEndpoint ENDPOINT =
      new CaRequestHandler.CaEndpoint("[::1]:2551", 40_000, 0);
  private static final Optional<CertificateSubject> DIR =
      Optional.of(CertificateSubject.withNewId("head", Set.of(Role.DIR)));
  private static final String PUBLIC =
      CaMessageCodec.encodePublicKey(TlsCredentials.generateKeyPair().getPublic());

  private final ClusterKeyFixture keys = new ClusterKeyFixture();
  private final List<CertificateSubject> revoked = new ArrayList<>();
  private Instant now = Instant.now();
  private boolean isDiskFull;
  private String stored = "";
  private final IssuedKeyRegistry issuedKeyRegistry =
      new IssuedKeyRegistry(List.of(), this::store, revoked::add);
  private final CaRequestHandler caRequestHandler =
      new CaRequestHandler(
          keys.authority(), issuedKeyRegistry, () -> true, Duration.ofDays(90), () -> now);

  private void store(String text) throws IOException {
    if (isDiskFull) {
      throw new IOException("No space left on device");
    }
    stored = text;
  }

  private List<String> request(Optional<CertificateSubject> caller, String... words)
      throws Exception {
    return caRequestHandler.handle(ENDPOINT, caller, List.of(words));
  }

  private JoinToken invite(String roles) throws Exception {
    return JoinToken.decode(request(DIR, CaRequestHandler.INVITE, roles, "60").getFirst());
  }

  private List<String> join(JoinToken token) throws Exception {
    return request(Optional.empty(), CaRequestHandler.JOIN, token.secret(), "new", PUBLIC);
  }

  private static CertificateSubject bearer(List<String> answer) throws Exception {
    return CertificateSubject.of(PemCodec.certificates(answer.getFirst()).getFirst()).orElseThrow();
  }

  @Test
  void tokenContainsCaAddressAndFingerprint() throws Exception {
    JoinToken token = invite("mrc osd");

    assertThat(token.caAddress()).isEqualTo("[::1]:40000");
    assertThat(token.roles()).containsExactlyInAnyOrder(Role.MRC, Role.OSD);
    assertThat(token.matchesCa(keys.authority().tlsCredentials().certificate())).isTrue();
    assertThat(token.matchesCa(new ClusterKeyFixture().authority().tlsCredentials().certificate()))
        .isFalse();
    assertThat(JoinToken.decode(token.encode().replaceAll("(.{40})", "$1\r\n "))).isEqualTo(token);
    for (int end = 0; end < token.encode().length(); end++) {
      String truncated = token.encode().substring(0, end);
      assertThatThrownBy(() -> JoinToken.decode(truncated))
          .hasMessageContaining("incomplete token");
    }
  }

  @Test
  void tokenIsSingleUseAndExpires() throws Exception {
    JoinToken used = invite("osd");
    JoinToken late = invite("osd");

    assertThat(bearer(join(used)).roles()).containsExactly(Role.OSD);
    assertThatThrownBy(() -> join(used)).hasMessageContaining("already used");
    now = now.plusSeconds(61);
    assertThatThrownBy(() -> join(late)).hasMessageContaining("expired");
  }

  @Test
  void tokenAdmitsTheRequestedNumberOfNodes() throws Exception {
    JoinToken token =
        JoinToken.decode(request(DIR, CaRequestHandler.INVITE, "osd", "60", "2").getFirst());

    assertThat(bearer(join(token)).id()).isNotEqualTo(bearer(join(token)).id());
    assertThatThrownBy(() -> join(token)).hasMessageContaining("already used");
    assertThatThrownBy(() -> request(DIR, CaRequestHandler.INVITE, "osd", "60", "0"))
        .hasMessageContaining("admits 1 to");
  }

  @Test
  void onlyDirNodesReceiveTheCaKey() throws Exception {
    assertThat(join(invite("mrc osd gateway")).get(1)).isEmpty();
    assertThat(PemCodec.key(join(invite("dir")).get(1)))
        .isEqualTo(keys.authority().tlsCredentials());
  }

  @Test
  void otherCallersCanOnlyRenewTheirOwnKey() throws Exception {
    Optional<CertificateSubject> osd = Optional.of(bearer(join(invite("osd"))));
    Optional<CertificateSubject> client =
        Optional.of(bearer(request(DIR, CaRequestHandler.CREATE, "laptop", PUBLIC)));

    for (Optional<CertificateSubject> caller :
        List.of(osd, client, Optional.<CertificateSubject>empty())) {
      assertThatThrownBy(() -> request(caller, CaRequestHandler.INVITE, "dir", "60"))
          .hasMessageContaining("requires");
      assertThatThrownBy(() -> request(caller, CaRequestHandler.CREATE, "x", PUBLIC))
          .hasMessageContaining("requires");
      assertThatThrownBy(() -> request(caller, CaRequestHandler.REVOKE, "laptop"))
          .hasMessageContaining("requires");
      assertThatThrownBy(() -> request(caller, CaRequestHandler.LIST))
          .hasMessageContaining("requires");
    }
    assertThat(bearer(request(client, CaMessageCodec.RENEW, PUBLIC)))
        .isEqualTo(client.orElseThrow());
    assertThatThrownBy(() -> request(Optional.empty(), CaMessageCodec.RENEW, PUBLIC))
        .hasMessageContaining("requires a key");
  }

  @Test
  void nameCannotInjectSubjectAttributes() {
    assertThatThrownBy(() -> request(DIR, CaRequestHandler.CREATE, "x,OU=dir", PUBLIC))
        .hasMessageContaining("the name of a key has");
  }

  @Test
  void revocationIsPermanentAndFreesTheName() throws Exception {
    CertificateSubject first = bearer(request(DIR, CaRequestHandler.CREATE, "laptop", PUBLIC));
    assertThatThrownBy(() -> request(DIR, CaRequestHandler.CREATE, "laptop", PUBLIC))
        .hasMessageContaining("has a key");

    request(DIR, CaRequestHandler.REVOKE, "laptop");
    CertificateSubject second = bearer(request(DIR, CaRequestHandler.CREATE, "laptop", PUBLIC));

    assertThat(revoked).containsExactly(first);
    List<CertificateSubject> afterRestart = new ArrayList<>();
    assertThat(
            IssuedKeyRegistry.entries(
                new IssuedKeyRegistry(stored.lines().toList(), text -> {}, afterRestart::add)
                    .lines()))
        .containsExactlyInAnyOrder(
            new IssuedKeyRegistry.Entry(first, true), new IssuedKeyRegistry.Entry(second, false));
    assertThat(afterRestart).containsExactly(first);
  }

  @Test
  void revocationWorksOnAFullDisk() throws Exception {
    CertificateSubject laptop = bearer(request(DIR, CaRequestHandler.CREATE, "laptop", PUBLIC));

    isDiskFull = true;
    assertThatThrownBy(() -> request(DIR, CaRequestHandler.REVOKE, "laptop"))
        .hasMessageContaining("is revoked and all nodes were notified");
    assertThat(IssuedKeyRegistry.entries(issuedKeyRegistry.lines()))
        .containsExactly(new IssuedKeyRegistry.Entry(laptop, true));
    isDiskFull = false;
    issuedKeyRegistry.add(List.of());

    assertThat(stored.lines()).containsExactlyInAnyOrderElementsOf(issuedKeyRegistry.lines());
  }

  @Test
  void issuesNoKeyThatItCannotRecord() throws Exception {
    JoinToken token = invite("osd");

    isDiskFull = true;
    assertThatThrownBy(() -> join(token)).isInstanceOf(IOException.class);
    isDiskFull = false;

    assertThat(bearer(join(token)).name()).isEqualTo("new");
  }
}
