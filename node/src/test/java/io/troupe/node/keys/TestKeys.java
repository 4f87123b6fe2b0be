package io.troupe.node.keys;

import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Key;
import io.troupe.actors.security.Mode;
import io.troupe.actors.security.Security;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;

/** Issues the keys of one cluster for tests. */
public final class TestKeys {
  private static final Duration LIFETIME = Duration.ofDays(90);

  private final Authority authority = Authority.found(Instant.now().minus(Duration.ofDays(400)));

  public Authority authority() {
    return authority;
  }

  public Key client(String name) {
    return issuedAt(name, Instant.now());
  }

  public Key issuedAt(String name, Instant then) {
    return authority.issue(Bearer.fresh(name, Set.of()), then, LIFETIME);
  }

  /** Returns the security context of a new client. */
  public Security security(Mode mode) {
    return Security.of(mode, client("some"));
  }
}
