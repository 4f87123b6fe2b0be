package io.troupe.actors.security;

import com.typesafe.config.Config;
import java.util.Locale;
import java.util.Optional;

/**
 * The values of {@code troupe.security}. Adjacent modes interoperate, so a running cluster can move
 * from the first to the last step by step.
 */
public enum SecurityMode {
  /** No TLS. */
  NONE,
  /** Accepts TLS and plaintext, and connects with plaintext. */
  ACCEPT,
  /** Accepts TLS and plaintext, and connects with TLS. */
  PREFER,
  /** Mutual TLS only. */
  TLS;

  public static final String KEY = "troupe.security";

  /** Returns the configured mode; empty for {@code auto}. */
  public static Optional<SecurityMode> of(Config config) {
    String value = config.getString(KEY);
    if (value.equals("auto")) {
      return Optional.empty();
    }
    for (SecurityMode mode : values()) {
      if (mode.label().equals(value)) {
        return Optional.of(mode);
      }
    }
    throw new IllegalArgumentException(
        KEY + " must be auto, none, accept, prefer or tls, not " + value);
  }

  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  public boolean connectsWithTls() {
    return this == PREFER || this == TLS;
  }

  public boolean acceptsPlaintext() {
    return this != TLS;
  }
}
