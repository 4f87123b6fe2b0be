package io.troupe.osd.store;

import io.troupe.actors.id.NodeId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/**
 * The record by which the master of a set tells the members how far their index is final. Release
 * 0.2 replicates it without reading it, and 0.3 ignores its last field.
 *
 * <pre>
 *   | format (u8) = 1 | settled (i64) | bytes (i64) | members (u8) | each: node (16) | token (i64) |
 *   | masterStart (i64) |
 * </pre>
 *
 * @param settled no later commit adds a reference to a block below this location
 * @param bytes the size of all referenced blocks, which saves the next master from counting them
 * @param rejoinTokens for each member a token that changes when the member returns from an absence
 * @param masterStart the first location that this master allocates; 0 from a master of release 0.3
 */
public record ReplicaHealingCheckpoint(
    long settled, long bytes, Map<NodeId, Long> rejoinTokens, long masterStart) {
  static final byte[] KEY = "checkpoint".getBytes(StandardCharsets.US_ASCII);
  private static final byte FORMAT = 1;

  public ReplicaHealingCheckpoint {
    rejoinTokens = Map.copyOf(rejoinTokens);
  }

  byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(2 + (3 + 3 * rejoinTokens.size()) * Long.BYTES);
    out.put(FORMAT).putLong(settled).putLong(bytes).put((byte) rejoinTokens.size());
    rejoinTokens.forEach(
        (node, token) ->
            out.putLong(node.uuid().getMostSignificantBits())
                .putLong(node.uuid().getLeastSignificantBits())
                .putLong(token));
    return out.putLong(masterStart).array();
  }

  static ReplicaHealingCheckpoint decode(byte[] record) {
    ByteBuffer in = ByteBuffer.wrap(record);
    byte format = in.get();
    if (format != FORMAT) {
      throw new IllegalStateException(
          "the checkpoint of a replica set has unsupported format " + format);
    }
    long settled = in.getLong();
    long bytes = in.getLong();
    Map<NodeId, Long> rejoinTokens = new HashMap<>();
    for (int left = Byte.toUnsignedInt(in.get()); left > 0; left--) {
      rejoinTokens.put(new NodeId(new UUID(in.getLong(), in.getLong())), in.getLong());
    }
    return new ReplicaHealingCheckpoint(
        settled, bytes, rejoinTokens, in.hasRemaining() ? in.getLong() : 0);
  }
}
