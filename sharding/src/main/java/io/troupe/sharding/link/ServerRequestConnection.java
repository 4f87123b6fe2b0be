package io.troupe.sharding.link;

import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.TlsContext;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** A node's end of a {@link ClientRequestConnection}. */
final class ServerRequestConnection implements TcpLinkListener.AcceptedLink {
  /** Decides on a client's first message; an empty result ends the connection. */
  interface Admission {
    Optional<Admitted> admit(
        byte[] greeting, Optional<CertificateSubject> untrustedClient, Consumer<byte[]> push);
  }

  /** The reply to the greeting, and the handler of all later messages. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Admitted(byte[] reply, LegacyRequestServer.Handler handler) {}

  private final DuplexConnection duplexConnection;
  private final Admission admission;
  private volatile Optional<LegacyRequestServer.Handler> handler = Optional.empty();

  ServerRequestConnection(
      SocketChannel channel,
      TlsContext tlsContext,
      int maxMessageBytes,
      Admission admission,
      Consumer<TcpLinkListener.AcceptedLink> onClosed,
      Executor blocking)
      throws IOException {
    this.admission = admission;
    this.duplexConnection =
        new DuplexConnection(
            channel,
            tlsContext::acceptingUntrusted,
            maxMessageBytes,
            "requests",
            this::received,
            () -> onClosed.accept(this),
            blocking);
  }

  @Override
  public void start() {
    duplexConnection.start();
  }

  private void received(byte[] message) {
    if (handler.isEmpty()) {
      onGreeting(message);
      return;
    }
    ByteBuffer request = ByteBuffer.wrap(message);
    long number = request.getLong();
    Duration limit = Duration.ofMillis(request.getInt());
    if (number == ClientRequestConnection.PING) {
      duplexConnection.send(LengthPrefixedFrameCodec.encode(number, new byte[0]));
      return;
    }
    handler
        .get()
        .handle(
            Arrays.copyOfRange(message, request.position(), message.length),
            limit,
            answer -> duplexConnection.send(LengthPrefixedFrameCodec.encode(number, answer)));
  }

  private void onGreeting(byte[] greeting) {
    Optional<Admitted> admitted =
        admission.admit(
            greeting,
            duplexConnection.untrustedClient(),
            news ->
                duplexConnection.send(
                    LengthPrefixedFrameCodec.encode(ClientRequestConnection.PUSH, news)));
    handler = admitted.map(Admitted::handler);
    admitted.ifPresentOrElse(
        a -> duplexConnection.send(LengthPrefixedFrameCodec.encode(a.reply())), this::close);
  }

  @Override
  public boolean isGreeted() {
    return handler.isPresent();
  }

  @Override
  public void close() {
    duplexConnection.close();
  }
}
