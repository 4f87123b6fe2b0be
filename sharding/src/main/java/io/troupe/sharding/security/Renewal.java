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
 * Keeps the key of a process fresh, on a thread of its own: takes another one that somebody has put
 * into its file, and has one that the cluster has issued renewed when a third of its time is over.
 */
public final class Renewal implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Renewal.class);

  /** A certificate counts from so long before it is issued: the clock of a client may be late. */
  public static final Duration BACKDATED = Duration.ofDays(1);

  private static final Duration LONGEST_PAUSE = Duration.ofHours(1);
  private static final Duration END_LIMIT = Duration.ofSeconds(5);
  private static final int TRIES_A_LIFETIME = 30;

  /** Who renews. */
  public interface Issuer {
    /** Empty where there is nobody to do so now. */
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

  /** Of a certificate that the cluster has issued. */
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
    // Also after success: by a clock that is far ahead each new one is due.
    notBefore = now.plus(part.compareTo(LONGEST_PAUSE) < 0 ? part : LONGEST_PAUSE);
  }

  private static Instant until(Key key) {
    return key.certificate().getNotAfter().toInstant();
  }

  /** Waits for one that is under way: a key that only verbs use is renewed, too. */
  @Override
  public void close() {
    upkeep.close();
  }
}
