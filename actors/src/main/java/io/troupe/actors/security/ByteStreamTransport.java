package io.troupe.actors.security;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * One end of a byte stream, optionally encrypted. It does no I/O: the caller passes in the received
 * bytes, and outgoing bytes go to its {@link ByteSink}.
 */
public interface ByteStreamTransport {
  /** Consumes bytes in call order. The buffer may be reused after the call returns. */
  interface ByteSink {
    void accept(ByteBuffer bytes) throws IOException;

    /**
     * Returns the chunk size. With TLS, all chunks of a message but the last have exactly this
     * size.
     */
    default int batchBytes() {
      return 64 << 10;
    }
  }

  /** Sends all bytes. Data is queued until {@link #isReady}. Thread-safe. */
  void send(ByteBuffer... plain) throws IOException;

  /**
   * Consumes all received bytes. Only one thread at a time may call it.
   *
   * @param plain receives the decoded data. With TLS, the first bytes of each {@link #send} arrive
   *     together, at the start of a buffer
   * @throws IOException if the peer is refused or has closed; the transport is then unusable
   */
  void receive(ByteBuffer received, ByteSink plain) throws IOException;

  /** Whether the handshake is over. */
  boolean isReady();

  /** Returns the peer's subject, if the peer is an untrusted client. */
  default Optional<CertificateSubject> untrustedClient() {
    return Optional.empty();
  }

  /** Returns a plaintext transport. */
  static ByteStreamTransport plain(ByteSink byteSink) {
    return new ByteStreamTransport() {
      @Override
      public void send(ByteBuffer... plain) throws IOException {
        for (ByteBuffer bytes : plain) {
          byteSink.accept(bytes);
        }
      }

      @Override
      public void receive(ByteBuffer received, ByteSink plain) throws IOException {
        plain.accept(received);
      }

      @Override
      public boolean isReady() {
        return true;
      }
    };
  }
}
