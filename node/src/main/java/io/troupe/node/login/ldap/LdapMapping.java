package io.troupe.node.login.ldap;

import com.typesafe.config.Config;
import io.troupe.mrc.namespace.Accounts;
import io.troupe.node.login.UserIds;
import io.troupe.node.login.UserMapping;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** {@code ldap}: the user's posixAccount, and each posixGroup that has the user as a memberUid. */
public final class LdapMapping implements UserMapping {
  @Override
  public String name() {
    return "ldap";
  }

  @Override
  public Accounts open(Config config) throws IOException {
    LdapServer server = new LdapServer(config);
    return user -> account(server, user);
  }

  private static Optional<UserIds> account(LdapServer server, String user) throws IOException {
    Optional<LdapEntry> entry = server.user(user, "posixAccount");
    if (entry.isEmpty()) {
      return Optional.empty();
    }
    List<Integer> groups = new ArrayList<>();
    for (LdapEntry group : server.groupsOf(user)) {
      groups.add(group.number("gidNumber"));
    }
    return Optional.of(
        new UserIds(entry.get().number("uidNumber"), entry.get().number("gidNumber"), groups));
  }
}
