package io.troupe.actors.security;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Consumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the JDK's TLS engine to enforce Troupe's rules. It closes a connection whose key is
 * revoked, reports why a peer is refused, and keeps untrusted clients off node-only connections. If
 * the {@link Mode} allows it and the first byte is not TLS, it passes plaintext through.
 */
final class GuardedEngine extends SSLEngine {
  /** The first byte of a TLS connection. None of Troupe's plaintext protocols starts with it. */
  private static final byte HANDSHAKE = 22;

  private enum State {
    /** No byte has arrived yet. */
    UNDECIDED,
    /** Plaintext, but the caller has not yet been given a finished handshake. */
    BEGINS_PLAIN,
    PLAIN,
    TLS,
    OVER
  }

  private final SSLEngine tls;
  private final Trust trust;
  private final Mode mode;
  private final Consumer<String> refused;
  private volatile State state;

  /** Set when the handshake ends, if the peer is untrusted or has asked for the discovery reply. */
  private volatile boolean getsSignpost;

  /**
   * The reply to an untrusted client on a node-only connection; empty if such clients are served.
   */
  private final Optional<ByteBuffer> signpost;

  GuardedEngine(
      SSLEngine tls,
      Trust trust,
      Mode mode,
      Optional<ByteBuffer> signpost,
      Consumer<String> refused) {
    this.signpost = signpost;
    this.tls = tls;
    this.trust = trust;
    this.mode = mode;
    this.refused = refused;
    if (tls.getUseClientMode()) {
      state = mode.speaksTls() ? State.TLS : State.BEGINS_PLAIN;
    } else {
      state = State.UNDECIDED;
      if (signpost.filter(ByteBuffer::hasRemaining).isPresent()) {
        // The empty string continues the handshake without ALPN.
        tls.setHandshakeApplicationProtocolSelector(
            (engine, offered) ->
                offered.contains(Security.SIGNPOST_PROTOCOL) ? Security.SIGNPOST_PROTOCOL : "");
      }
    }
  }

  @Override
  public void beginHandshake() throws SSLException {
    if (state == State.TLS) {
      tls.beginHandshake();
    }
  }

  @Override
  public HandshakeStatus getHandshakeStatus() {
    return switch (state) {
      case UNDECIDED -> HandshakeStatus.NEED_UNWRAP;
      case BEGINS_PLAIN -> HandshakeStatus.NEED_WRAP;
      case PLAIN, OVER -> HandshakeStatus.NOT_HANDSHAKING;
      case TLS -> owesSignpost() ? HandshakeStatus.NEED_WRAP : tls.getHandshakeStatus();
    };
  }

  /** Whether the bytes are TLS records, and not passed on unchanged. */
  boolean isEncrypted() {
    return state == State.TLS;
  }

  Optional<Bearer> guest() {
    return trust.guest();
  }

  private boolean owesSignpost() {
    return getsSignpost && signpost.filter(ByteBuffer::hasRemaining).isPresent();
  }

  private SSLEngineResult tellSignpost(ByteBuffer to) throws SSLException {
    SSLEngineResult told = tls.wrap(signpost.orElseThrow(), to);
    return new SSLEngineResult(told.getStatus(), getHandshakeStatus(), 0, told.bytesProduced());
  }

  @Override
  public @Nullable Runnable getDelegatedTask() {
    return tls.getDelegatedTask();
  }

  @Override
  public SSLEngineResult wrap(ByteBuffer[] from, int offset, int length, ByteBuffer to)
      throws SSLException {
    return switch (state) {
      case UNDECIDED -> result(Status.OK, 0);
      case OVER -> result(Status.CLOSED, 0);
      case TLS ->
          guarded(() -> owesSignpost() ? tellSignpost(to) : tls.wrap(from, offset, length, to));
      case BEGINS_PLAIN, PLAIN -> {
        int bytes = 0;
        for (int i = offset; i < offset + length; i++) {
          bytes += Pieces.move(from[i], to);
        }
        yield result(Status.OK, bytes);
      }
    };
  }

  @Override
  public SSLEngineResult unwrap(ByteBuffer from, ByteBuffer[] to, int offset, int length)
      throws SSLException {
    if (state == State.UNDECIDED && from.hasRemaining()) {
      decide(from.get(from.position()));
    }
    return switch (state) {
      case UNDECIDED -> result(Status.BUFFER_UNDERFLOW, 0);
      case OVER -> result(Status.CLOSED, 0);
      case TLS -> {
        SSLEngineResult opened = guarded(() -> tls.unwrap(from, to, offset, length));
        if (opened.bytesProduced() > 0 && !trust.hasAdmitted()) {
          throw refuse(Security.NO_KEY);
        }
        if (opened.bytesProduced() > 0 && signpost.isPresent() && guest().isPresent()) {
          throw refuse(guest().orElseThrow() + " has sent a message that only nodes may send");
        }
        yield opened;
      }
      case BEGINS_PLAIN, PLAIN -> {
        Status idle = from.hasRemaining() ? Status.BUFFER_OVERFLOW : Status.BUFFER_UNDERFLOW;
        int bytes = Pieces.move(from, to[offset]);
        yield result(bytes > 0 ? Status.OK : idle, bytes);
      }
    };
  }

  private void decide(byte first) throws SSLException {
    if (first == HANDSHAKE) {
      state = State.TLS;
    } else if (mode.takesPlain()) {
      state = State.BEGINS_PLAIN;
    } else {
      throw refuse(Security.NO_KEY);
    }
  }

  private SSLEngineResult result(Status status, int bytes) {
    if (state == State.BEGINS_PLAIN && status == Status.OK) {
      state = State.PLAIN;
      return new SSLEngineResult(status, HandshakeStatus.FINISHED, bytes, bytes);
    }
    return new SSLEngineResult(status, getHandshakeStatus(), bytes, bytes);
  }

  private interface Step {
    SSLEngineResult take() throws SSLException;
  }

  private SSLEngineResult guarded(Step step) throws SSLException {
    if (trust.hasAdmitted() && trust.refusal().isPresent()) {
      throw refuse(trust.refusal().get());
    }
    try {
      SSLEngineResult result = step.take();
      if (result.getHandshakeStatus() == HandshakeStatus.FINISHED && trust.hasAdmitted()) {
        getsSignpost =
            guest().isPresent() || Security.SIGNPOST_PROTOCOL.equals(tls.getApplicationProtocol());
      }
      return result;
    } catch (SSLException e) {
      trust.refusal().or(() -> Causes.of(e)).ifPresent(refused);
      throw e;
    }
  }

  SSLException refuse(String why) {
    state = State.OVER;
    refused.accept(why);
    return new SSLException(why);
  }

  @Override
  public void closeInbound() throws SSLException {
    if (state == State.TLS) {
      tls.closeInbound();
    } else {
      state = State.OVER;
    }
  }

  @Override
  public void closeOutbound() {
    if (state == State.TLS) {
      tls.closeOutbound();
    } else {
      state = State.OVER;
    }
  }

  @Override
  public boolean isInboundDone() {
    return state == State.TLS ? tls.isInboundDone() : state == State.OVER;
  }

  @Override
  public boolean isOutboundDone() {
    return state == State.TLS ? tls.isOutboundDone() : state == State.OVER;
  }

  @Override
  public SSLSession getSession() {
    return tls.getSession();
  }

  @Override
  public String[] getSupportedCipherSuites() {
    return tls.getSupportedCipherSuites();
  }

  @Override
  public String[] getEnabledCipherSuites() {
    return tls.getEnabledCipherSuites();
  }

  @Override
  public void setEnabledCipherSuites(String[] suites) {
    tls.setEnabledCipherSuites(suites);
  }

  @Override
  public String[] getSupportedProtocols() {
    return tls.getSupportedProtocols();
  }

  @Override
  public String[] getEnabledProtocols() {
    return tls.getEnabledProtocols();
  }

  @Override
  public void setEnabledProtocols(String[] protocols) {
    tls.setEnabledProtocols(protocols);
  }

  @Override
  public boolean getUseClientMode() {
    return tls.getUseClientMode();
  }

  @Override
  public void setUseClientMode(boolean client) {
    tls.setUseClientMode(client);
  }

  @Override
  public boolean getNeedClientAuth() {
    return tls.getNeedClientAuth();
  }

  @Override
  public void setNeedClientAuth(boolean need) {
    tls.setNeedClientAuth(need);
  }

  @Override
  public boolean getWantClientAuth() {
    return tls.getWantClientAuth();
  }

  @Override
  public void setWantClientAuth(boolean want) {
    tls.setWantClientAuth(want);
  }

  @Override
  public boolean getEnableSessionCreation() {
    return tls.getEnableSessionCreation();
  }

  @Override
  public void setEnableSessionCreation(boolean enable) {
    tls.setEnableSessionCreation(enable);
  }
}
