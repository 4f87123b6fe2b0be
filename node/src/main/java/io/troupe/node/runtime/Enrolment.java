package io.troupe.node.runtime;

import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Key;
import io.troupe.actors.security.KeyFile;
import io.troupe.actors.security.Mode;
import io.troupe.actors.security.Pem;
import io.troupe.actors.security.Trust;
import io.troupe.node.keys.Authority;
import io.troupe.node.keys.Clerk;
import io.troupe.node.keys.Ledger;
import io.troupe.node.keys.Token;
import io.troupe.sharding.security.OfficeWords;
import io.troupe.sharding.security.Offices;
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
 * a new CA. It runs without a key if its former cluster or its seeds ({@link Seeds}) are
 * unauthenticated.
 */
final class Enrolment {
  private static final Logger LOG = LoggerFactory.getLogger(Enrolment.class);

  static final String KEY = "key.pem";
  static final String AUTHORITY = "authority.pem";
  static final String LEDGER = "keys";

  /** The file with the secret of the token that was already redeemed. */
  private static final String TOKEN = "token.used";

  private static final String LIFETIME = "troupe.tls.lifetime";
  private static final Duration SHORTEST_LIFETIME = Duration.ofSeconds(10);
  private static final Duration LONGEST_LIFETIME = Duration.ofDays(3650);
  private static final String INVITE = "start it with --join and a token from troupe invite";

  private final NodeOptions options;
  private final Path root;
  private final NodeId node;
  private final KeyFile own;
  private final KeyFile authority;
  private final FirstStart first;
  private final Seeds seeds;

  /** The token that {@link #mode} obtained through the seeds, for use by {@link #key}. */
  private Optional<Token> invitation = Optional.empty();

  Enrolment(NodeOptions options, Path root, NodeId node) {
    this.options = options;
    this.root = root;
    this.node = node;
    this.own = KeyFile.of(options.config()).orElse(new KeyFile(root.resolve(KEY)));
    this.authority = new KeyFile(root.resolve(AUTHORITY));
    this.first = new FirstStart(root);
    this.seeds = new Seeds(options);
  }

  KeyFile file() {
    return own;
  }

  Duration lifetime() {
    Duration lifetime = options.config().getDuration(LIFETIME);
    if (lifetime.compareTo(SHORTEST_LIFETIME) < 0 || lifetime.compareTo(LONGEST_LIFETIME) > 0) {
      throw new IllegalArgumentException(LIFETIME + " must be 10s to 3650d");
    }
    return lifetime;
  }

  private boolean isGiven() {
    return KeyFile.of(options.config()).isPresent();
  }

  /**
   * Determines the security mode. Call it before the store is opened. A new node may wait for its
   * seeds here.
   */
  Mode mode() throws IOException {
    Optional<Mode> told = Mode.of(options.config());
    if (options.token().isPresent() && (told.equals(Optional.of(Mode.NONE)) || isGiven())) {
      throw new IllegalArgumentException(
          "--join fetches a key, so it cannot be combined with %s = none or with %s"
              .formatted(Mode.KEY, KeyFile.KEY));
    }
    boolean isNew = first.begin();
    if (first.founds() && (told.equals(Optional.of(Mode.NONE)) || isGiven() || !beginsAlone())) {
      forgetFounding();
    }
    if (told.isPresent()) {
      return told.get();
    }
    if (isGiven() || options.token().isPresent() || has(KEY) || has(AUTHORITY)) {
      return Mode.TLS;
    }
    if (isNew && !beginsAlone()) {
      invitation = seeds.invitation();
    }
    // A node that has lost its key must not fall back to no authentication.
    return invitation.isPresent() || has(LEDGER) || (isNew && beginsAlone()) ? Mode.TLS : Mode.NONE;
  }

  private boolean has(String file) {
    return Files.exists(root.resolve(file));
  }

  private boolean beginsAlone() throws IOException {
    return options.roles().contains(Role.DIR) && options.token().isEmpty() && seeds.areNone();
  }

  /** Deletes the CA and keys of an interrupted first start, which this start must not use. */
  private void forgetFounding() throws IOException {
    for (String file : List.of(KEY, LEDGER, AUTHORITY)) {
      Files.deleteIfExists(root.resolve(file));
    }
    DurableFile.syncDirectory(root);
    first.founds(false);
  }

  Optional<Authority> authority() throws IOException {
    return !isGiven() && Files.exists(authority.path())
        ? Optional.of(new Authority(authority.read()))
        : Optional.empty();
  }

  /** Returns a currently valid key, which is stored in {@link #file}. */
  Key key() throws IOException {
    if (!isGiven()) {
      requireOwn(own);
      requireOwn(authority);
    }
    Optional<Key> found =
        isGiven() || Files.exists(own.path()) ? Optional.of(own.read()) : Optional.empty();
    if (isGiven()) {
      Key given = fitting(found.orElseThrow());
      if (Files.notExists(root.resolve(LEDGER))) {
        DurableFile.write(root, LEDGER, ""); // keeps the node secured even if its settings are lost
      }
      return given;
    }
    // A node with a new id must not use the key of the lost node that it replaces.
    Optional<Key> key =
        found.filter(k -> k.bearer().filter(h -> h.name().equals(node.toString())).isPresent());
    Optional<Token> token =
        options.token().isPresent() ? options.token() : ownInvitation(found, key);
    if (token.isPresent()) {
      requireSameCluster(token.get(), found);
      key = invited(token.get(), key);
    }
    if (key.isEmpty() && !has(AUTHORITY) && !has(LEDGER) && beginsAlone()) {
      first.founds(true);
      authority.write(Authority.found(Instant.now()).key());
      LOG.info("event=authority-made file={}", authority.path());
    }
    Optional<Authority> by = authority();
    if (by.isPresent()) {
      return issuedBy(by.get(), key);
    }
    return fitting(
        key.orElseThrow(
            () ->
                new IOException(
                    ("this node has no key: %s, or with its previous --key. Only a new node with role"
                            + " dir and without --seed creates the first key of a cluster")
                        .formatted(INVITE))));
  }

  /**
   * Requests a token from a local CA if needed. A node that joined without a token thus needs none
   * later either: for added roles, after its key has expired, or after getting a new id.
   */
  private Optional<Token> ownInvitation(Optional<Key> found, Optional<Key> key) throws IOException {
    boolean fits =
        key.filter(Enrolment::isValid)
            .flatMap(Key::bearer)
            .filter(h -> h.roles().containsAll(options.roles()))
            .isPresent();
    return found.isEmpty() || fits || has(AUTHORITY)
        ? invitation
        : seeds.awaitInvitation(local -> local.authorities().equals(found.get().authorities()));
  }

  /**
   * Rejects a key file that another user owns. A user who planted it could issue keys for the
   * cluster.
   */
  private static void requireOwn(KeyFile key) throws IOException {
    if (Files.exists(key.path()) && !key.isOf(Files.getOwner(Path.of("/proc/self")))) {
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
  private Key issuedBy(Authority by, Optional<Key> had) throws IOException {
    Set<Role> roles = EnumSet.of(Role.DIR);
    roles.addAll(options.roles());
    Optional<Bearer> was = had.flatMap(Key::bearer);
    if (was.filter(h -> h.roles().containsAll(roles)).isPresent() && isValid(had.get())) {
      return had.get();
    }
    was.ifPresent(h -> roles.addAll(h.roles()));
    Bearer bearer =
        was.map(h -> new Bearer(h.name(), roles, h.id()))
            .orElseGet(() -> Bearer.fresh(node.toString(), roles));
    Key key = by.issue(bearer, Instant.now(), lifetime());
    own.write(key);
    return key;
  }

  private static boolean isValid(Key key) {
    return Key.whyInvalid(key.certificate(), Instant.now()).isEmpty();
  }

  private Key fitting(Key key) throws IOException {
    Optional<String> invalid = Key.whyInvalid(key.certificate(), Instant.now());
    if (invalid.isPresent()) {
      throw new IOException(
          "the key %s %s%s"
              .formatted(
                  own.path(), invalid.get(), isGiven() ? "" : "; to get a new key, " + INVITE));
    }
    Optional<Bearer> unfit = key.bearer().filter(h -> !h.roles().containsAll(options.roles()));
    if (unfit.isPresent()) {
      throw new IOException(
          "the key %s is for %s, not for %s: %s for these roles"
              .formatted(
                  own.path(),
                  Bearer.kind(unfit.get().roles()),
                  Bearer.kind(options.roles()),
                  INVITE));
    }
    return key;
  }

  private void requireSameCluster(Token token, Optional<Key> found) throws IOException {
    Optional<Key> any = found.isPresent() ? found : authority().map(Authority::key);
    if (any.filter(k -> k.authorities().stream().noneMatch(token::isBy)).isPresent()) {
      throw new IOException(
          ("the token belongs to a different cluster than the keys in %s; use another data"
                  + " directory for that cluster")
              .formatted(root));
    }
  }

  /** Redeems a token unless it was used before, so that it can stay on the command line. */
  private Optional<Key> invited(Token token, Optional<Key> had) throws IOException {
    boolean canGoOn = Files.exists(authority.path()) || had.filter(Enrolment::isValid).isPresent();
    Path used = root.resolve(TOKEN);
    if (canGoOn && Files.exists(used) && Files.readString(used).equals(token.secret())) {
      return had;
    }
    try {
      return Optional.of(fetch(token));
    } catch (IOException e) {
      if (!canGoOn) {
        throw new IOException("cannot join: " + e.getMessage(), e);
      }
      LOG.warn(
          "event=token-not-used hint=\"the node continues with its existing key\" cause=\"{}\"",
          e.getMessage());
      return had;
    }
  }

  /**
   * Fetches a key. Writes it after the CA key and the registry, so that its presence implies
   * theirs.
   */
  private Key fetch(Token token) throws IOException {
    if (!token.roles().containsAll(options.roles())) {
      throw new IOException(
          "the token is for %s, not for %s"
              .formatted(Bearer.kind(token.roles()), Bearer.kind(options.roles())));
    }
    KeyPair pair = Key.pair();
    Trust trust = new Trust(shown -> shown.stream().filter(token::isBy).toList(), bearer -> false);
    List<String> said =
        Offices.ask(
            token.office(),
            trust,
            Optional.empty(),
            Clerk.JOIN,
            token.secret(),
            node.toString(),
            OfficeWords.of(pair.getPublic()));
    if (!said.get(1).isEmpty()) {
      try {
        authority.write(Pem.key(said.get(1)));
      } catch (GeneralSecurityException e) {
        throw new IOException(
            "cannot read the received certificate authority: " + e.getMessage(), e);
      }
    }
    ledger(bearer -> {}).add(said.subList(2, said.size()));
    Key key = OfficeWords.key(pair, said.getFirst());
    own.write(key);
    DurableFile.write(root, TOKEN, token.secret());
    return key;
  }

  Ledger ledger(Consumer<Bearer> withdrawn) throws IOException {
    Path file = root.resolve(LEDGER);
    return new Ledger(
        Files.exists(file) ? Files.readAllLines(file, StandardCharsets.ISO_8859_1) : List.of(),
        text -> DurableFile.write(root, LEDGER, text),
        withdrawn);
  }
}
