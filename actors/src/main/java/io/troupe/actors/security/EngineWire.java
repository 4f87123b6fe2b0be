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

/** A {@link Wire} over a TLS engine. Its buffers are on the heap, where AES is fastest. */
final class EngineWire implements Wire {
  /** An upper bound on the size of a TLS record. */
  private static final int RECORD_BYTES = 17 << 10;

  /** Content type u8, version u16, length of the rest u16 (RFC 8446, section 5.1). */
  private static final int RECORD_HEADER_BYTES = 5;

  private static final int RECORD_LENGTH_OFFSET = 3;

  private final GuardedEngine engine;
  private final Out out;
  private final int batchBytes;
  private volatile boolean ready;

  // Guarded by this.
  private final ByteBuffer sealed;
  private final List<ByteBuffer> early = new ArrayList<>();

  // Used only by the receiving thread.
  private final ByteBuffer gathered = ByteBuffer.allocate(2 * RECORD_BYTES);
  private final ByteBuffer opened = ByteBuffer.allocate(RECORD_BYTES);

  EngineWire(GuardedEngine engine, Out out) {
    this.engine = engine;
    this.out = out;
    this.batchBytes = out.batchBytes();
    this.sealed = ByteBuffer.allocate(batchBytes + RECORD_BYTES);
  }

  @Override
  public boolean isReady() {
    return ready;
  }

  /** The first call on the side that has connected begins the handshake. */
  @Override
  public synchronized void send(ByteBuffer... plain) throws IOException {
    if (ready) {
      seal(plain);
      return;
    }
    for (ByteBuffer bytes : plain) {
      early.add(Pieces.keep(bytes));
    }
    seal();
  }

  /** Encrypts and sends the data, and any handshake messages that the engine has pending. */
  private synchronized void seal(ByteBuffer... plain) throws IOException {
    sealed.clear();
    do {
      SSLEngineResult result = engine.wrap(plain.length == 0 ? nothing() : plain, sealed);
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
    if (ready && !early.isEmpty()) {
      ByteBuffer[] waited = early.toArray(ByteBuffer[]::new);
      early.clear();
      seal(waited);
    }
  }

  private static ByteBuffer[] nothing() {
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
    while (sealed.position() >= batchBytes) {
      int end = sealed.position();
      out.take(sealed.position(0).limit(batchBytes));
      sealed.limit(end).position(batchBytes).compact();
    }
  }

  private void flush() throws IOException {
    if (sealed.position() > 0) {
      out.take(sealed.flip());
      sealed.clear();
    }
  }

  @Override
  public void receive(ByteBuffer came, Out plain) throws IOException {
    while (came.hasRemaining()) {
      if (Pieces.move(came, gathered) == 0) {
        throw engine.refuse("a TLS record is too long");
      }
      gathered.flip();
      boolean more = true;
      try {
        while (more && gathered.hasRemaining() && !awaitsRestOfRecord()) {
          more = open(plain);
        }
      } catch (SSLException e) {
        alert();
        throw e;
      }
      Pieces.compact(gathered);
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
    if (gathered.remaining() < RECORD_HEADER_BYTES) {
      return true;
    }
    int length =
        RECORD_HEADER_BYTES
            + Short.toUnsignedInt(gathered.getShort(gathered.position() + RECORD_LENGTH_OFFSET));
    return gathered.remaining() < length && length <= RECORD_BYTES;
  }

  /** Sends the engine's pending TLS alert, if any, to the peer. */
  private synchronized void alert() {
    try {
      engine.wrap(nothing(), sealed.clear());
      flush();
    } catch (IOException e) {
      sealed.clear(); // the peer will see the connection close
    }
  }

  /** Decrypts one record; returns false if no complete record is buffered. */
  private boolean open(Out plain) throws IOException {
    SSLEngineResult result = engine.unwrap(gathered, opened.clear());
    switch (result.getStatus()) {
      case BUFFER_UNDERFLOW -> {
        return false;
      }
      case BUFFER_OVERFLOW -> throw engine.refuse("a TLS record is too long");
      case CLOSED -> throw new EOFException("the peer has closed the connection");
      case OK -> {}
    }
    if (result.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING) {
      goOn(result.getHandshakeStatus() == HandshakeStatus.FINISHED);
    }
    if (opened.position() > 0) {
      plain.take(opened.flip());
    }
    return true;
  }

  /** Continues the handshake, or the key update that TLS requires after 128 GiB. */
  private synchronized void goOn(boolean finished) throws IOException {
    ready |= finished;
    for (Runnable task = engine.getDelegatedTask();
        task != null;
        task = engine.getDelegatedTask()) {
      task.run();
    }
    seal();
  }

  @Override
  public Optional<Bearer> guest() {
    return engine.guest();
  }
}
