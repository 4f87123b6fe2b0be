package io.troupe.node.runtime;

import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/** Checks whether this process can listen on a TCP address. */
public final class ListenPortAvailabilityCheck {
  private static final int ATTEMPTS = 30;
  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final int FIRST_UNPRIVILEGED_PORT = 1024;

  /** {@link ListenPortAvailabilityCheck#bind}, or a substitute in tests. */
  interface Binder {
    Optional<BindException> bind(InetSocketAddress address) throws IOException;
  }

  private ListenPortAvailabilityCheck() {}

  public static boolean isFree(InetSocketAddress address) throws IOException {
    return bind(address).isEmpty();
  }

  /**
   * Binds and releases an address, and returns the failure, if any. The socket does not listen, so
   * that a copy of its descriptor in a starting child process cannot block the port.
   */
  static Optional<BindException> bind(InetSocketAddress address) throws IOException {
    try (Socket probe = new Socket(Proxy.NO_PROXY)) {
      probe.setReuseAddress(true);
      probe.bind(address);
      return Optional.empty();
    } catch (BindException e) {
      return Optional.of(e);
    }
  }

  /**
   * Waits a few seconds for a port that is in use, because a closed port stays bound while its
   * process exits, or while a child that the process was just starting holds a copy of the
   * descriptor. Fails at once if waiting cannot help.
   *
   * @param host the host as the operator wrote it, for error messages
   */
  static void awaitFree(String host, InetSocketAddress address) throws IOException {
    awaitFree(
        host,
        address,
        ListenPortAvailabilityCheck::bind,
        () -> LockSupport.parkNanos(PAUSE.toNanos()));
  }

  static void awaitFree(String host, InetSocketAddress address, Binder binder, Runnable pause)
      throws IOException {
    int port = address.getPort();
    for (int attempt = 1; ; attempt++) {
      BindException failure = binder.bind(address).orElse(null);
      if (failure == null) {
        return;
      }
      if (binder.bind(new InetSocketAddress(address.getAddress(), 0)).isPresent()) {
        throw new IOException(
            host + " is not an address of this machine; set a reachable address with --host",
            failure);
      }
      // Java reports the errno only as text. If the locale translates it, the cause stays unknown.
      boolean isPrivileged = port < FIRST_UNPRIVILEGED_PORT;
      if (isPrivileged && String.valueOf(failure.getMessage()).contains("Permission denied")) {
        throw new IOException(
            "port %d needs root; choose another with --port".formatted(port), failure);
      }
      if (attempt == ATTEMPTS) {
        throw new IOException(
            "port %d of %s is in use, %s; choose another with --port"
                .formatted(port, host, isPrivileged ? "or needs root" : "possibly by another node"),
            failure);
      }
      pause.run();
    }
  }
}
