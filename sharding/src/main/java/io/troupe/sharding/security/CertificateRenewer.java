package io.troupe.sharding.security;

import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.actors.security.TlsKeyFile;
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
public final class CertificateRenewer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CertificateRenewer.class);

  /** Certificates are backdated by this much, since a client's clock may be slow. */
  public static final Duration BACKDATED = Duration.ofDays(1);

  private static final Duration MAX_RETRY_INTERVAL = Duration.ofHours(1);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);
  private static final int ATTEMPTS_PER_LIFETIME = 30;

  /** The source of renewed keys. */
  public interface Issuer {
    /** Renews a key; empty if no certificate authority is available. */
    Optional<TlsCredentials> renew(CertificateSubject certificateSubject) throws IOException;
  }

  private final TlsContext tlsContext;
  private final TlsKeyFile file;
  private final Issuer issuer;
  private final PeriodicTaskThread periodicTaskThread =
      new PeriodicTaskThread("key", this::check, CLOSE_TIMEOUT);
  private List<Long> stamp = List.of();
  private Instant nextAttemptAt = Instant.EPOCH;

  /** Whether the key that is used is the one in the file. */
  private boolean isStored = true;

  private CertificateRenewer(TlsContext tlsContext, TlsKeyFile file, Issuer issuer) {
    this.tlsContext = tlsContext;
    this.file = file;
    this.issuer = issuer;
  }

  public static CertificateRenewer start(TlsContext tlsContext, TlsKeyFile file, Issuer issuer) {
    CertificateRenewer certificateRenewer = new CertificateRenewer(tlsContext, file, issuer);
    certificateRenewer.periodicTaskThread.start();
    return certificateRenewer;
  }

  private static Duration lifetime(X509Certificate c) {
    return Duration.between(
        c.getNotBefore().toInstant().plus(BACKDATED), c.getNotAfter().toInstant());
  }

  /** Whether a cluster-issued certificate is due for renewal. */
  public static boolean isDue(X509Certificate c, Instant now) {
    return now.isAfter(c.getNotAfter().toInstant().minus(lifetime(c).multipliedBy(2).dividedBy(3)));
  }

  private void check() {
    reloadIfChanged();
    tlsContext.key().ifPresent(this::renewIfDue);
  }

  private void reloadIfChanged() {
    List<Long> now = file.modificationTimes();
    if (!now.equals(stamp)) {
      stamp = now;
      try {
        tlsContext.replaceKey(file.read());
        isStored = true;
      } catch (IOException e) {
        LOG.warn("event=former-key-stays cause=\"{}\"", e.getMessage());
      }
    }
  }

  private void renewIfDue(TlsCredentials tlsCredentials) {
    Instant now = Instant.now();
    boolean isDue =
        tlsCredentials.subject().isPresent() && isDue(tlsCredentials.certificate(), now);
    if (now.isBefore(nextAttemptAt) || (!isDue && isStored)) {
      return;
    }
    Duration part = lifetime(tlsCredentials.certificate()).dividedBy(ATTEMPTS_PER_LIFETIME);
    try {
      Optional<TlsCredentials> renewed =
          isDue
              ? issuer.renew(tlsCredentials.subject().orElseThrow())
              : Optional.of(tlsCredentials);
      if (renewed.isEmpty()) {
        return;
      }
      tlsContext.replaceKey(
          new TlsCredentials(
              renewed.get().privateKey(), renewed.get().chain(), tlsCredentials.authorities()));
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
    nextAttemptAt = now.plus(part.compareTo(MAX_RETRY_INTERVAL) < 0 ? part : MAX_RETRY_INTERVAL);
  }

  private static Instant until(TlsCredentials tlsCredentials) {
    return tlsCredentials.certificate().getNotAfter().toInstant();
  }

  /**
   * Waits for a renewal in progress, so that a key used only by short-lived subcommands is renewed
   * too.
   */
  @Override
  public void close() {
    periodicTaskThread.close();
  }
}
