package io.troupe.sharding.security;

import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Key;
import io.troupe.actors.security.KeyFile;
import io.troupe.actors.security.Security;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a process's key current, on its own thread. It reloads the key file when that changes, and
 * renews a cluster-issued key after a third of its lifetime.
 */
public final class Renewal implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Renewal.class);

  /** Certificates are backdated by this much, since a client's clock may be slow. */
  public static final Duration BACKDATED = Duration.ofDays(1);

  private static final Duration LONGEST_PAUSE = Duration.ofHours(1);
  private static final Duration END_LIMIT = Duration.ofSeconds(5);
  private static final int TRIES_A_LIFETIME = 30;

  /** The source of renewed keys. */
  public interface Issuer {
    /** Renews a key; empty if no certificate authority is available. */
    Optional<Key> renew(Bearer bearer) throws IOException;
  }

  private final Security security;
  private final KeyFile file;
  private final Issuer issuer;
  private final Upkeep upkeep = new Upkeep("key", this::look, END_LIMIT);
  private List<Long> stamp = List.of();
  private Instant notBefore = Instant.EPOCH;

  /** Whether the key that is used is the one in the file. */
  private boolean isStored = true;

  private Renewal(Security security, KeyFile file, Issuer issuer) {
    this.security = security;
    this.file = file;
    this.issuer = issuer;
  }

  public static Renewal start(Security security, KeyFile file, Issuer issuer) {
    Renewal renewal = new Renewal(security, file, issuer);
    renewal.upkeep.start();
    return renewal;
  }

  private static Duration lifetime(X509Certificate c) {
    return Duration.between(
        c.getNotBefore().toInstant().plus(BACKDATED), c.getNotAfter().toInstant());
  }

  /** Whether a cluster-issued certificate is due for renewal. */
  public static boolean isDue(X509Certificate c, Instant now) {
    return now.isAfter(c.getNotAfter().toInstant().minus(lifetime(c).multipliedBy(2).dividedBy(3)));
  }

  private void look() {
    reread();
    security.key().ifPresent(this::renewIfDue);
  }

  private void reread() {
    List<Long> now = file.stamp();
    if (!now.equals(stamp)) {
      stamp = now;
      try {
        security.use(file.read());
        isStored = true;
      } catch (IOException e) {
        LOG.warn("event=former-key-stays cause=\"{}\"", e.getMessage());
      }
    }
  }

  private void renewIfDue(Key key) {
    Instant now = Instant.now();
    boolean isDue = key.bearer().isPresent() && isDue(key.certificate(), now);
    if (now.isBefore(notBefore) || (!isDue && isStored)) {
      return;
    }
    Duration part = lifetime(key.certificate()).dividedBy(TRIES_A_LIFETIME);
    try {
      Optional<Key> renewed = isDue ? issuer.renew(key.bearer().orElseThrow()) : Optional.of(key);
      if (renewed.isEmpty()) {
        return;
      }
      security.use(new Key(renewed.get().secret(), renewed.get().chain(), key.authorities()));
      isStored = false;
      file.write(renewed.get());
      isStored = true;
      LOG.info("key={} event=renewed until={}", file.path(), until(renewed.get()));
    } catch (IOException e) {
      LOG.warn(
          "key={} event=not-renewed cause=\"{}\"",
          file.path(),
          e.toString().replaceFirst("^java.io.IOException: ", ""));
    }
    // Pause after success too: if the clock is far ahead, each new certificate is due immediately.
    notBefore = now.plus(part.compareTo(LONGEST_PAUSE) < 0 ? part : LONGEST_PAUSE);
  }

  private static Instant until(Key key) {
    return key.certificate().getNotAfter().toInstant();
  }

  /**
   * Waits for a renewal in progress, so that a key used only by short-lived subcommands is renewed
   * too.
   */
  @Override
  public void close() {
    upkeep.close();
  }
}
