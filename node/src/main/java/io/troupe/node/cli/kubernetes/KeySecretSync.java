package io.troupe.node.cli.kubernetes;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a writable key file equal to a Secret. The client renews the file, and the Secret passes
 * the renewal on to all pods. If both have changed, an administrator's change of the Secret wins.
 */
final class KeySecretSync {
  static final String ENTRY = "key.pem";

  private static final Logger LOG = LoggerFactory.getLogger(KeySecretSync.class);
  private static final Duration INTERVAL = Duration.ofSeconds(30);

  private final SecretStore secret;
  private final Path file;

  /** What both had when they were last equal. */
  private String common = "";

  KeySecretSync(SecretStore secret, Path file) {
    this.secret = secret;
    this.file = file;
  }

  /** Writes the file, and continues in the background for the life of the process. */
  static void start(SecretStore secret, Path file) throws IOException, InterruptedException {
    KeySecretSync sync = new KeySecretSync(secret, file);
    sync.run();
    Thread.ofPlatform().daemon().name("key-secret").start(sync::repeat);
  }

  private void repeat() {
    try {
      while (true) {
        Thread.sleep(INTERVAL);
        try {
          run();
        } catch (IOException e) {
          LOG.warn("event=key-secret-not-synced cause=\"{}\"", e.getMessage());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  void run() throws IOException, InterruptedException {
    String stored =
        secret
            .read(ENTRY)
            .orElseThrow(
                () ->
                    new IOException(
                        "the Secret %s has no entry %s".formatted(secret.name(), ENTRY)));
    if (!stored.equals(common)) {
      Files.move(
          Files.writeString(file.resolveSibling("next"), stored),
          file,
          StandardCopyOption.ATOMIC_MOVE);
      common = stored;
      return;
    }
    String local = Files.readString(file);
    if (!local.equals(common) && secret.replace(ENTRY, Optional.of(common), local)) {
      common = local;
      LOG.info("secret={} event=renewed-key-stored", secret.name());
    }
  }
}
