package io.troupe.actors.security;

import io.troupe.actors.directory.Role;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Whose a key is, as its certificate says: {@code CN=name,OU=client or roles,UID=id}.
 *
 * @param name a node's uuid, or what somebody has called a client
 * @param roles of a node; none of a client
 * @param id stays when the key is renewed, and is never given again: by it a key is withdrawn
 */
public record Bearer(String name, Set<Role> roles, String id) {
  private static final String NAME = "[A-Za-z0-9][A-Za-z0-9._-]{0,63}";
  private static final String ROLE = "(?:dir|mrc|osd|gateway)";
  private static final String CLIENT = "client";
  private static final Pattern SUBJECT =
      Pattern.compile(
          "CN=(%s),OU=(%s|%3$s(?: %3$s){0,3}),UID=([0-9a-f]{32})".formatted(NAME, CLIENT, ROLE));

  public Bearer {
    if (!name.matches(NAME)) {
      throw new IllegalArgumentException(
          "a name has up to 64 letters, digits, dots, dashes and underscores, and begins with a letter or digit");
    }
    roles = Set.copyOf(roles);
  }

  /** One that has not had a key before. */
  public static Bearer fresh(String name, Set<Role> roles) {
    return new Bearer(name, roles, UUID.randomUUID().toString().replace("-", ""));
  }

  /** Empty for a certificate that no cluster has issued. */
  public static Optional<Bearer> of(X509Certificate certificate) {
    return of(certificate.getSubjectX500Principal().getName());
  }

  /** Of what {@link #subject} gives. */
  public static Optional<Bearer> of(String subject) {
    Matcher m = SUBJECT.matcher(subject);
    return m.matches()
        ? Optional.of(new Bearer(m.group(1), roles(m.group(2)), m.group(3)))
        : Optional.empty();
  }

  /** Of what {@link #kind} gives. */
  public static Set<Role> roles(String kind) {
    return kind.equals(CLIENT)
        ? Set.of()
        : Arrays.stream(kind.toUpperCase(Locale.ROOT).split(" ", -1))
            .map(Role::valueOf)
            .collect(Collectors.toSet());
  }

  /** {@code client}, or a node's roles with blanks between them. */
  public static String kind(Set<Role> roles) {
    return roles.isEmpty()
        ? CLIENT
        : roles.stream().sorted().map(Role::label).collect(Collectors.joining(" "));
  }

  public String subject() {
    return "CN=%s,OU=%s,UID=%s".formatted(name, kind(roles), id);
  }

  public boolean isClient() {
    return roles.isEmpty();
  }

  /** Nodes with role dir issue and withdraw keys. */
  public boolean hasAuthority() {
    return roles.contains(Role.DIR);
  }

  @Override
  public String toString() {
    return (isClient() ? "client " : "node ") + name;
  }
}
