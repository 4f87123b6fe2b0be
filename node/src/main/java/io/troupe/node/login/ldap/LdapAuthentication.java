package io.troupe.node.login.ldap;

import com.typesafe.config.Config;
import io.troupe.node.login.Authentication;
import io.troupe.node.login.Proof;
import io.troupe.node.login.Verdict;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;

/** {@code ldap}: finds the user's entry, and binds to its DN with the password. */
public final class LdapAuthentication implements Authentication {
  @Override
  public String name() {
    return "ldap";
  }

  @Override
  public Check open(Config config) throws IOException {
    LdapClient server = new LdapClient(config);
    return (proof, now) ->
        proof instanceof Proof.Password credential
            ? check(server, credential, now)
            : new Verdict.OtherKind();
  }

  private static Verdict check(LdapClient server, Proof.Password credential, Instant now)
      throws IOException {
    Optional<LdapEntry> entry = server.user(credential.user());
    if (entry.isEmpty()) {
      return new Verdict.Refused("no such user in LDAP");
    }
    if (entry.get().isExpired(now)) {
      return new Verdict.Refused("the account " + entry.get().dn() + " has expired (shadowExpire)");
    }
    return server.canBind(entry.get(), credential.password())
        ? new Verdict.Proven(credential.user())
        : new Verdict.Refused("LDAP rejected the password for " + entry.get().dn());
  }
}
