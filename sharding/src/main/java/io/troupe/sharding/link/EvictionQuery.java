package io.troupe.sharding.link;

import io.troupe.actors.security.TlsContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongPredicate;

/**
 * Asks a node whether its cluster has evicted the caller. The query is the greeting of a new
 * connection, because after a long outage Artery's connections may be stalled or quarantined.
 *
 * <pre>
 * greeting   0 cluster uuid | 16 process i64
 * reply      {@link NodeHandshakeInfo} | evicted u8
 * </pre>
 *
 * A node that does not know the query ignores the greeting and sends no last byte, which means no.
 *
 * @param process the caller's unique id in Pekko's member list
 */
public record EvictionQuery(UUID cluster, long process) {
  private static final int BYTES = 24;

  /** Returns whether the node at this address says that the caller was evicted. Blocks. */
  public boolean ask(InetSocketAddress node, TlsContext tlsContext) throws IOException {
    byte[] greeting =
        ByteBuffer.allocate(BYTES)
            .putLong(cluster.getMostSignificantBits())
            .putLong(cluster.getLeastSignificantBits())
            .putLong(process)
            .array();
    byte[] reply =
        ClientRequestConnection.exchangeGreeting(
            node, tlsContext, greeting, Thread::startVirtualThread);
    return saysEvicted(reply);
  }

  /** Reads the last byte, because later releases may append fields to the handshake. */
  static boolean saysEvicted(byte[] reply) throws IOException {
    return reply.length > NodeHandshakeInfo.decode(reply).encode().length
        && reply[reply.length - 1] == 1;
  }

  /**
   * Returns the reply to any greeting: the handshake, followed by the verdict if the greeting is a
   * query.
   */
  static byte[] reply(byte[] greeting, NodeHandshakeInfo node, LongPredicate isEvicted) {
    byte[] handshake = node.encode();
    if (greeting.length != BYTES) {
      return handshake;
    }
    ByteBuffer in = ByteBuffer.wrap(greeting);
    boolean isSameCluster =
        node.cluster().equals(Optional.of(new UUID(in.getLong(), in.getLong())));
    byte[] reply = Arrays.copyOf(handshake, handshake.length + 1);
    reply[handshake.length] = (byte) (isSameCluster && isEvicted.test(in.getLong()) ? 1 : 0);
    return reply;
  }
}
