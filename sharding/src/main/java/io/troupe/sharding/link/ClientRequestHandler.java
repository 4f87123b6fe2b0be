package io.troupe.sharding.link;

import io.troupe.actors.security.CertificateSubject;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/** Executes the requests that a node receives from clients. */
public interface ClientRequestHandler {
  /**
   * Handles a request on the reader thread.
   *
   * @param limit how long the client waits
   * @param reply to be called at most once, from any thread
   */
  void handle(byte[] request, Duration limit, Consumer<byte[]> reply);

  /**
   * The handler for an untrusted client's connection. By default such clients are refused.
   *
   * @param push pushes an unsolicited message to the client
   */
  default Optional<ClientRequestHandler> forUntrustedClient(
      CertificateSubject client, Consumer<byte[]> push) {
    return Optional.empty();
  }

  /** The handler for a trusted client's connection to the {@link NodeConnectionListener}. */
  default ClientRequestHandler forTrustedClient(Consumer<byte[]> push) {
    return this;
  }
}
