package io.troupe.sharding.link;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.Consumer;

/** A node's end of a {@link ClientRequestConnection}. */
public record ServerRequestConnection(FramedConnection connection) {
  /** Sends an unsolicited message to the client. */
  public void push(byte[] message) {
    send(ClientRequestConnection.PUSH, message);
  }

  /** Replies to the client's greeting, and returns the receiver of its requests. */
  public Consumer<byte[]> admit(byte[] reply, ClientRequestHandler handler) {
    connection.send(LengthPrefixedFrameCodec.encode(reply));
    return message -> received(message, handler);
  }

  private void received(byte[] message, ClientRequestHandler handler) {
    ByteBuffer header = ByteBuffer.wrap(message);
    long number = header.getLong();
    Duration limit = Duration.ofMillis(header.getInt());
    if (number == ClientRequestConnection.PING) {
      send(number, new byte[0]);
    } else {
      byte[] request = Arrays.copyOfRange(message, header.position(), message.length);
      handler.handle(request, limit, reply -> send(number, reply));
    }
  }

  private void send(long number, byte[] message) {
    connection.send(LengthPrefixedFrameCodec.encode(number, message));
  }
}
