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
 * the {@link SecurityMode} allows it and the first byte is not TLS, it passes plaintext through.
 */
final class AuthorizingSslEngine extends SSLEngine {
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
  private final PeerTrustManager trust;
  private final SecurityMode mode;
  private final Consumer<String> onRefusal;
  private volatile State state;

  /** Set when the handshake ends, if the peer is untrusted or has asked for the discovery reply. */
  private volatile boolean getsDiscoveryReply;

  /**
   * The reply to an untrusted client on a node-only connection; empty if such clients are served.
   */
  private final Optional<ByteBuffer> discoveryReply;

  AuthorizingSslEngine(
      SSLEngine tls,
      PeerTrustManager trust,
      SecurityMode mode,
      Optional<ByteBuffer> discoveryReply,
      Consumer<String> onRefusal) {
    this.discoveryReply = discoveryReply;
    this.tls = tls;
    this.trust = trust;
    this.mode = mode;
    this.onRefusal = onRefusal;
    if (tls.getUseClientMode()) {
      state = mode.connectsWithTls() ? State.TLS : State.BEGINS_PLAIN;
    } else {
      state = State.UNDECIDED;
      if (discoveryReply.filter(ByteBuffer::hasRemaining).isPresent()) {
        // The empty string continues the handshake without ALPN.
        tls.setHandshakeApplicationProtocolSelector(
            (engine, offered) ->
                offered.contains(TlsContext.DISCOVERY_PROTOCOL)
                    ? TlsContext.DISCOVERY_PROTOCOL
                    : "");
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
      case TLS -> isDiscoveryReplyPending() ? HandshakeStatus.NEED_WRAP : tls.getHandshakeStatus();
    };
  }

  /** Whether the bytes are TLS records, and not passed on unchanged. */
  boolean isEncrypted() {
    return state == State.TLS;
  }

  Optional<CertificateSubject> untrustedClient() {
    return trust.untrustedClient();
  }

  private boolean isDiscoveryReplyPending() {
    return getsDiscoveryReply && discoveryReply.filter(ByteBuffer::hasRemaining).isPresent();
  }

  private SSLEngineResult sendDiscoveryReply(ByteBuffer to) throws SSLException {
    SSLEngineResult result = tls.wrap(discoveryReply.orElseThrow(), to);
    return new SSLEngineResult(result.getStatus(), getHandshakeStatus(), 0, result.bytesProduced());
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
          guarded(
              () ->
                  isDiscoveryReplyPending()
                      ? sendDiscoveryReply(to)
                      : tls.wrap(from, offset, length, to));
      case BEGINS_PLAIN, PLAIN -> {
        int bytes = 0;
        for (int i = offset; i < offset + length; i++) {
          bytes += ByteBuffers.move(from[i], to);
        }
        yield result(Status.OK, bytes);
      }
    };
  }

  @Override
  public SSLEngineResult unwrap(ByteBuffer from, ByteBuffer[] to, int offset, int length)
      throws SSLException {
    if (state == State.UNDECIDED && from.hasRemaining()) {
      detectProtocol(from.get(from.position()));
    }
    return switch (state) {
      case UNDECIDED -> result(Status.BUFFER_UNDERFLOW, 0);
      case OVER -> result(Status.CLOSED, 0);
      case TLS -> {
        SSLEngineResult opened = guarded(() -> tls.unwrap(from, to, offset, length));
        if (opened.bytesProduced() > 0 && !trust.isAuthenticated()) {
          throw refuse(TlsContext.NO_KEY);
        }
        if (opened.bytesProduced() > 0
            && discoveryReply.isPresent()
            && untrustedClient().isPresent()) {
          throw refuse(
              untrustedClient().orElseThrow() + " has sent a message that only nodes may send");
        }
        yield opened;
      }
      case BEGINS_PLAIN, PLAIN -> {
        Status idle = from.hasRemaining() ? Status.BUFFER_OVERFLOW : Status.BUFFER_UNDERFLOW;
        int bytes = ByteBuffers.move(from, to[offset]);
        yield result(bytes > 0 ? Status.OK : idle, bytes);
      }
    };
  }

  private void detectProtocol(byte first) throws SSLException {
    if (first == HANDSHAKE) {
      state = State.TLS;
    } else if (mode.acceptsPlaintext()) {
      state = State.BEGINS_PLAIN;
    } else {
      throw refuse(TlsContext.NO_KEY);
    }
  }

  private SSLEngineResult result(Status status, int bytes) {
    if (state == State.BEGINS_PLAIN && status == Status.OK) {
      state = State.PLAIN;
      return new SSLEngineResult(status, HandshakeStatus.FINISHED, bytes, bytes);
    }
    return new SSLEngineResult(status, getHandshakeStatus(), bytes, bytes);
  }

  private interface EngineOperation {
    SSLEngineResult run() throws SSLException;
  }

  private SSLEngineResult guarded(EngineOperation engineOperation) throws SSLException {
    if (trust.isAuthenticated() && trust.refusal().isPresent()) {
      throw refuse(trust.refusal().get());
    }
    try {
      SSLEngineResult result = engineOperation.run();
      if (result.getHandshakeStatus() == HandshakeStatus.FINISHED && trust.isAuthenticated()) {
        getsDiscoveryReply =
            untrustedClient().isPresent()
                || TlsContext.DISCOVERY_PROTOCOL.equals(tls.getApplicationProtocol());
      }
      return result;
    } catch (SSLException e) {
      trust.refusal().or(() -> TlsErrorMessages.of(e)).ifPresent(onRefusal);
      throw e;
    }
  }

  SSLException refuse(String reason) {
    state = State.OVER;
    onRefusal.accept(reason);
    return new SSLException(reason);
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
