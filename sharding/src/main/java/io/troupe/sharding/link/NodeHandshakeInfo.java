package io.troupe.sharding.link;

import io.troupe.actors.id.NodeId;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A node's first message on a client link, sent after the client has been authenticated.
 *
 * <pre>
 *   0 node uuid | 16 cluster uuid, or zeros | 32 serves u8 | 33 length i32 | 37 waitsFor, UTF-8
 * </pre>
 *
 * Later releases may append fields.
 *
 * @param cluster empty while the node does not know its cluster's id
 * @param serves whether the node accepts requests on this connection
 * @param waitsFor what a starting node is waiting for, as text for the operator; empty if nothing
 */
public record NodeHandshakeInfo(
    NodeId node, Optional<UUID> cluster, boolean serves, String waitsFor) {
  private static final UUID UNKNOWN = new UUID(0, 0);
  private static final int FIXED_BYTES = 37;

  byte[] encode() {
    byte[] text = waitsFor.getBytes(StandardCharsets.UTF_8);
    ByteBuffer out = ByteBuffer.allocate(FIXED_BYTES + text.length);
    for (UUID id : List.of(node.uuid(), cluster.orElse(UNKNOWN))) {
      out.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
    }
    out.put((byte) (serves ? 1 : 0)).putInt(text.length).put(text);
    return out.array();
  }

  static NodeHandshakeInfo decode(byte[] message) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(message);
    try {
      return new NodeHandshakeInfo(
          new NodeId(new UUID(in.getLong(), in.getLong())),
          Optional.of(new UUID(in.getLong(), in.getLong())).filter(id -> !id.equals(UNKNOWN)),
          in.get() != 0,
          new String(message, FIXED_BYTES, in.getInt(), StandardCharsets.UTF_8));
    } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
      throw new IOException("the peer is not a Troupe node", e);
    }
  }
}
