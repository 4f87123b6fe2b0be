package io.troupe.actors.security;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * One end of a stream of bytes, encrypted where that is wanted. It does no I/O: what comes in is
 * handed to it, what is to go out it hands to its {@link Out}.
 */
public interface Wire {
  /** Takes bytes, in the order of the calls. They are another's again when it returns. */
  interface Out {
    void take(ByteBuffer bytes) throws IOException;

    /** An encrypting wire passes a long message in pieces of exactly this size, and a last one. */
    default int batchBytes() {
      return 64 << 10;
    }
  }

  /** Sends all of them, from any thread; what comes before it {@link #isReady} waits for that. */
  void send(ByteBuffer... plain) throws IOException;

  /**
   * Takes in all that has come, by one thread at a time.
   *
   * @param plain gets what that completes; the first bytes of one {@link #send} come together, and
   *     behind none of another, where it is encrypted
   * @throws IOException where the other side is refused, or has ended: nothing more is to be said
   */
  void receive(ByteBuffer came, Out plain) throws IOException;

  /** Whether the handshake is over. */
  boolean isReady();

  /** Who is at the other end, where that has a grant. */
  default Optional<Bearer> guest() {
    return Optional.empty();
  }

  /** One that changes nothing. */
  static Wire plain(Out out) {
    return new Wire() {
      @Override
      public void send(ByteBuffer... plain) throws IOException {
        for (ByteBuffer bytes : plain) {
          out.take(bytes);
        }
      }

      @Override
      public void receive(ByteBuffer came, Out plain) throws IOException {
        plain.take(came);
      }

      @Override
      public boolean isReady() {
        return true;
      }
    };
  }
}
