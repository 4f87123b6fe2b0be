package io.troupe.node.login;

import java.security.cert.X509Certificate;
import java.util.List;

/** A login credential. Its {@code toString} reveals no secret. */
public sealed interface Proof {
  /** A user name and password, both non-empty. */
  record Password(String user, String password) implements Proof {
    @Override
    public String toString() {
      return "password of " + user;
    }
  }

  /** A bearer token, which may be any text. */
  record Token(String text) implements Proof {
    @Override
    public String toString() {
      return "token";
    }
  }

  /**
   * A client certificate chain. The caller has the private key of the first certificate, but its
   * issuer has <b>not</b> been verified.
   *
   * @param chain at least one certificate
   */
  record Certificate(List<X509Certificate> chain) implements Proof {
    public Certificate {
      chain = List.copyOf(chain);
    }

    @Override
    public String toString() {
      return "certificate of " + chain.getFirst().getSubjectX500Principal().getName();
    }
  }
}
