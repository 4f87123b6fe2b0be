package io.troupe.osd.coding;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.id.NodeId;
import io.troupe.transport.ReadRedirect;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * A coded segment. Its live blocks are laid end to end and cut into K data shards of equal size;
 * zeros pad the last ones. A {@link StripeContents} says which blocks they are.
 *
 * <pre>
 *   | format 1 (u8) | K (u8) | M (u8) | damaged (u8) | generation (i32) | blocks (i32) | verified at (i64) |
 *   | each shard: OSD (16) | file (i32) |
 * </pre>
 *
 * @param generation changes when the segment is coded again, but not when a shard is rebuilt
 * @param shards the data shards, followed by P and Q
 * @param verifiedAtMillis when the stripe was written or last scrubbed, in milliseconds since 1970
 * @param isDamaged whether some range has fewer than K good shards
 */
public record Stripe(
    int segment,
    ErasureCode code,
    int generation,
    int blocks,
    List<Shard> shards,
    long verifiedAtMillis,
    boolean isDamaged) {
  static final int BLOCK = ReadRedirect.BLOCK;

  /**
   * The range of a shard that one checksum covers, and so the smallest that can be reconstructed.
   */
  static final int CHUNK = 64 << 10;

  /**
   * The range of each shard that is read or written at a time: the largest request of an object
   * stream.
   */
  static final int ROW = ReadRedirect.PART;

  private static final byte FORMAT = 1;
  private static final int HEADER_BYTES = 20;
  private static final int BYTES_PER_SHARD = 20;

  /**
   * A shard's file.
   *
   * @param file positive, and used only once in a set
   */
  public record Shard(NodeId osd, int file) {}

  public Stripe {
    shards = List.copyOf(shards);
  }

  static int shardBlocks(ErasureCode code, int blocks) {
    return Math.ceilDiv(blocks, code.dataShards());
  }

  int shardBlocks() {
    return shardBlocks(code, blocks);
  }

  long shardBytes() {
    return (long) shardBlocks() * BLOCK;
  }

  /** Returns all shards as a bit set. */
  int allShards() {
    return (1 << code.shards()) - 1;
  }

  Stripe withShards(List<Shard> others, boolean damaged) {
    return new Stripe(segment, code, generation, blocks, others, verifiedAtMillis, damaged);
  }

  Stripe verified(long millis, boolean damaged) {
    return new Stripe(segment, code, generation, blocks, shards, millis, damaged);
  }

  byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + BYTES_PER_SHARD * shards.size());
    out.put(FORMAT)
        .put((byte) code.dataShards())
        .put((byte) code.parityShards())
        .put((byte) (isDamaged ? 1 : 0));
    out.putInt(generation).putInt(blocks).putLong(verifiedAtMillis);
    for (Shard shard : shards) {
      out.putLong(shard.osd.uuid().getMostSignificantBits())
          .putLong(shard.osd.uuid().getLeastSignificantBits())
          .putInt(shard.file);
    }
    return out.array();
  }

  static Stripe decode(int segment, byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    byte format = in.get();
    if (format != FORMAT) {
      throw new IllegalStateException(
          "the stripe of segment " + segment + " has unsupported format " + format);
    }
    ErasureCode code = new ErasureCode(in.get(), in.get());
    boolean isDamaged = in.get() != 0;
    int generation = in.getInt();
    int blocks = in.getInt();
    long verifiedAtMillis = in.getLong();
    List<Shard> shards = new ArrayList<>();
    for (int i = 0; i < code.shards(); i++) {
      shards.add(new Shard(new NodeId(new UUID(in.getLong(), in.getLong())), in.getInt()));
    }
    return new Stripe(segment, code, generation, blocks, shards, verifiedAtMillis, isDamaged);
  }
}
