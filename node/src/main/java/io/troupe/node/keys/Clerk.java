package io.troupe.node.keys;

import io.troupe.actors.access.Grant;
import io.troupe.actors.directory.Protocol;
import io.troupe.actors.directory.Role;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Pem;
import io.troupe.sharding.security.OfficeWords;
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
 * Authorizes and handles the requests of a {@link Office}. {@link #JOIN} requires a token's secret,
 * {@link OfficeWords#RENEW} requires any key except a login key, and all other requests require the
 * key of a node with role dir. Thread-safe.
 */
public final class Clerk {
  private static final Logger LOG = LoggerFactory.getLogger(Clerk.class);

  /**
   * Request fields: secret, name, public key. Reply: the certificate chain, the CA key or "", and
   * the lines of the {@link Ledger}.
   */
  public static final String JOIN = "join";

  /** Request fields: roles, validity in seconds. Reply: a token. */
  public static final String INVITE = "invite";

  /**
   * Request fields: name, public key, and the encoded restriction, which earlier versions omit.
   * Reply: the certificate chain.
   */
  public static final String CREATE = "create";

  /** Requests the {@link LoginWord}. */
  public static final String INVITE_USERS = "invite-users";

  /**
   * Request field: name. Reply: whether all nodes were notified, and whether the key's holder has
   * the CA key.
   */
  public static final String WITHDRAW = "withdraw";

  /** Requests the lines of the {@link Ledger}. */
  public static final String LIST = "list";

  private static final Duration LONGEST_INVITATION = Duration.ofDays(1);
  private static final int MOST_INVITATIONS = 10_000;

  /** The other nodes. */
  public interface Members {
    /** Sends the current key registry to all nodes, and returns whether all have received it. */
    boolean tellAll() throws InterruptedException;

    /** See {@link io.troupe.actors.directory.Protocol}. */
    default int protocol() {
      return Protocol.NEWEST;
    }
  }

  /**
   * The address of the CA server.
   *
   * @param loginPort 0 if logins are disabled
   */
  public record Place(String seed, int port, int loginPort) {
    public Place(String seed, int port) {
      this(seed, port, 0);
    }
  }

  private final Authority authority;
  private final Ledger ledger;
  private final Members members;
  private final Duration lifetime;
  private final InstantSource clock;

  /** Unused tokens by secret. They are lost when the process exits. */
  private final Map<String, Token> invitations = new ConcurrentHashMap<>();

  public Clerk(
      Authority authority, Ledger ledger, Members members, Duration lifetime, InstantSource clock) {
    this.authority = authority;
    this.ledger = ledger;
    this.members = members;
    this.lifetime = lifetime;
    this.clock = clock;
  }

  /**
   * Executes a request.
   *
   * @param caller the identity authenticated by TLS, if any
   * @throws IllegalArgumentException with the reason, if the request is refused
   */
  List<String> answer(Place at, Optional<Bearer> caller, List<String> words)
      throws IOException, GeneralSecurityException, InterruptedException {
    String asked = words.getFirst() + "/" + (words.size() - 1);
    if (asked.equals(JOIN + "/3")) {
      return join(words.get(1), words.get(2), OfficeWords.publicKey(words.get(3)));
    }
    Bearer bearer =
        caller.orElseThrow(() -> new IllegalArgumentException("this request requires a key"));
    if (asked.equals(OfficeWords.RENEW + "/1")) {
      if (Logins.isOf(bearer)) {
        throw new IllegalArgumentException("a login key cannot be renewed: run troupe login again");
      }
      return List.of(chain(bearer, OfficeWords.publicKey(words.get(1))));
    }
    if (!bearer.hasAuthority()) {
      throw new IllegalArgumentException(
          "this request requires the key of a node with role dir, not the key of " + bearer);
    }
    return switch (asked) {
      case INVITE + "/2" ->
          List.of(
              invite(
                  at,
                  Bearer.roles(words.get(1)),
                  Duration.ofSeconds(Long.parseLong(words.get(2)))));
      case INVITE_USERS + "/0" -> List.of(inviteUsers(at));
      case CREATE + "/2" ->
          List.of(
              create(Bearer.fresh(words.get(1), Set.of()), OfficeWords.publicKey(words.get(2))));
      case CREATE + "/3" ->
          List.of(
              create(
                  Bearer.guest(words.get(1), Grant.parse(words.get(3))),
                  OfficeWords.publicKey(words.get(2))));
      case WITHDRAW + "/1" -> withdraw(bearer, words.get(1));
      case LIST + "/0" -> List.copyOf(ledger.lines());
      default ->
          throw new IllegalArgumentException(
              "this node does not support the request; it may run an earlier version");
    };
  }

  private String chain(Bearer bearer, PublicKey key) {
    return Pem.of(authority.certify(bearer, key, clock.instant(), lifetime));
  }

  private String invite(Place at, Set<Role> roles, Duration valid) {
    if (roles.isEmpty() || !valid.isPositive() || valid.compareTo(LONGEST_INVITATION) > 0) {
      throw new IllegalArgumentException(
          "a token needs at least one role and can be valid for at most one day");
    }
    invitations.values().removeIf(this::isOver);
    if (invitations.size() >= MOST_INVITATIONS) {
      throw new IllegalArgumentException(
          MOST_INVITATIONS + " tokens are unused: use some of them, or wait until they expire");
    }
    Token token = Token.of(at.seed(), at.port(), authority, roles, clock.instant().plus(valid));
    invitations.put(token.secret(), token);
    LOG.info("event=invited roles=\"{}\" until={}", Bearer.kind(roles), token.until());
    return token.encode();
  }

  private String inviteUsers(Place at) {
    if (at.loginPort() == 0) {
      throw new IllegalArgumentException(
          "logins are disabled on the node at %s: enable them with troupe.login.authentication"
              .formatted(at.seed()));
    }
    return new LoginWord(at.seed(), at.loginPort(), Token.hash(authority.key().certificate()))
        .encode();
  }

  private boolean isOver(Token token) {
    return clock.instant().isAfter(token.until());
  }

  private synchronized List<String> join(String secret, String name, PublicKey key)
      throws IOException {
    Token token = invitations.get(secret);
    if (token == null || isOver(token)) {
      throw new IllegalArgumentException(
          "the token was already used or has expired; create another with troupe invite");
    }
    Bearer bearer = Bearer.fresh(name, token.roles());
    List<String> answer = new ArrayList<>();
    answer.add(issue(bearer, key));
    invitations.remove(secret);
    answer.add(bearer.hasAuthority() ? Pem.of(authority.key()) : "");
    answer.addAll(ledger.lines());
    return answer;
  }

  private synchronized String create(Bearer bearer, PublicKey key) throws IOException {
    String name = bearer.name();
    if (bearer.grant().isPresent() && members.protocol() < Protocol.GRANTS) {
      // An older node would mistake the key for an externally issued one, and trust it fully.
      throw new IllegalArgumentException(
          "the cluster has not started yet, or some of its nodes run an earlier version of"
              + " Troupe; until then, keys can only be created with --trusted");
    }
    if (!ledger.called(name).isEmpty()) {
      throw new IllegalArgumentException(
          "%1$s already has a key: choose another name, or run troupe key revoke %1$s first"
              .formatted(name));
    }
    return issue(bearer, key);
  }

  /** Records the key before returning it, because an unrecorded key could not be revoked. */
  private String issue(Bearer bearer, PublicKey key) throws IOException {
    if (bearer.name().startsWith(Logins.PREFIX)) {
      throw new IllegalArgumentException(
          "names that begin with '%s' are reserved for logins: choose another name"
              .formatted(Logins.PREFIX));
    }
    ledger.issued(bearer);
    LOG.info("event=key-issued to=\"{}\"", bearer);
    return chain(bearer, key);
  }

  private List<String> withdraw(Bearer caller, String name) throws InterruptedException {
    List<Bearer> bearers = ledger.called(name);
    if (bearers.isEmpty()) {
      throw new IllegalArgumentException("no key has that name; troupe key list shows all keys");
    }
    if (name.equals(caller.name())) {
      throw new IllegalArgumentException(
          "a node cannot revoke its own key: revoke it on another node with role dir");
    }
    try {
      ledger.withdraw(bearers);
    } catch (IOException e) {
      throw new IllegalArgumentException(
          "the key is revoked and %s, but this node could not store the revocation yet: %s"
              .formatted(
                  members.tellAll() ? "all nodes were notified" : "not all nodes were notified",
                  e.getMessage()),
          e);
    }
    LOG.info("event=key-withdrawn of=\"{}\"", bearers.getFirst());
    return List.of(
        Boolean.toString(members.tellAll()),
        Boolean.toString(bearers.stream().anyMatch(Bearer::hasAuthority)));
  }
}
