package io.troupe.node.login.ldap;

import com.typesafe.config.Config;
import io.troupe.node.login.UserIds;
import io.troupe.node.login.UserMapping;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** {@code ldap}: the ids in the user's entry, and each group that has the user as a member. */
public final class LdapUserMapping implements UserMapping {
  @Override
  public String name() {
    return "ldap";
  }

  @Override
  public Accounts open(Config config) throws IOException {
    LdapClient server = new LdapClient(config);
    return user -> account(server, user);
  }

  private static Optional<UserIds> account(LdapClient server, String user) throws IOException {
    Optional<LdapEntry> entry = server.account(user);
    if (entry.isEmpty() || entry.get().isExpired(Instant.now())) {
      return Optional.empty();
    }
    List<Integer> groups = new ArrayList<>();
    for (LdapEntry group : server.groupsOf(user, entry.get())) {
      groups.add(group.number("gidNumber"));
    }
    return Optional.of(
        new UserIds(entry.get().number("uidNumber"), entry.get().number("gidNumber"), groups));
  }
}
