package io.troupe.actors.replica;

import io.troupe.actors.id.NodeId;
import java.util.List;
import java.util.Optional;

/**
 * The state of a coded replica set, as its master sees it. Sizes are those of file data, unless
 * they say otherwise.
 *
 * @param waitingBytes data that is stored in copies; may include data that was deleted in the last
 *     minutes
 * @param codedBytes data that is stored in stripes
 * @param degradedBytes the part of it with a missing, corrupt or unreachable shard
 * @param unreadableBytes the size of the stripes in which too many shards are bad; some of their
 *     blocks may still be readable
 * @param spareShards how many more OSDs every stripe can lose; negative if one has lost too many
 * @param shards the raw space on each OSD, including shards that are being written
 * @param openSegment the segment that takes new writes
 * @param codedBelow segments with lower numbers were coded, and their dead space reclaimed, in the
 *     last complete pass
 * @param blocked why coding, rebuilding or draining makes no progress, with the remedy
 */
public record CodingStatus(
    long waitingBytes,
    long codedBytes,
    long degradedBytes,
    long unreadableBytes,
    int spareShards,
    List<ShardUsage> shards,
    int openSegment,
    int codedBelow,
    Optional<String> blocked) {
  /**
   * The size of a set's shards on one OSD.
   *
   * @param isOnline whether the status counts the OSD as online. A busy master reports an older
   *     state
   */
  public record ShardUsage(NodeId osd, long bytes, boolean isOnline) {}

  public CodingStatus {
    shards = List.copyOf(shards);
  }

  public CodingStatus withOpenSegment(int segment) {
    return new CodingStatus(
        waitingBytes,
        codedBytes,
        degradedBytes,
        unreadableBytes,
        spareShards,
        shards,
        segment,
        codedBelow,
        blocked);
  }
}
