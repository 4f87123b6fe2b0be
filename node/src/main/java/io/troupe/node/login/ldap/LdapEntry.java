package io.troupe.node.login.ldap;

import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.SearchResult;

/** An entry returned by an LDAP search. */
record LdapEntry(String dn, Map<String, List<String>> attributes) {
  static LdapEntry of(SearchResult result) throws NamingException {
    Map<String, List<String>> attributes = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (Attribute a : Collections.list(result.getAttributes().getAll())) {
      attributes.put(
          a.getID(), Collections.list(a.getAll()).stream().map(String::valueOf).toList());
    }
    return new LdapEntry(result.getNameInNamespace(), attributes);
  }

  List<String> values(String attribute) {
    return attributes.getOrDefault(attribute, List.of());
  }

  /** Parses an attribute as a uid or gid. */
  int number(String attribute) throws IOException {
    try {
      return Integer.parseUnsignedInt(String.join(" ", values(attribute)));
    } catch (NumberFormatException e) {
      throw new IOException(dn + " has no valid 32-bit " + attribute, e);
    }
  }

  /** Servers leave shadowExpire to clients. It counts days since 1970; 0 and -1 are never. */
  boolean isExpired(Instant now) throws IOException {
    List<String> expiry = values("shadowExpire");
    try {
      long day = expiry.isEmpty() ? 0 : Long.parseLong(expiry.getFirst());
      return day > 0 && ChronoUnit.DAYS.between(Instant.EPOCH, now) >= day;
    } catch (NumberFormatException e) {
      throw new IOException(dn + " has a shadowExpire that is not a number of days", e);
    }
  }
}
