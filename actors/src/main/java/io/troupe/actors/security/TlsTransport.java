package io.troupe.actors.security;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;

/**
 * A {@link ByteStreamTransport} over a TLS engine. Its buffers are on the heap, where AES is
 * fastest.
 */
final class TlsTransport implements ByteStreamTransport {
  /** An upper bound on the size of a TLS record. */
  private static final int RECORD_BYTES = 17 << 10;

  /** Content type u8, version u16, length of the rest u16 (RFC 8446, section 5.1). */
  private static final int RECORD_HEADER_BYTES = 5;

  private static final int RECORD_LENGTH_OFFSET = 3;

  private final AuthorizingSslEngine engine;
  private final ByteSink byteSink;
  private final int batchBytes;
  private volatile boolean ready;

  // Guarded by this.
  private final ByteBuffer encrypted;
  private final List<ByteBuffer> queuedForHandshake = new ArrayList<>();

  // Used only by the receiving thread.
  private final ByteBuffer inbound = ByteBuffer.allocate(2 * RECORD_BYTES);
  private final ByteBuffer decrypted = ByteBuffer.allocate(RECORD_BYTES);

  /** What the record in {@link #inbound} still lacks; 0 if that is unknown. */
  private int missingBytes;

  TlsTransport(AuthorizingSslEngine engine, ByteSink byteSink) {
    this.engine = engine;
    this.byteSink = byteSink;
    this.batchBytes = byteSink.batchBytes();
    this.encrypted = ByteBuffer.allocate(batchBytes + RECORD_BYTES);
  }

  @Override
  public boolean isReady() {
    return ready;
  }

  /** The first call on the side that has connected begins the handshake. */
  @Override
  public synchronized void send(ByteBuffer... plain) throws IOException {
    if (ready) {
      encrypt(plain);
      return;
    }
    for (ByteBuffer bytes : plain) {
      queuedForHandshake.add(ByteBuffers.copyRemaining(bytes));
    }
    encrypt();
  }

  /** Encrypts and sends the data, and any handshake messages that the engine has pending. */
  private synchronized void encrypt(ByteBuffer... plain) throws IOException {
    encrypted.clear();
    do {
      SSLEngineResult result = engine.wrap(plain.length == 0 ? noData() : plain, encrypted);
      if (result.getStatus() != Status.OK) {
        flush();
        throw new EOFException("the connection is closed");
      }
      ready |= result.getHandshakeStatus() == HandshakeStatus.FINISHED;
      if (result.bytesProduced() == 0 && hasRemaining(plain)) {
        throw new SSLException("the TLS engine accepts no data: " + result);
      }
      flushWholeBatches();
    } while (hasRemaining(plain) || engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP);
    flush();
    if (ready && !queuedForHandshake.isEmpty()) {
      ByteBuffer[] waited = queuedForHandshake.toArray(ByteBuffer[]::new);
      queuedForHandshake.clear();
      encrypt(waited);
    }
  }

  private static ByteBuffer[] noData() {
    return new ByteBuffer[] {ByteBuffer.allocate(0)};
  }

  private static boolean hasRemaining(ByteBuffer... all) {
    for (ByteBuffer bytes : all) {
      if (bytes.hasRemaining()) {
        return true;
      }
    }
    return false;
  }

  /** Carries the rest over to the next batch, so that only the last one of a message is short. */
  private void flushWholeBatches() throws IOException {
    while (encrypted.position() >= batchBytes) {
      int end = encrypted.position();
      byteSink.accept(encrypted.position(0).limit(batchBytes));
      encrypted.limit(end).position(batchBytes).compact();
    }
  }

  private void flush() throws IOException {
    if (encrypted.position() > 0) {
      byteSink.accept(encrypted.flip());
      encrypted.clear();
    }
  }

  @Override
  public void receive(ByteBuffer received, ByteSink plain) throws IOException {
    if (received.remaining() < missingBytes) {
      missingBytes -= received.remaining();
      inbound.put(received);
      return;
    }
    while (received.hasRemaining()) {
      missingBytes = 0;
      if (ByteBuffers.move(received, inbound) == 0) {
        throw engine.refuse("a TLS record is too long");
      }
      inbound.flip();
      boolean more = true;
      try {
        while (more && inbound.hasRemaining() && !awaitsRestOfRecord()) {
          more = decryptRecord(plain);
        }
      } catch (SSLException e) {
        sendAlert();
        throw e;
      }
      ByteBuffers.compact(inbound);
    }
  }

  /**
   * A record arrives in a dozen datagrams, and asking the engine after each is expensive. The
   * engine still sees all of the handshake, and any length that it has to refuse, at once.
   */
  private boolean awaitsRestOfRecord() {
    if (!ready || !engine.isEncrypted()) {
      return false;
    }
    if (inbound.remaining() < RECORD_HEADER_BYTES) {
      return true;
    }
    int length =
        RECORD_HEADER_BYTES
            + Short.toUnsignedInt(inbound.getShort(inbound.position() + RECORD_LENGTH_OFFSET));
    missingBytes = length <= RECORD_BYTES ? Math.max(0, length - inbound.remaining()) : 0;
    return missingBytes > 0;
  }

  /** Sends the engine's pending TLS alert, if any, to the peer. */
  private synchronized void sendAlert() {
    try {
      engine.wrap(noData(), encrypted.clear());
      flush();
    } catch (IOException e) {
      encrypted.clear(); // the peer will see the connection close
    }
  }

  /** Decrypts one record; returns false if no complete record is buffered. */
  private boolean decryptRecord(ByteSink plain) throws IOException {
    SSLEngineResult result = engine.unwrap(inbound, decrypted.clear());
    switch (result.getStatus()) {
      case BUFFER_UNDERFLOW -> {
        return false;
      }
      case BUFFER_OVERFLOW -> throw engine.refuse("a TLS record is too long");
      case CLOSED -> throw new EOFException("the peer has closed the connection");
      case OK -> {}
    }
    if (result.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING) {
      continueHandshake(result.getHandshakeStatus() == HandshakeStatus.FINISHED);
    }
    if (decrypted.position() > 0) {
      plain.accept(decrypted.flip());
    }
    return true;
  }

  /** Continues the handshake, or the key update that TLS requires after 128 GiB. */
  private synchronized void continueHandshake(boolean finished) throws IOException {
    ready |= finished;
    for (Runnable task = engine.getDelegatedTask();
        task != null;
        task = engine.getDelegatedTask()) {
      task.run();
    }
    encrypt();
  }

  @Override
  public Optional<CertificateSubject> untrustedClient() {
    return engine.untrustedClient();
  }
}
