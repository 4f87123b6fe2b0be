package io.troupe.node.runtime;

import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.PeerTrustManager;
import io.troupe.actors.security.PemCodec;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.node.keys.CaRequestHandler;
import io.troupe.node.keys.CertificateAuthority;
import io.troupe.node.keys.IssuedKeyRegistry;
import io.troupe.node.keys.JoinToken;
import io.troupe.sharding.security.CaMessageCodec;
import io.troupe.sharding.security.CertificateAuthorityClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Obtains the key of a starting node. The node reuses its stored key, uses a configured one,
 * fetches one with a join token that it was given or requested itself, or bootstraps a cluster with
 * a new CA. It runs without a key if its former cluster or its seeds ({@link
 * SeedNodeSecurityProbe}) are unauthenticated.
 */
public final class NodeKeyEnrolment {
  private static final Logger LOG = LoggerFactory.getLogger(NodeKeyEnrolment.class);

  static final String KEY = "key.pem";
  public static final String AUTHORITY = "authority.pem";
  static final String KEY_REGISTRY = "keys";

  /** The file with the secret of the token that was already redeemed. */
  private static final String USED_TOKEN = "token.used";

  private static final String LIFETIME = "troupe.tls.lifetime";
  private static final Duration MIN_LIFETIME = Duration.ofSeconds(10);
  private static final Duration MAX_LIFETIME = Duration.ofDays(3650);
  private static final String JOIN_HINT = "start it with --join and a token from troupe invite";

  private final NodeOptions options;
  private final Path root;
  private final NodeId node;
  private final TlsKeyFile keyFile;
  private final TlsKeyFile authority;
  private final FirstStartMarker first;
  private final SeedNodeSecurityProbe seedSecurityProbe;

  /** The token that {@link #mode} obtained through the seeds, for use by {@link #key}. */
  private Optional<JoinToken> seedToken = Optional.empty();

  NodeKeyEnrolment(NodeOptions options, Path root, NodeId node) {
    this.options = options;
    this.root = root;
    this.node = node;
    this.keyFile = TlsKeyFile.of(options.config()).orElse(new TlsKeyFile(root.resolve(KEY)));
    this.authority = new TlsKeyFile(root.resolve(AUTHORITY));
    this.first = new FirstStartMarker(root);
    this.seedSecurityProbe = new SeedNodeSecurityProbe(options);
  }

  TlsKeyFile file() {
    return keyFile;
  }

  Duration lifetime() {
    Duration lifetime = options.config().getDuration(LIFETIME);
    if (lifetime.compareTo(MIN_LIFETIME) < 0 || lifetime.compareTo(MAX_LIFETIME) > 0) {
      throw new IllegalArgumentException(LIFETIME + " must be 10s to 3650d");
    }
    return lifetime;
  }

  private boolean hasConfiguredKey() {
    return TlsKeyFile.of(options.config()).isPresent();
  }

  /**
   * Determines the security mode. Call it before the store is opened. A new node may wait for its
   * seeds here.
   */
  SecurityMode mode() throws IOException {
    Optional<SecurityMode> configured = SecurityMode.of(options.config());
    if (options.token().isPresent()
        && (configured.equals(Optional.of(SecurityMode.NONE)) || hasConfiguredKey())) {
      throw new IllegalArgumentException(
          "--join fetches a key, so it cannot be combined with %s = none or with %s"
              .formatted(SecurityMode.KEY, TlsKeyFile.KEY));
    }
    boolean isNew = first.markIfNew();
    if (first.createdCa()
        && (configured.equals(Optional.of(SecurityMode.NONE))
            || hasConfiguredKey()
            || !bootstrapsCluster())) {
      discardBootstrapKeys();
    }
    if (configured.isPresent()) {
      return configured.get();
    }
    if (hasConfiguredKey() || options.token().isPresent() || has(KEY) || has(AUTHORITY)) {
      return SecurityMode.TLS;
    }
    if (isNew && !bootstrapsCluster()) {
      seedToken = seedSecurityProbe.requestToken();
    }
    // A node that has lost its key must not fall back to no authentication.
    return seedToken.isPresent() || has(KEY_REGISTRY) || (isNew && bootstrapsCluster())
        ? SecurityMode.TLS
        : SecurityMode.NONE;
  }

  /** Fetches the key of a new node, if its cluster issues keys, or checks the configured key. */
  void fetchBeforeFirstStart() throws IOException {
    if (mode() != SecurityMode.NONE) {
      if (!hasConfiguredKey() && options.token().isEmpty() && seedToken.isEmpty()) {
        seedToken = seedSecurityProbe.requestToken();
      }
      var unused = key();
    }
  }

  private boolean has(String file) {
    return Files.exists(root.resolve(file));
  }

  private boolean bootstrapsCluster() throws IOException {
    return options.roles().contains(Role.DIR)
        && options.token().isEmpty()
        && seedSecurityProbe.hasNoOtherSeeds();
  }

  /** Deletes the CA and keys of an interrupted first start, which this start must not use. */
  private void discardBootstrapKeys() throws IOException {
    for (String file : List.of(KEY, KEY_REGISTRY, AUTHORITY)) {
      Files.deleteIfExists(root.resolve(file));
    }
    DurableFileWriter.syncDirectory(root);
    first.createdCa(false);
  }

  Optional<CertificateAuthority> authority() throws IOException {
    return !hasConfiguredKey() && Files.exists(authority.path())
        ? Optional.of(new CertificateAuthority(authority.read()))
        : Optional.empty();
  }

  /** Returns a currently valid key, which is stored in {@link #file}. */
  TlsCredentials key() throws IOException {
    if (!hasConfiguredKey()) {
      requireOwnedByUser(keyFile);
      requireOwnedByUser(authority);
    }
    Optional<TlsCredentials> found =
        hasConfiguredKey() || Files.exists(keyFile.path())
            ? Optional.of(keyFile.read())
            : Optional.empty();
    if (hasConfiguredKey()) {
      TlsCredentials given = requireUsable(found.orElseThrow());
      if (Files.notExists(root.resolve(KEY_REGISTRY))) {
        DurableFileWriter.write(
            root, KEY_REGISTRY, ""); // keeps the node secured even if its settings are lost
      }
      return given;
    }
    // A node with a new id must not use the key of the lost node that it replaces.
    Optional<TlsCredentials> key =
        found.filter(k -> k.subject().filter(h -> h.name().equals(node.toString())).isPresent());
    Optional<JoinToken> token =
        options.token().isPresent() ? options.token() : requestLocalToken(found, key);
    if (token.isPresent()) {
      requireSameCluster(token.get(), found);
      key = redeemToken(token.get(), key);
    }
    if (key.isEmpty() && !has(AUTHORITY) && !has(KEY_REGISTRY) && bootstrapsCluster()) {
      first.createdCa(true);
      authority.write(CertificateAuthority.generate(Instant.now()).tlsCredentials());
      LOG.info("event=authority-made file={}", authority.path());
    }
    Optional<CertificateAuthority> issuer = authority();
    if (issuer.isPresent()) {
      return selfIssue(issuer.get(), key);
    }
    return requireUsable(
        key.orElseThrow(
            () ->
                new IOException(
                    ("this node has no key: %s, or with its previous --key. Only a new node with role"
                            + " dir and without --seed creates the first key of a cluster")
                        .formatted(JOIN_HINT))));
  }

  /**
   * Requests a token from a local CA if needed. A node that joined without a token thus needs none
   * later either: for added roles, after its key has expired, or after getting a new id.
   */
  private Optional<JoinToken> requestLocalToken(
      Optional<TlsCredentials> found, Optional<TlsCredentials> key) throws IOException {
    boolean fits =
        key.filter(NodeKeyEnrolment::isValid)
            .flatMap(TlsCredentials::subject)
            .filter(h -> h.roles().containsAll(options.roles()))
            .isPresent();
    return found.isEmpty() || fits || has(AUTHORITY)
        ? seedToken
        : seedSecurityProbe.awaitToken(
            local -> local.authorities().equals(found.get().authorities()));
  }

  /**
   * Rejects a key file that another user owns. A user who planted it could issue keys for the
   * cluster.
   */
  private static void requireOwnedByUser(TlsKeyFile key) throws IOException {
    if (Files.exists(key.path())
        && !key.isOwnedByUserOrRoot(Files.getOwner(Path.of("/proc/self")))) {
      throw new IOException(
          ("%s belongs to another user; run the node as that user, or chown the file if you"
                  + " trust it")
              .formatted(key.path()));
    }
  }

  /**
   * Issues the node's own key if needed. A node with the CA key depends on no other, however long
   * it was offline.
   */
  private TlsCredentials selfIssue(CertificateAuthority issuer, Optional<TlsCredentials> existing)
      throws IOException {
    Set<Role> roles = EnumSet.of(Role.DIR);
    roles.addAll(options.roles());
    Optional<CertificateSubject> previous = existing.flatMap(TlsCredentials::subject);
    if (previous.filter(h -> h.roles().containsAll(roles)).isPresent() && isValid(existing.get())) {
      return existing.get();
    }
    previous.ifPresent(h -> roles.addAll(h.roles()));
    CertificateSubject certificateSubject =
        previous
            .map(h -> new CertificateSubject(h.name(), roles, h.id(), Optional.empty()))
            .orElseGet(() -> CertificateSubject.withNewId(node.toString(), roles));
    TlsCredentials tlsCredentials = issuer.issue(certificateSubject, Instant.now(), lifetime());
    keyFile.write(tlsCredentials);
    return tlsCredentials;
  }

  private static boolean isValid(TlsCredentials tlsCredentials) {
    return TlsCredentials.validityError(tlsCredentials.certificate(), Instant.now()).isEmpty();
  }

  private TlsCredentials requireUsable(TlsCredentials tlsCredentials) throws IOException {
    Optional<String> invalid =
        TlsCredentials.validityError(tlsCredentials.certificate(), Instant.now());
    if (invalid.isPresent()) {
      throw new IOException(
          "the key %s %s%s"
              .formatted(
                  keyFile.path(),
                  invalid.get(),
                  hasConfiguredKey() ? "" : "; to get a new key, " + JOIN_HINT));
    }
    Optional<CertificateSubject> subjectLackingRoles =
        tlsCredentials.subject().filter(h -> !h.roles().containsAll(options.roles()));
    if (subjectLackingRoles.isPresent()) {
      throw new IOException(
          "the key %s is for %s, not for %s: %s for these roles"
              .formatted(
                  keyFile.path(),
                  CertificateSubject.kind(subjectLackingRoles.get().roles()),
                  CertificateSubject.kind(options.roles()),
                  JOIN_HINT));
    }
    return tlsCredentials;
  }

  private void requireSameCluster(JoinToken token, Optional<TlsCredentials> found)
      throws IOException {
    Optional<TlsCredentials> any =
        found.isPresent() ? found : authority().map(CertificateAuthority::tlsCredentials);
    if (any.filter(k -> k.authorities().stream().noneMatch(token::matchesCa)).isPresent()) {
      throw new IOException(
          ("the token belongs to a different cluster than the keys in %s; use another data"
                  + " directory for that cluster")
              .formatted(root));
    }
  }

  /** Redeems a token unless it was used before, so that it can stay on the command line. */
  private Optional<TlsCredentials> redeemToken(JoinToken token, Optional<TlsCredentials> existing)
      throws IOException {
    boolean hasUsableKey =
        Files.exists(authority.path()) || existing.filter(NodeKeyEnrolment::isValid).isPresent();
    Path used = root.resolve(USED_TOKEN);
    if (hasUsableKey && Files.exists(used) && Files.readString(used).equals(token.secret())) {
      return existing;
    }
    try {
      return Optional.of(fetch(token));
    } catch (IOException e) {
      if (!hasUsableKey) {
        throw new IOException("cannot join: " + e.getMessage(), e);
      }
      LOG.warn(
          "event=token-not-used hint=\"the node continues with its existing key\" cause=\"{}\"",
          e.getMessage());
      return existing;
    }
  }

  /**
   * Fetches a key. Writes it after the CA key and the registry, so that its presence implies
   * theirs.
   */
  private TlsCredentials fetch(JoinToken token) throws IOException {
    if (!token.roles().containsAll(options.roles())) {
      throw new IOException(
          "the token is for %s, not for %s; create one for these roles with troupe invite --roles"
              .formatted(
                  CertificateSubject.kind(token.roles()),
                  CertificateSubject.kind(options.roles())));
    }
    KeyPair pair = TlsCredentials.generateKeyPair();
    PeerTrustManager trust =
        new PeerTrustManager(
            shown -> shown.stream().filter(token::matchesCa).toList(), certificateSubject -> false);
    List<String> reply =
        CertificateAuthorityClient.request(
            token.caAddress(),
            trust,
            Optional.empty(),
            CaRequestHandler.JOIN,
            token.secret(),
            node.toString(),
            CaMessageCodec.encodePublicKey(pair.getPublic()));
    if (!reply.get(1).isEmpty()) {
      try {
        authority.write(PemCodec.key(reply.get(1)));
      } catch (GeneralSecurityException e) {
        throw new IOException(
            "cannot read the received certificate authority: " + e.getMessage(), e);
      }
    }
    loadKeyRegistry(certificateSubject -> {}).add(reply.subList(2, reply.size()));
    TlsCredentials tlsCredentials = CaMessageCodec.key(pair, reply.getFirst());
    keyFile.write(tlsCredentials);
    DurableFileWriter.write(root, USED_TOKEN, token.secret());
    return tlsCredentials;
  }

  IssuedKeyRegistry loadKeyRegistry(Consumer<CertificateSubject> onRevoked) throws IOException {
    return loadKeyRegistry(root, onRevoked);
  }

  /** Loads the registry in a data directory. */
  public static IssuedKeyRegistry loadKeyRegistry(Path root, Consumer<CertificateSubject> onRevoked)
      throws IOException {
    Path file = root.resolve(KEY_REGISTRY);
    return new IssuedKeyRegistry(
        Files.exists(file) ? Files.readAllLines(file, StandardCharsets.ISO_8859_1) : List.of(),
        text -> DurableFileWriter.write(root, KEY_REGISTRY, text),
        onRevoked);
  }
}
