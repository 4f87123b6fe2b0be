package io.troupe.sharding.link;

import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Security;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** A node's end of a {@link RequestLink}. */
final class ServedLink implements Listener.Taken {
  /** Decides on a client's first message; an empty result ends the connection. */
  interface Admission {
    Optional<Admitted> admit(byte[] greeting, Optional<Bearer> guest, Consumer<byte[]> tell);
  }

  /** The reply to the greeting, and the handler of all later messages. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Admitted(byte[] reply, RequestServer.Handler handler) {}

  private final Exchange exchange;
  private final Admission admission;
  private volatile Optional<RequestServer.Handler> handler = Optional.empty();

  ServedLink(
      SocketChannel channel,
      Security security,
      int maxMessageBytes,
      Admission admission,
      Consumer<Listener.Taken> ended,
      Executor blocking)
      throws IOException {
    this.admission = admission;
    this.exchange =
        new Exchange(
            channel,
            security::acceptingGuests,
            maxMessageBytes,
            "requests",
            this::received,
            () -> ended.accept(this),
            blocking);
  }

  @Override
  public void start() {
    exchange.start();
  }

  private void received(byte[] message) {
    if (handler.isEmpty()) {
      greeted(message);
      return;
    }
    ByteBuffer request = ByteBuffer.wrap(message);
    long number = request.getLong();
    Duration limit = Duration.ofMillis(request.getInt());
    if (number == RequestLink.PING) {
      exchange.send(Frames.of(number, new byte[0]));
      return;
    }
    handler
        .get()
        .handle(
            Arrays.copyOfRange(message, request.position(), message.length),
            limit,
            answer -> exchange.send(Frames.of(number, answer)));
  }

  private void greeted(byte[] greeting) {
    Optional<Admitted> admitted =
        admission.admit(
            greeting,
            exchange.guest(),
            news -> exchange.send(Frames.of(RequestLink.UNASKED, news)));
    handler = admitted.map(Admitted::handler);
    admitted.ifPresentOrElse(a -> exchange.send(Frames.of(a.reply())), this::close);
  }

  @Override
  public boolean isGreeted() {
    return handler.isPresent();
  }

  @Override
  public void close() {
    exchange.close();
  }
}
