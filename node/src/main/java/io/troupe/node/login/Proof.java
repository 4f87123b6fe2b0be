package io.troupe.node.login;

import java.security.cert.X509Certificate;
import java.util.List;

/** What somebody shows to log in. Nothing secret is in its {@code toString}. */
public sealed interface Proof {
  /** Neither is empty. */
  record Password(String user, String password) implements Proof {
    @Override
    public String toString() {
      return "password of " + user;
    }
  }

  /** Any text. */
  record Token(String text) implements Proof {
    @Override
    public String toString() {
      return "token";
    }
  }

  /**
   * The caller has the private key of the first. Who has issued it is <b>not</b> checked yet.
   *
   * @param chain at least one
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
