package io.troupe.osd.replicaset;

import io.troupe.osd.store.SegmentDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The identity and the watermark of a member's replica. The watermark is stored in the file "mark"
 * next to the segments, so that a restore from a backup rolls both back. The member advances it,
 * and so does a master of an older release.
 *
 * <pre>
 * on disk      | generation i64 | complete to i64 |
 * on the wire  | version u8 | replica id i64 | incarnation i64 | generation i64 | complete to i64 |
 * </pre>
 *
 * @param replicaId see {@link ReplicaInstanceId}
 * @param incarnation the incarnation of the member's process
 * @param generation increases with each update under any master; 0 if there is no watermark
 * @param completeTo the replica has all blocks below this location
 * @param supportsWatermarks false for releases without watermarks
 */
public record ReplicaWatermark(
    long replicaId,
    long incarnation,
    long generation,
    long completeTo,
    boolean supportsWatermarks) {
  private static final String NOTE = "mark";
  private static final byte VERSION = 1;

  /** The size on the wire. */
  static final int BYTES = 1 + 4 * Long.BYTES;

  /** Returns the state of a member whose release has no watermarks. */
  static ReplicaWatermark withoutWatermark(long replicaId) {
    return new ReplicaWatermark(replicaId, 0, 0, 0, false);
  }

  /** Reads the current state from the disk. */
  public static ReplicaWatermark of(SegmentDisk disk, long incarnation) throws IOException {
    long replicaId = ReplicaInstanceId.of(disk);
    byte[] none = new byte[2 * Long.BYTES];
    ByteBuffer mark =
        ByteBuffer.wrap(disk.readNote(NOTE).filter(n -> n.length == none.length).orElse(none));
    return new ReplicaWatermark(replicaId, incarnation, mark.getLong(), mark.getLong(), true);
  }

  /**
   * Durably stores a new watermark by compare-and-set, because a deposed master may still send
   * updates.
   *
   * @param seen the state that the update is based on
   * @throws IOException also if the state has changed since
   */
  public static void advance(LocalReplicaDisk disk, ReplicaWatermark seen, ReplicaWatermark next)
      throws IOException {
    synchronized (disk.watermarkLock()) {
      if (!of(disk, disk.incarnation()).equals(seen)) {
        throw new IOException(
            "cannot advance the replica's recovery watermark: it was changed concurrently");
      }
      disk.writeNote(
          NOTE,
          ByteBuffer.allocate(2 * Long.BYTES)
              .putLong(next.generation)
              .putLong(next.completeTo)
              .array());
    }
  }

  /** The next generation, with another watermark. */
  ReplicaWatermark withWatermark(long to) {
    return new ReplicaWatermark(replicaId, incarnation, generation + 1, to, supportsWatermarks);
  }

  /** Whether this copy has kept everything that it confirmed in the other state. */
  boolean follows(ReplicaWatermark before) {
    return replicaId == before.replicaId
        && incarnation == before.incarnation
        && generation >= before.generation
        && completeTo >= before.completeTo;
  }

  ByteBuffer encode(ByteBuffer out) {
    return out.put(VERSION)
        .putLong(replicaId)
        .putLong(incarnation)
        .putLong(generation)
        .putLong(completeTo);
  }

  /** Returns empty for the zeros that an older release sends. */
  static Optional<ReplicaWatermark> decode(ByteBuffer in) {
    return in.remaining() >= BYTES && in.get() == VERSION
        ? Optional.of(
            new ReplicaWatermark(in.getLong(), in.getLong(), in.getLong(), in.getLong(), true))
        : Optional.empty();
  }
}
