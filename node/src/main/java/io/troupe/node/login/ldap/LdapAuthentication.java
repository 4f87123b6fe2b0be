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
    LdapServer server = new LdapServer(config);
    return (proof, now) ->
        proof instanceof Proof.Password said ? check(server, said, now) : new Verdict.OtherKind();
  }

  private static Verdict check(LdapServer server, Proof.Password said, Instant now)
      throws IOException {
    Optional<LdapEntry> entry = server.user(said.user());
    if (entry.isEmpty()) {
      return new Verdict.Refused("no such user in LDAP");
    }
    if (entry.get().isExpired(now)) {
      return new Verdict.Refused("the account " + entry.get().dn() + " has expired (shadowExpire)");
    }
    return server.binds(entry.get(), said.password())
        ? new Verdict.Proven(said.user())
        : new Verdict.Refused("LDAP rejected the password for " + entry.get().dn());
  }
}
