package io.troupe.node.runtime;

import com.typesafe.config.Config;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Key;
import io.troupe.actors.security.Security;
import io.troupe.node.keys.Clerk;
import io.troupe.node.keys.Token;
import io.troupe.sharding.security.LocalNodes;
import io.troupe.sharding.security.Offices;
import io.troupe.sharding.security.Probe;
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
final class Seeds {
  private static final Logger LOG = LoggerFactory.getLogger(Seeds.class);
  private static final Duration LOOK_AGAIN = Duration.ofMillis(250);

  /** Short, because the token is used immediately. */
  private static final String INVITATION_SECONDS = "120";

  private final NodeOptions options;

  Seeds(NodeOptions options) {
    this.options = options;
  }

  private List<String> others() throws IOException {
    return ListenAddress.others(options.config(), options.seeds());
  }

  /** Whether the seed list names no other node. */
  boolean areNone() throws IOException {
    return options.seeds().isEmpty() || others().isEmpty();
  }

  /**
   * Waits until a seed answers. The first seed does not wait, because the others wait for it.
   *
   * @return a token, or empty if the cluster is or will be unauthenticated
   * @throws IOException if the cluster is secured and no token is available, or no seed answers in
   *     time
   */
  Optional<Token> invitation() throws IOException {
    List<String> others = others();
    boolean mayBegin = others.isEmpty() || !others.getFirst().equals(options.seeds().getFirst());
    Duration limit = limit();
    long end = System.nanoTime() + limit.toNanos();
    while (true) {
      List<String> silent = new ArrayList<>();
      List<String> closed = new ArrayList<>();
      boolean isAnyThere = false;
      for (String seed : others) {
        switch (look(seed)) {
          case Probe.Seen.Nobody(String why, boolean listens) -> {
            silent.add(seed + " (" + why + ")");
            isAnyThere |= listens;
          }
          case Probe.Seen.Open open -> {}
          case Probe.Seen.Closed seen -> {
            Optional<Token> token = invitation(seen::isOf);
            if (token.isPresent()) {
              return token;
            }
            closed.add(seed);
          }
        }
      }
      boolean isLate = System.nanoTime() - end >= 0;
      if (!closed.isEmpty()) {
        // A node opens its port before its CA server.
        if (isLate || closed.stream().noneMatch(LocalNodes::isHere)) {
          throw refusedBy(closed.getFirst());
        }
      } else if (silent.size() < others.size()) {
        return Optional.empty();
      } else if (mayBegin && !isAnyThere) {
        LOG.warn(
            "security=none event=begins-open hint=\"anyone who can reach a port can read and"
                + " change all data; to start a secured cluster, start its first node with role"
                + " dir and without --seed\"");
        return Optional.empty();
      } else if (isLate) {
        throw new IOException(
            "cannot join the cluster within %d s: %s"
                .formatted(limit.toSeconds(), String.join(", ", silent)));
      }
      pause();
    }
  }

  /**
   * Requests a token, and retries if a seed is on this machine, because all nodes may be starting
   * together.
   */
  Optional<Token> awaitInvitation(Predicate<Key> isOfCluster) throws IOException {
    long end = System.nanoTime() + limit().toNanos();
    boolean waits = others().stream().anyMatch(LocalNodes::isHere);
    Optional<Token> token = invitation(isOfCluster);
    while (token.isEmpty() && waits && System.nanoTime() - end < 0) {
      pause();
      token = invitation(isOfCluster);
    }
    return token;
  }

  private Duration limit() {
    return options.config().getDuration("troupe.node.join-timeout");
  }

  /** Requests a token from a DIR node with a matching key that this user runs on this machine. */
  private Optional<Token> invitation(Predicate<Key> isOfCluster) {
    for (Config local : LocalNodes.offices(options.config(), isOfCluster)) {
      String office = local.getString(LocalNodes.OFFICE);
      try {
        Security security = LocalNodes.security(local);
        if (security.mode().speaksTls()) {
          String roles = Bearer.kind(options.roles());
          return Optional.of(
              Token.decode(
                  Offices.ask(
                          office,
                          security.trust(),
                          security.key(),
                          Clerk.INVITE,
                          roles,
                          INVITATION_SECONDS)
                      .getFirst()));
        }
      } catch (IOException e) {
        LOG.debug("office={} event=no-invitation cause=\"{}\"", office, e.getMessage());
      }
    }
    return Optional.empty();
  }

  /**
   * Confirms an unauthenticated result, because a secured node that is stopping closes the
   * connection in the same way.
   */
  private static Probe.Seen look(String seed) {
    Probe.Seen seen = Probe.look(seed);
    return seen instanceof Probe.Seen.Open ? Probe.look(seed) : seen;
  }

  private static IOException refusedBy(String seed) {
    Probe.callWithoutKey(seed);
    return new IOException(
        ("cannot join the cluster: %s requires a key; start this node with --join and a"
                + " token from troupe invite (for a cluster without authentication, start its"
                + " first node with troupe.security = none)")
            .formatted(seed));
  }

  private static void pause() throws InterruptedIOException {
    try {
      Thread.sleep(LOOK_AGAIN);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the seeds");
    }
  }
}
