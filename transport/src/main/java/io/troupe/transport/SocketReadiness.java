package io.troupe.transport;

import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Whether a media driver's socket has a datagram, as far as the driver knows. Aeron reads every
 * socket in each duty cycle, which costs a dozen futile system calls for each small message. A read
 * may overwrite a concurrent mark, but the selector is level-triggered and repeats it. Thread-safe.
 */
final class SocketReadiness {
  private volatile boolean isReadable;

  boolean isReadable() {
    return isReadable;
  }

  void markReadable() {
    isReadable = true;
  }

  /** Records the result of a read, which is null if the socket was empty, and returns it. */
  @Nullable InetSocketAddress afterRead(@Nullable InetSocketAddress sender) {
    isReadable = sender != null;
    return sender;
  }
}
