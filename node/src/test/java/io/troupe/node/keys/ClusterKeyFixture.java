package io.troupe.node.keys;

import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.security.TlsCredentials;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;

/** Issues the keys of one cluster for tests. */
public final class ClusterKeyFixture {
  private static final Duration LIFETIME = Duration.ofDays(90);

  private final CertificateAuthority authority =
      CertificateAuthority.generate(Instant.now().minus(Duration.ofDays(400)));

  public CertificateAuthority authority() {
    return authority;
  }

  public TlsCredentials client(String name) {
    return issuedAt(name, Instant.now());
  }

  public TlsCredentials issuedAt(String name, Instant then) {
    return authority.issue(CertificateSubject.withNewId(name, Set.of()), then, LIFETIME);
  }

  /** Returns the security context of a new client. */
  public TlsContext security(SecurityMode mode) {
    return TlsContext.of(mode, client("some"));
  }
}
