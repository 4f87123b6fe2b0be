package io.troupe.node.runtime;

import com.typesafe.config.Config;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.actors.time.Deadline;
import io.troupe.node.keys.CaRequestHandler;
import io.troupe.node.keys.JoinToken;
import io.troupe.sharding.security.CertificateAuthorityClient;
import io.troupe.sharding.security.LocalNodeKeyLocator;
import io.troupe.sharding.security.TlsHandshakeProbe;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes the seeds of a node that has no key, before it opens its port. It either finds them
 * unauthenticated, or obtains a join token as {@code troupe invite} would. Blocks its caller.
 */
final class SeedNodeSecurityProbe {
  private static final Logger LOG = LoggerFactory.getLogger(SeedNodeSecurityProbe.class);
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(250);

  /** Short, because the token is used immediately. */
  private static final String TOKEN_LIFETIME_SECONDS = "120";

  private final NodeOptions options;

  SeedNodeSecurityProbe(NodeOptions options) {
    this.options = options;
  }

  private List<String> otherSeeds() throws IOException {
    return ListenAddressResolver.otherSeeds(options.config(), options.seeds());
  }

  /** Whether the seed list names no other node. */
  boolean hasNoOtherSeeds() throws IOException {
    return options.seeds().isEmpty() || otherSeeds().isEmpty();
  }

  /**
   * Waits until a seed answers. The first seed does not wait, because the others wait for it.
   *
   * @return a token, or empty if the cluster is or will be unauthenticated
   * @throws IOException if the cluster is secured and no token is available, or no seed answers in
   *     time
   */
  Optional<JoinToken> requestToken() throws IOException {
    List<String> others = otherSeeds();
    boolean mayBootstrap =
        others.isEmpty() || !others.getFirst().equals(options.seeds().getFirst());
    Duration joinTimeout = joinTimeout();
    Deadline deadline = Deadline.after(joinTimeout);
    while (true) {
      List<String> silent = new ArrayList<>();
      List<String> secured = new ArrayList<>();
      boolean isAnyListening = false;
      for (String seed : others) {
        switch (probe(seed)) {
          case TlsHandshakeProbe.Outcome.NoResponse(String reason, boolean listens) -> {
            silent.add(seed + " (" + reason + ")");
            isAnyListening |= listens;
          }
          case TlsHandshakeProbe.Outcome.Plaintext plaintext -> {}
          case TlsHandshakeProbe.Outcome.Secured seen -> {
            Optional<JoinToken> token = requestToken(seen::claimsClusterOf);
            if (token.isPresent()) {
              return token;
            }
            secured.add(seed);
          }
        }
      }
      boolean isLate = deadline.hasExpired();
      if (!secured.isEmpty()) {
        // A node opens its port before its CA server.
        if (isLate || secured.stream().noneMatch(LocalNodeKeyLocator::isLocal)) {
          throw refusedBy(secured.getFirst());
        }
      } else if (silent.size() < others.size()) {
        return Optional.empty();
      } else if (mayBootstrap && !isAnyListening) {
        LOG.warn(
            "security=none event=begins-open hint=\"anyone who can reach a port can read and"
                + " change all data; to start a secured cluster, start its first node with role"
                + " dir and without --seed\"");
        return Optional.empty();
      } else if (isLate) {
        throw new IOException(
            "cannot join the cluster within %d s: %s"
                .formatted(joinTimeout.toSeconds(), String.join(", ", silent)));
      }
      pause();
    }
  }

  /**
   * Requests a token, and retries if a seed is on this machine, because all nodes may be starting
   * together.
   */
  Optional<JoinToken> awaitToken(Predicate<TlsCredentials> isOfCluster) throws IOException {
    Deadline deadline = Deadline.after(joinTimeout());
    boolean waits = otherSeeds().stream().anyMatch(LocalNodeKeyLocator::isLocal);
    Optional<JoinToken> token = requestToken(isOfCluster);
    while (token.isEmpty() && waits && !deadline.hasExpired()) {
      pause();
      token = requestToken(isOfCluster);
    }
    return token;
  }

  private Duration joinTimeout() {
    return options.config().getDuration("troupe.node.join-timeout");
  }

  /** Requests a token from a DIR node with a matching key that this user runs on this machine. */
  private Optional<JoinToken> requestToken(Predicate<TlsCredentials> isOfCluster) {
    for (Config local : LocalNodeKeyLocator.localAuthorities(options.config(), isOfCluster)) {
      String caAddress = local.getString(LocalNodeKeyLocator.CA_ADDRESS_KEY);
      try {
        TlsContext tlsContext = LocalNodeKeyLocator.security(local);
        if (tlsContext.mode().connectsWithTls()) {
          String roles = CertificateSubject.kind(options.roles());
          return Optional.of(
              JoinToken.decode(
                  CertificateAuthorityClient.request(
                          caAddress,
                          tlsContext.newTrustManager(),
                          tlsContext.key(),
                          CaRequestHandler.INVITE,
                          roles,
                          TOKEN_LIFETIME_SECONDS)
                      .getFirst()));
        }
      } catch (IOException e) {
        LOG.debug("office={} event=no-invitation cause=\"{}\"", caAddress, e.getMessage());
      }
    }
    return Optional.empty();
  }

  /**
   * Confirms an unauthenticated result, because a secured node that is stopping closes the
   * connection in the same way.
   */
  private static TlsHandshakeProbe.Outcome probe(String seed) {
    TlsHandshakeProbe.Outcome outcome = TlsHandshakeProbe.inspect(seed);
    return outcome instanceof TlsHandshakeProbe.Outcome.Plaintext
        ? TlsHandshakeProbe.inspect(seed)
        : outcome;
  }

  private static IOException refusedBy(String seed) {
    TlsHandshakeProbe.connectWithoutKey(seed);
    return new IOException(
        ("cannot join the cluster: %s requires a key; start this node with --join and a"
                + " token from troupe invite (for a cluster without authentication, start its"
                + " first node with troupe.security = none)")
            .formatted(seed));
  }

  private static void pause() throws InterruptedIOException {
    try {
      Thread.sleep(RETRY_INTERVAL);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the seeds");
    }
  }
}
