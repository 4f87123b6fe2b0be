package io.troupe.node.login.ldap;

import com.typesafe.config.Config;
import io.troupe.node.login.LoginSettings;
import io.troupe.node.login.Servers;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.naming.Context;
import javax.naming.InvalidNameException;
import javax.naming.NamingEnumeration;
import javax.naming.NamingException;
import javax.naming.NamingSecurityException;
import javax.naming.OperationNotSupportedException;
import javax.naming.PartialResultException;
import javax.naming.directory.DirContext;
import javax.naming.directory.InitialDirContext;
import javax.naming.directory.InvalidAttributeValueException;
import javax.naming.directory.SearchControls;
import javax.naming.directory.SearchResult;
import javax.naming.ldap.LdapName;
import javax.net.SocketFactory;

/** A client of the server configured in {@code troupe.login.ldap}. Thread-safe. */
final class LdapClient {
  /** Applies to each connect, read and search. */
  private static final int TIMEOUT_MILLIS = 3_000;

  private static final int MAX_ENTRIES = 10_000;
  private static final Pattern COMPAT = Pattern.compile("(?i)(^|,) *cn=compat, *dc=");

  /** The DN and password of a bind. */
  private record Credentials(String dn, String password) {
    @Override
    public String toString() {
      return dn;
    }
  }

  private final URI url;
  private final LdapName base;
  private final LdapFilters filters;
  private final Optional<Credentials> searchCredentials;
  private final SocketFactory tls;

  LdapClient(Config config) throws IOException {
    String key = LoginSettings.SECTION + ".ldap.";
    url = Servers.address(key + "url", LoginSettings.required(config, "ldap.url"), "ldap");
    if (url.getPath().length() > 1 || url.getQuery() != null) {
      throw new IllegalArgumentException(
          key + "url must end after the host and port; set the search base with " + key + "base");
    }
    try {
      base = new LdapName(LoginSettings.required(config, "ldap.base"));
    } catch (InvalidNameException e) {
      throw new IllegalArgumentException(key + "base must be a name such as dc=example,dc=org");
    }
    filters = LdapFilters.of(config);
    searchCredentials = searchCredentials(config);
    tls = Servers.tls(config).getSocketFactory();
  }

  private static Optional<Credentials> searchCredentials(Config config) throws IOException {
    // A program can call Plugins.open with its own configuration, which may have the former name.
    Optional<String> dn =
        Stream.of("ldap.bind-dn", "ldap.search-as")
            .filter(key -> config.hasPath(LoginSettings.SECTION + "." + key))
            .flatMap(key -> LoginSettings.text(config, key).stream())
            .findFirst();
    if (dn.isEmpty()) {
      return Optional.empty();
    }
    Path file = Path.of(LoginSettings.required(config, "ldap.password-file"));
    String password = Files.readString(file).lines().findFirst().orElse("");
    if (password.isEmpty()) {
      throw new IOException(file + " has no password in its first line");
    }
    return Optional.of(new Credentials(dn.get(), password));
  }

  /** The entry to bind as. */
  Optional<LdapEntry> user(String name) throws IOException {
    return find(filters.user(), name);
  }

  /** The entry with the user's numeric ids. */
  Optional<LdapEntry> account(String name) throws IOException {
    return find(filters.account(), name);
  }

  /** Requires exactly that name, although the server ignores case and spaces. */
  private Optional<LdapEntry> find(String filter, String name) throws IOException {
    String attribute = filters.userAttribute();
    List<LdapEntry> found =
        search(filter, List.of(name), attribute, "uidNumber", "gidNumber", "shadowExpire").stream()
            .filter(entry -> nameOf(entry).equals(Optional.of(name)))
            .toList();
    // An entry with another uidNumber is another person, so the name stays ambiguous.
    boolean sameUid = found.stream().map(e -> e.values("uidNumber")).distinct().count() == 1;
    // A copy has fewer attributes, so it may pass a filter that excludes the original.
    if ((found.size() > 1 && sameUid) || filters.userFilter().isPresent()) {
      found = found.stream().filter(entry -> !isCompatCopy(entry)).toList();
    }
    if (found.size() > 1) {
      throw new IOException(
          "%s has %d entries with the %s %s: narrow troupe.login.ldap.base or user-filter"
              .formatted(url, found.size(), attribute, name));
    }
    return found.stream().findFirst();
  }

  /** FreeIPA repeats each user below cn=compat. A base in that subtree selects the copies. */
  private boolean isCompatCopy(LdapEntry entry) {
    return COMPAT.matcher(entry.dn()).find() && !COMPAT.matcher(base.toString()).find();
  }

  /** Picks one canonical name of an entry, so that a revocation covers all keys of a person. */
  private Optional<String> nameOf(LdapEntry entry) {
    List<String> all = entry.values(filters.userAttribute()).stream().sorted().toList();
    return all.stream()
        .filter(name -> entry.dn().startsWith(filters.userAttribute() + "=" + name + ","))
        .findFirst()
        .or(() -> all.stream().findFirst());
  }

  List<LdapEntry> groupsOf(String name, LdapEntry account) throws IOException {
    return search(filters.groupFilter(), List.of(name, account.dn()), "gidNumber");
  }

  /** JNDI escapes the values as it puts them into the filter. */
  @SuppressWarnings("BanJNDI") // asks for attributes and no objects, so nothing is deserialized
  private List<LdapEntry> search(String filter, List<String> values, String... attributes)
      throws IOException {
    SearchControls controls =
        new SearchControls(
            SearchControls.SUBTREE_SCOPE, MAX_ENTRIES, TIMEOUT_MILLIS, attributes, false, false);
    List<LdapEntry> found = new ArrayList<>();
    try {
      DirContext context = connect(searchCredentials);
      try {
        NamingEnumeration<SearchResult> results =
            context.search(base, filter, values.toArray(), controls);
        try {
          while (results.hasMore()) {
            found.add(LdapEntry.of(results.next()));
          }
        } catch (PartialResultException e) {
          return found; // only referrals remain, which are not trusted
        } finally {
          results.close();
        }
        return found;
      } finally {
        context.close();
      }
    } catch (NamingException e) {
      throw failure(e);
    }
  }

  /** Whether the server accepts this password for the entry. */
  boolean canBind(LdapEntry entry, String password) throws IOException {
    if (password.isEmpty()) {
      return false; // a server may accept it as an anonymous bind: RFC 4513, 5.1.2
    }
    try {
      connect(Optional.of(new Credentials(entry.dn(), password))).close();
      return true;
    } catch (NamingSecurityException
        | OperationNotSupportedException
        | InvalidAttributeValueException e) {
      return false; // some servers report a locked account with the last two
    } catch (NamingException e) {
      throw failure(e);
    }
  }

  private DirContext connect(Optional<Credentials> credentials) throws NamingException {
    Properties settings = new Properties();
    settings.setProperty(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.ldap.LdapCtxFactory");
    settings.setProperty(Context.PROVIDER_URL, url.toString());
    settings.setProperty(Context.REFERRAL, "ignore");
    settings.setProperty("java.naming.ldap.version", "3");
    settings.setProperty("com.sun.jndi.ldap.connect.timeout", Integer.toString(TIMEOUT_MILLIS));
    settings.setProperty("com.sun.jndi.ldap.read.timeout", Integer.toString(TIMEOUT_MILLIS));
    settings.setProperty(
        Context.SECURITY_AUTHENTICATION, credentials.isPresent() ? "simple" : "none");
    if (credentials.isPresent()) {
      settings.setProperty(Context.SECURITY_PRINCIPAL, credentials.get().dn());
      settings.setProperty(Context.SECURITY_CREDENTIALS, credentials.get().password());
    }
    if (url.getScheme().equals("ldaps")) {
      settings.setProperty("java.naming.ldap.factory.socket", LdapSocketFactory.class.getName());
    }
    return LdapSocketFactory.with(tls, () -> new InitialDirContext(settings));
  }

  private IOException failure(NamingException e) {
    Throwable cause = e.getRootCause();
    return new IOException(
        "LDAP request to %s failed: %s".formatted(url, cause == null ? e.getExplanation() : cause),
        e);
  }
}
