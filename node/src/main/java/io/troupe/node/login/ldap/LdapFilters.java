package io.troupe.node.login.ldap;

import com.typesafe.config.Config;
import io.troupe.node.login.LoginSettings;
import java.util.Optional;

/** The search filters (RFC 4515), in which {0} stands for the user's name and {1} for the DN. */
record LdapFilters(String userAttribute, Optional<String> userFilter, String groupFilter) {
  /** Covers RFC 2307, rfc2307bis and Active Directory. */
  private static final String GROUPS =
      "(&(|(objectClass=posixGroup)(&(objectClass=group)(gidNumber=*)))"
          + "(|(memberUid={0})(member={1})(uniqueMember={1})))";

  static LdapFilters of(Config config) {
    String attribute = LoginSettings.required(config, "ldap.user-attribute");
    require(
        attribute.matches("[A-Za-z][A-Za-z0-9-]*"),
        "user-attribute must be an attribute name, such as sAMAccountName");
    Optional<String> users = LoginSettings.text(config, "ldap.user-filter");
    require(
        users.isEmpty() || isOneFilter(users.get()),
        "user-filter must be one filter without placeholders, such as (objectClass=user)");
    String groups = LoginSettings.text(config, "ldap.group-filter").orElse(GROUPS);
    String filled = groups.replace("{0}", "name").replace("{1}", "dn");
    // Without a placeholder, every user would get all groups that match.
    require(
        isOneFilter(filled) && !filled.equals(groups),
        "group-filter must be one filter with {0} or {1}, such as (member={1})");
    return new LdapFilters(attribute, users, groups);
  }

  private static void require(boolean holds, String message) {
    if (!holds) {
      throw new IllegalArgumentException(LoginSettings.SECTION + ".ldap." + message);
    }
  }

  private static boolean isOneFilter(String text) {
    if (!text.startsWith("(") || !text.contains("=") || text.contains("{")) {
      return false;
    }
    int depth = 0;
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) == '(') {
        depth++;
      } else if (text.charAt(i) == ')') {
        depth--;
      }
      if (depth == 0) {
        return i == text.length() - 1;
      }
    }
    return false;
  }

  /** Finds the entry to bind as. */
  String user() {
    return named(userFilter.orElse("(objectClass=*)"));
  }

  /** Finds the entry with the user's numeric ids. */
  String account() {
    return named(userFilter.map(f -> f + "(uidNumber=*)").orElse("(objectClass=posixAccount)"));
  }

  private String named(String conditions) {
    return "(&" + conditions + "(" + userAttribute + "={0}))";
  }
}
