package io.troupe.osd.replicaset;

import io.troupe.actors.id.NodeId;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The status that a member reports about its replica. It follows the {@link ReplicaWatermark} in
 * the reply to a read of segment 0; older releases send zeros in its place and ignore it.
 *
 * <pre>
 *   | version (u8) = 1 | health (u8) | busy (u8) | complete to (i64) | examined to (i64) |
 *   | bytes (i64) | awaited (u8) | each: node (16) |
 * </pre>
 *
 * @param healsItself false for an older release
 * @param isBusy whether clients use the member's disk
 */
public record ReplicaStatusReport(
    ReplicaWatermark state,
    boolean healsItself,
    Progress progress,
    ReplicaDiskHealthMonitor.State health,
    boolean isBusy) {
  private static final byte VERSION = 1;

  /**
   * How far a copy is healed.
   *
   * @param completeTo all referenced blocks below this location are durable here, or lost
   *     everywhere
   * @param examinedTo the same, except for blocks that only the awaited members may have
   * @param bytes how much the current or last index scan has covered
   */
  public record Progress(long completeTo, long examinedTo, Set<NodeId> awaited, long bytes) {
    static Progress to(long location) {
      return new Progress(location, location, Set.of(), 0);
    }
  }

  /** The report of a member that runs an older release. */
  public static ReplicaStatusReport ofOldRelease(ReplicaWatermark state) {
    return new ReplicaStatusReport(
        state, false, Progress.to(state.completeTo()), ReplicaDiskHealthMonitor.State.OK, false);
  }

  ReplicaStatusReport with(Progress other) {
    return new ReplicaStatusReport(state, healsItself, other, health, isBusy);
  }

  @SuppressWarnings("EnumOrdinal") // part of the format
  void encode(ByteBuffer out) {
    state.encode(out).put(VERSION).put((byte) health.ordinal()).put((byte) (isBusy ? 1 : 0));
    out.putLong(progress.completeTo).putLong(progress.examinedTo).putLong(progress.bytes);
    out.put((byte) progress.awaited.size());
    for (NodeId node : progress.awaited) {
      out.putLong(node.uuid().getMostSignificantBits())
          .putLong(node.uuid().getLeastSignificantBits());
    }
  }

  /** Empty for a release that has no {@link ReplicaWatermark} either. */
  static Optional<ReplicaStatusReport> decode(ByteBuffer in) {
    return ReplicaWatermark.decode(in)
        .map(s -> in.get() == VERSION ? decode(s, in) : ofOldRelease(s));
  }

  @SuppressWarnings("EnumOrdinal") // part of the format
  private static ReplicaStatusReport decode(ReplicaWatermark state, ByteBuffer in) {
    ReplicaDiskHealthMonitor.State health = ReplicaDiskHealthMonitor.State.values()[in.get()];
    boolean isBusy = in.get() != 0;
    long completeTo = in.getLong();
    long examinedTo = in.getLong();
    long bytes = in.getLong();
    Set<NodeId> awaited = new HashSet<>();
    for (int left = Byte.toUnsignedInt(in.get()); left > 0; left--) {
      awaited.add(new NodeId(new UUID(in.getLong(), in.getLong())));
    }
    return new ReplicaStatusReport(
        state, true, new Progress(completeTo, examinedTo, awaited, bytes), health, isBusy);
  }
}
