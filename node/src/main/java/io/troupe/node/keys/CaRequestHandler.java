package io.troupe.node.keys;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.Role;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.PemCodec;
import io.troupe.sharding.security.CaMessageCodec;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authorizes and handles the requests of a {@link CertificateAuthorityServer}. {@link #JOIN}
 * requires a token's secret, {@link CaMessageCodec#RENEW} requires any key except a login key, and
 * all other requests require the key of a node with role dir. Thread-safe.
 */
public final class CaRequestHandler {
  private static final Logger LOG = LoggerFactory.getLogger(CaRequestHandler.class);

  /**
   * Request fields: secret, name, public key. Reply: the certificate chain, the CA key or "", and
   * the lines of the {@link IssuedKeyRegistry}.
   */
  public static final String JOIN = "join";

  /**
   * Request fields: roles, validity in seconds, and optionally the number of nodes. Reply: a token.
   */
  public static final String INVITE = "invite";

  /**
   * Request fields: name, public key, and the encoded restriction, which earlier versions omit.
   * Reply: the certificate chain.
   */
  public static final String CREATE = "create";

  /** Requests the {@link LoginConnectionString}. */
  public static final String INVITE_USERS = "invite-users";

  /**
   * Request field: name. Reply: whether all nodes were notified, and whether the key's holder has
   * the CA key.
   */
  public static final String REVOKE = "withdraw";

  /** Requests the lines of the {@link IssuedKeyRegistry}. */
  public static final String LIST = "list";

  private static final Duration MAX_TOKEN_LIFETIME = Duration.ofDays(1);
  private static final int MAX_UNUSED_TOKENS = 10_000;
  private static final int MAX_NODES_PER_TOKEN = 1_000;

  private record Invitation(JoinToken token, int remainingNodes) {}

  /** The other nodes. */
  public interface ClusterPeers {
    /** Sends the current key registry to all nodes, and returns whether all have received it. */
    boolean broadcast() throws InterruptedException;

    /** See {@link io.troupe.actors.directory.ProtocolVersions}. */
    default int protocol() {
      return ProtocolVersions.NEWEST;
    }
  }

  /**
   * The address of the CA server.
   *
   * @param loginPort 0 if logins are disabled
   */
  public record CaEndpoint(String seed, int port, int loginPort) {}

  private final CertificateAuthority authority;
  private final IssuedKeyRegistry issuedKeyRegistry;
  private final ClusterPeers clusterPeers;
  private final Duration lifetime;
  private final InstantSource clock;

  /** Unused tokens by secret. They are lost when the process exits. */
  private final Map<String, Invitation> unusedTokens = new ConcurrentHashMap<>();

  public CaRequestHandler(
      CertificateAuthority authority,
      IssuedKeyRegistry issuedKeyRegistry,
      ClusterPeers clusterPeers,
      Duration lifetime,
      InstantSource clock) {
    this.authority = authority;
    this.issuedKeyRegistry = issuedKeyRegistry;
    this.clusterPeers = clusterPeers;
    this.lifetime = lifetime;
    this.clock = clock;
  }

  /**
   * Executes a request.
   *
   * @param caller the identity authenticated by TLS, if any
   * @throws IllegalArgumentException with the reason, if the request is refused
   */
  List<String> handle(CaEndpoint at, Optional<CertificateSubject> caller, List<String> fields)
      throws IOException, GeneralSecurityException, InterruptedException {
    String requestType = fields.getFirst() + "/" + (fields.size() - 1);
    if (requestType.equals(JOIN + "/3")) {
      return join(fields.get(1), fields.get(2), CaMessageCodec.publicKey(fields.get(3)));
    }
    CertificateSubject certificateSubject =
        caller.orElseThrow(() -> new IllegalArgumentException("this request requires a key"));
    if (requestType.equals(CaMessageCodec.RENEW + "/1")) {
      if (LoginKeyIdentityPolicy.isLoginKey(certificateSubject)) {
        throw new IllegalArgumentException("a login key cannot be renewed: run troupe login again");
      }
      return List.of(chain(certificateSubject, CaMessageCodec.publicKey(fields.get(1))));
    }
    if (!certificateSubject.isCertificateAuthority()) {
      throw new IllegalArgumentException(
          "this request requires the key of a node with role dir, not the key of "
              + certificateSubject);
    }
    return switch (requestType) {
      case INVITE + "/2", INVITE + "/3" ->
          List.of(
              invite(
                  at,
                  CertificateSubject.roles(fields.get(1)),
                  Duration.ofSeconds(Long.parseLong(fields.get(2))),
                  fields.size() > 3 ? Integer.parseInt(fields.get(3)) : 1));
      case INVITE_USERS + "/0" -> List.of(inviteUsers(at));
      case CREATE + "/2" ->
          List.of(
              create(
                  CertificateSubject.withNewId(fields.get(1), Set.of()),
                  CaMessageCodec.publicKey(fields.get(2))));
      case CREATE + "/3" ->
          List.of(
              create(
                  CertificateSubject.newUntrustedClient(
                      fields.get(1), ClientKeyPermissions.parse(fields.get(3))),
                  CaMessageCodec.publicKey(fields.get(2))));
      case REVOKE + "/1" -> revoke(certificateSubject, fields.get(1));
      case LIST + "/0" -> List.copyOf(issuedKeyRegistry.lines());
      default ->
          throw new IllegalArgumentException(
              "this node does not support the request; it may run an earlier version");
    };
  }

  private String chain(CertificateSubject certificateSubject, PublicKey key) {
    return PemCodec.of(authority.certify(certificateSubject, key, clock.instant(), lifetime));
  }

  private String invite(CaEndpoint at, Set<Role> roles, Duration valid, int nodes) {
    if (nodes < 1 || nodes > MAX_NODES_PER_TOKEN) {
      throw new IllegalArgumentException(
          "a join token admits 1 to " + MAX_NODES_PER_TOKEN + " nodes");
    }
    if (roles.isEmpty() || !valid.isPositive() || valid.compareTo(MAX_TOKEN_LIFETIME) > 0) {
      throw new IllegalArgumentException(
          "a join token needs at least one role and can be valid for at most one day");
    }
    unusedTokens.values().removeIf(this::isExpired);
    if (unusedTokens.size() >= MAX_UNUSED_TOKENS) {
      throw new IllegalArgumentException(
          MAX_UNUSED_TOKENS
              + " join tokens are unused: use some of them, or wait until they expire");
    }
    JoinToken token =
        JoinToken.generate(at.seed(), at.port(), authority, roles, clock.instant().plus(valid));
    unusedTokens.put(token.secret(), new Invitation(token, nodes));
    LOG.info(
        "event=invited roles=\"{}\" until={} count={}",
        CertificateSubject.kind(roles),
        token.expiresAt(),
        nodes);
    return token.encode();
  }

  private String inviteUsers(CaEndpoint at) {
    if (at.loginPort() == 0) {
      throw new IllegalArgumentException(
          "logins are disabled on the node at %s: enable them with troupe.login.authentication"
              .formatted(at.seed()));
    }
    return new LoginConnectionString(
            at.seed(), at.loginPort(), JoinToken.hash(authority.tlsCredentials().certificate()))
        .encode();
  }

  private boolean isExpired(Invitation invitation) {
    return clock.instant().isAfter(invitation.token().expiresAt());
  }

  private synchronized List<String> join(String secret, String name, PublicKey key)
      throws IOException {
    Invitation invitation = unusedTokens.get(secret);
    if (invitation == null || isExpired(invitation)) {
      throw new IllegalArgumentException(
          "the token was already used or has expired; create another with troupe invite");
    }
    CertificateSubject certificateSubject =
        CertificateSubject.withNewId(name, invitation.token().roles());
    List<String> reply = new ArrayList<>();
    reply.add(issue(certificateSubject, key));
    if (invitation.remainingNodes() > 1) {
      unusedTokens.put(secret, new Invitation(invitation.token(), invitation.remainingNodes() - 1));
    } else {
      unusedTokens.remove(secret);
    }
    reply.add(
        certificateSubject.isCertificateAuthority() ? PemCodec.of(authority.tlsCredentials()) : "");
    reply.addAll(issuedKeyRegistry.lines());
    return reply;
  }

  private synchronized String create(CertificateSubject certificateSubject, PublicKey key)
      throws IOException {
    String name = certificateSubject.name();
    if (certificateSubject.grant().isPresent()
        && !ClusterFeature.ACCESS_CONTROL.isEnabled(clusterPeers.protocol())) {
      // An older node would mistake the key for an externally issued one, and trust it fully.
      throw new IllegalArgumentException(
          "the cluster has not started yet, or some of its nodes run an earlier version"
              + " of Troupe; until it has started and all nodes run release 0.2 or later,"
              + " keys can only be created with --trusted");
    }
    if (!issuedKeyRegistry.activeKeysNamed(name).isEmpty()) {
      throw new IllegalArgumentException(
          "%1$s already has a key: choose another name, or run troupe key revoke %1$s first"
              .formatted(name));
    }
    return issue(certificateSubject, key);
  }

  /** Records the key before returning it, because an unrecorded key could not be revoked. */
  private String issue(CertificateSubject certificateSubject, PublicKey key) throws IOException {
    if (certificateSubject.name().startsWith(LoginKeyIdentityPolicy.PREFIX)) {
      throw new IllegalArgumentException(
          "names that begin with '%s' are reserved for logins: choose another name"
              .formatted(LoginKeyIdentityPolicy.PREFIX));
    }
    issuedKeyRegistry.recordIssued(certificateSubject);
    LOG.info("event=key-issued to=\"{}\"", certificateSubject);
    return chain(certificateSubject, key);
  }

  private List<String> revoke(CertificateSubject caller, String name) throws InterruptedException {
    List<CertificateSubject> subjects = issuedKeyRegistry.activeKeysNamed(name);
    if (subjects.isEmpty()) {
      throw new IllegalArgumentException("no key has that name; troupe key list shows all keys");
    }
    if (name.equals(caller.name())) {
      throw new IllegalArgumentException(
          "a node cannot revoke its own key: revoke it on another node with role dir");
    }
    try {
      issuedKeyRegistry.revoke(subjects);
    } catch (IOException e) {
      throw new IllegalArgumentException(
          "the key is revoked and %s, but this node could not store the revocation yet: %s"
              .formatted(
                  clusterPeers.broadcast()
                      ? "all nodes were notified"
                      : "not all nodes were notified",
                  e.getMessage()),
          e);
    }
    LOG.info("event=key-withdrawn of=\"{}\"", subjects.getFirst());
    return List.of(
        Boolean.toString(clusterPeers.broadcast()),
        Boolean.toString(subjects.stream().anyMatch(CertificateSubject::isCertificateAuthority)));
  }
}
