package io.troupe.actors.security;

import io.troupe.actors.access.ClientKeyPermissions;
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
 * The identity in a key's certificate: {@code CN=name,OU=client or roles[,OU=grant],UID=id}.
 *
 * @param name a node's UUID, or the name given to a client
 * @param roles a node's roles; empty for a client
 * @param id survives renewals and is never reused; revocations refer to it
 * @param grant present for an untrusted client, which may talk only to gates and OSDs. A client
 *     without a grant is trusted like a node
 */
public record CertificateSubject(
    String name, Set<Role> roles, String id, Optional<ClientKeyPermissions> grant) {
  private static final String NAME = "[A-Za-z0-9][A-Za-z0-9._-]{0,63}";
  private static final String ROLE = "(?:dir|mrc|osd|gateway)";
  private static final String CLIENT = "client";
  private static final Pattern SUBJECT =
      Pattern.compile(
          "CN=(%s),OU=(%s|%3$s(?: %3$s){0,3})(?:,OU=([^,]+))?,UID=([0-9a-f]{32})"
              .formatted(NAME, CLIENT, ROLE));

  public CertificateSubject {
    if (!name.matches(NAME)) {
      throw new IllegalArgumentException(
          "the name of a key has up to 64 letters, digits, dots, dashes and underscores, and begins with a letter or digit");
    }
    if (grant.isPresent() && !roles.isEmpty()) {
      throw new IllegalArgumentException("a node's key cannot have restrictions");
    }
    roles = Set.copyOf(roles);
  }

  /** Creates the subject of an untrusted client, with a new id. */
  public static CertificateSubject newUntrustedClient(String name, ClientKeyPermissions grant) {
    return new CertificateSubject(
        name, Set.of(), withNewId(name, Set.of()).id(), Optional.of(grant));
  }

  public static CertificateSubject withNewId(String name, Set<Role> roles) {
    return new CertificateSubject(
        name, roles, UUID.randomUUID().toString().replace("-", ""), Optional.empty());
  }

  /** Returns a certificate's subject; empty if no Troupe cluster issued the certificate. */
  public static Optional<CertificateSubject> of(X509Certificate certificate) {
    return of(certificate.getSubjectX500Principal().getName());
  }

  /** Parses the output of {@link #distinguishedName}. */
  public static Optional<CertificateSubject> of(String subject) {
    Matcher m = SUBJECT.matcher(subject);
    try {
      return m.matches()
          ? Optional.of(
              new CertificateSubject(
                  m.group(1),
                  roles(m.group(2)),
                  m.group(4),
                  Optional.ofNullable(m.group(3)).map(ClientKeyPermissions::parse)))
          : Optional.empty();
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /**
   * Whether the name is that of an untrusted client whose grant this release cannot parse. It must
   * not be mistaken for a certificate from an operator's own CA.
   */
  static boolean hasUnknownGrant(String subject) {
    return subject.contains(",OU=" + CLIENT + ",OU=")
        && subject.contains(",UID=")
        && of(subject).isEmpty();
  }

  /** Parses the output of {@link #kind}. */
  public static Set<Role> roles(String kind) {
    return kind.equals(CLIENT)
        ? Set.of()
        : Arrays.stream(kind.toUpperCase(Locale.ROOT).split(" ", -1))
            .map(Role::valueOf)
            .collect(Collectors.toSet());
  }

  /** Returns {@code client}, or a node's roles separated by spaces. */
  public static String kind(Set<Role> roles) {
    return roles.isEmpty()
        ? CLIENT
        : roles.stream().sorted().map(Role::label).collect(Collectors.joining(" "));
  }

  public String distinguishedName() {
    return "CN=%s,OU=%s%s,UID=%s"
        .formatted(name, kind(roles), grant.map(g -> ",OU=" + g.words()).orElse(""), id);
  }

  /** Returns the id in the form that capabilities use. */
  public UUID uuid() {
    return new UUID(
        HexFormat.fromHexDigitsToLong(id, 0, 16), HexFormat.fromHexDigitsToLong(id, 16, 32));
  }

  public boolean isClient() {
    return roles.isEmpty();
  }

  /** Whether this is a DIR node, which can issue and revoke keys. */
  public boolean isCertificateAuthority() {
    return roles.contains(Role.DIR);
  }

  @Override
  public String toString() {
    return (isClient() ? "client " : "node ") + name;
  }
}
