package io.troupe.actors.security;

import java.util.Optional;
import javax.crypto.BadPaddingException;
import javax.net.ssl.SSLException;

/**
 * Translates TLS failures into readable causes. The JDK exposes alerts only by name in its
 * exception messages.
 */
public final class TlsErrorMessages {
  /** TLS does not give the rejected side a reason. */
  public static final String KEY_REJECTED =
      "the key of this process is refused: it was revoked, has expired or belongs to another cluster; see the peer's log";

  private TlsErrorMessages() {}

  /**
   * Returns the cause; empty if the peer merely aborted the handshake and knows the reason itself.
   */
  public static Optional<String> of(SSLException failure) {
    String message = String.valueOf(failure.getMessage());
    if (failure.getCause() instanceof BadPaddingException || message.contains("bad_record_mac")) {
      return Optional.of("the data was modified in transit");
    }
    if (!message.contains("Received fatal alert")) {
      return Optional.of(
          message.contains("Empty client certificate chain")
              ? TlsContext.NO_KEY
              : "TLS 1.3 failed; the peer may have timed out, or use another protocol: "
                  + printable(
                      failure.getCause() == null ? message : message + ": " + failure.getCause()));
    }
    return message.contains("certificate") ? Optional.of(KEY_REJECTED) : Optional.empty();
  }

  /** Sanitizes untrusted text for use as a quoted log value. */
  public static String printable(String text) {
    return text.replaceAll("[^ -~]|\"", "?");
  }
}
