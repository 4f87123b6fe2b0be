package io.troupe.actors.security;

import io.troupe.actors.access.Grant;
import io.troupe.actors.directory.Role;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Whose a key is, as its certificate says: {@code CN=name,OU=client or roles[,OU=grant],UID=id}.
 *
 * @param name a node's uuid, or what somebody has called a client
 * @param roles of a node; none of a client
 * @param id stays when the key is renewed, and is never given again: by it a key is withdrawn
 * @param grant of a client, which is a <i>guest</i> then: it speaks to gates and OSDs alone.
 *     Without one it is trusted as a node is
 */
public record Bearer(String name, Set<Role> roles, String id, Optional<Grant> grant) {
  private static final String NAME = "[A-Za-z0-9][A-Za-z0-9._-]{0,63}";
  private static final String ROLE = "(?:dir|mrc|osd|gateway)";
  private static final String CLIENT = "client";
  private static final Pattern SUBJECT =
      Pattern.compile(
          "CN=(%s),OU=(%s|%3$s(?: %3$s){0,3})(?:,OU=([^,]+))?,UID=([0-9a-f]{32})"
              .formatted(NAME, CLIENT, ROLE));

  public Bearer {
    if (!name.matches(NAME)) {
      throw new IllegalArgumentException(
          "a name has up to 64 letters, digits, dots, dashes and underscores, and begins with a letter or digit");
    }
    if (grant.isPresent() && !roles.isEmpty()) {
      throw new IllegalArgumentException("a node has no grant");
    }
    roles = Set.copyOf(roles);
  }

  /** Without a grant. */
  public Bearer(String name, Set<Role> roles, String id) {
    this(name, roles, id, Optional.empty());
  }

  /** A guest that has not had a key before. */
  public static Bearer guest(String name, Grant grant) {
    return new Bearer(name, Set.of(), fresh(name, Set.of()).id(), Optional.of(grant));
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
    try {
      return m.matches()
          ? Optional.of(
              new Bearer(
                  m.group(1),
                  roles(m.group(2)),
                  m.group(4),
                  Optional.ofNullable(m.group(3)).map(Grant::parse)))
          : Optional.empty();
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /**
   * Whether that is a guest's whose grant this version cannot read: it must not pass for somebody's
   * own certificate.
   */
  static boolean isUnreadable(String subject) {
    return subject.contains(",OU=" + CLIENT + ",OU=")
        && subject.contains(",UID=")
        && of(subject).isEmpty();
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
    return "CN=%s,OU=%s%s,UID=%s"
        .formatted(name, kind(roles), grant.map(g -> ",OU=" + g.words()).orElse(""), id);
  }

  /** Its id, as capabilities have it. */
  public UUID uuid() {
    return new UUID(
        HexFormat.fromHexDigitsToLong(id, 0, 16), HexFormat.fromHexDigitsToLong(id, 16, 32));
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
