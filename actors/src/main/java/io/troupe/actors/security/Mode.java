package io.troupe.actors.security;

import com.typesafe.config.Config;
import java.util.Locale;
import java.util.Optional;

/**
 * What {@code troupe.security} says. Processes of neighbouring modes work together, so a cluster in
 * use gets from the first to the last.
 */
public enum Mode {
  /** Knows no TLS. */
  NONE,
  /** Takes connections with and without TLS, and makes them without. */
  ACCEPT,
  /** Takes both, and makes them with TLS. */
  PREFER,
  /** Nothing but TLS, with a key on both sides. */
  TLS;

  public static final String KEY = "troupe.security";

  /** Empty for {@code auto}. */
  public static Optional<Mode> of(Config config) {
    String word = config.getString(KEY);
    if (word.equals("auto")) {
      return Optional.empty();
    }
    for (Mode mode : values()) {
      if (mode.label().equals(word)) {
        return Optional.of(mode);
      }
    }
    throw new IllegalArgumentException(
        KEY + " must be auto, none, accept, prefer or tls, not " + word);
  }

  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  public boolean speaksTls() {
    return this == PREFER || this == TLS;
  }

  public boolean takesPlain() {
    return this != TLS;
  }
}
