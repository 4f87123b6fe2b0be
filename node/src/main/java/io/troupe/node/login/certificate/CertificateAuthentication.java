package io.troupe.node.login.certificate;

import com.typesafe.config.Config;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.node.login.Authentication;
import io.troupe.node.login.Issuers;
import io.troupe.node.login.LoginSettings;
import io.troupe.node.login.Proof;
import io.troupe.node.login.Verdict;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** {@code certificate}: a client certificate from a configured CA names the user. */
public final class CertificateAuthentication implements Authentication {
  @Override
  public String name() {
    return "certificate";
  }

  @Override
  public Check open(Config config) throws IOException {
    CertificateNameField field =
        CertificateNameField.parse(LoginSettings.required(config, "certificate.name"));
    Path file = Path.of(LoginSettings.required(config, "certificate.authorities"));
    var unused = Issuers.read(file);
    // Reread the file for each login, so that a new CRL takes effect immediately.
    return (proof, now) ->
        proof instanceof Proof.Certificate shown
            ? check(shown.chain(), Issuers.read(file), field, now)
            : new Verdict.OtherKind();
  }

  private static Verdict check(
      List<X509Certificate> chain, Issuers issuers, CertificateNameField field, Instant now) {
    X509Certificate own = chain.getFirst();
    Optional<String> invalid = TlsCredentials.validityError(own, now);
    if (invalid.isPresent()) {
      return new Verdict.Refused("the certificate " + invalid.get());
    }
    try {
      issuers
          .rules()
          .checkClientTrusted(
              chain.toArray(X509Certificate[]::new), own.getPublicKey().getAlgorithm());
    } catch (CertificateException e) {
      return new Verdict.Refused("the certificate is not a client certificate from a trusted CA");
    }
    if (issuers.revoked().stream().anyMatch(list -> chain.stream().anyMatch(list::isRevoked))) {
      return new Verdict.Refused("the certificate was revoked");
    }
    List<String> names = field.namesIn(own);
    return names.size() == 1
        ? new Verdict.Proven(names.getFirst())
        : new Verdict.Refused(
            "the certificate must have exactly one " + field.label() + ", but has " + names.size());
  }
}
