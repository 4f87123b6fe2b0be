package io.troupe.sharding.security;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.Security;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.UUID;

/**
 * All that a guest learns at the port of the cluster, and the node's word alone: where it has its
 * gate.
 *
 * <pre>
 *   0 node uuid | 16 port i32
 * </pre>
 */
public record Signpost(NodeId node, int port) {
  private static final int BYTES = 20;
  private static final Duration LIMIT = Duration.ofSeconds(5);

  public byte[] encode() {
    return ByteBuffer.allocate(BYTES)
        .putLong(node.uuid().getMostSignificantBits())
        .putLong(node.uuid().getLeastSignificantBits())
        .putInt(port)
        .array();
  }

  /** That of the node at {@code host:port}; blocks for some seconds. */
  public static Signpost read(String hostPort, Security security) throws IOException {
    try (Call call = Call.to(hostPort, security.trust(), security.key(), LIMIT)) {
      DataInputStream in = new DataInputStream(call.socket().getInputStream());
      return new Signpost(new NodeId(new UUID(in.readLong(), in.readLong())), in.readInt());
    }
  }
}
