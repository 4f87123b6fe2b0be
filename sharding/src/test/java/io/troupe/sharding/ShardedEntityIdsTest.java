package io.troupe.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import java.util.UUID;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

final class ShardedEntityIdsTest {
  @Property(tries = 500)
  void idsRoundTrip(
      @ForAll long high, @ForAll long low, @ForAll long inode, @ForAll("partitions") int number) {
    UUID uuid = new UUID(high, low);
    VolumeId volume = new VolumeId(uuid);
    PartitionId partition = new PartitionId(volume, number);
    FileId file = new FileId(volume, inode);
    OsdId osd = OsdId.of(new NodeId(uuid));
    LeasedResourceId cell = LeasedResourceId.ofPartition(partition);

    assertThat(ShardedEntityIds.volume(ShardedEntityIds.volume(partition, osd.node())))
        .isEqualTo(partition);
    assertThat(ShardedEntityIds.file(ShardedEntityIds.file(file, osd.node()))).isEqualTo(file);
    assertThat(ShardedEntityIds.shard(ShardedEntityIds.dir(osd.node()))).isEqualTo(osd.toString());
    assertThat(ShardedEntityIds.replica(ShardedEntityIds.replica(osd, osd.node(), file)))
        .isEqualTo(new ShardedEntityIds.ReplicaId(osd, file));
    OsdId set = OsdId.ofSet(7);
    assertThat(ShardedEntityIds.replica(ShardedEntityIds.replica(set, osd.node(), file)))
        .isEqualTo(new ShardedEntityIds.ReplicaId(set, file));
    assertThat(ShardedEntityIds.lease(ShardedEntityIds.lease(osd.node(), cell)))
        .isEqualTo(new ShardedEntityIds.LeaseId(osd.node(), cell));
  }

  @net.jqwik.api.Provide
  net.jqwik.api.Arbitrary<Integer> partitions() {
    return net.jqwik.api.Arbitraries.integers().between(0, 65_535);
  }

  @Property(tries = 500)
  void fileSharesShardWithItsPartition(@ForAll long high, @ForAll long inode) {
    FileId file = new FileId(new VolumeId(new UUID(high, 1)), inode);
    NodeId node = new NodeId(new UUID(high, 2));

    assertThat(ShardedEntityIds.shard(ShardedEntityIds.file(file, node)))
        .isEqualTo(ShardedEntityIds.shard(ShardedEntityIds.volume(file.partition(), node)));
  }

  @Test
  void refusesAnIdOfOnePart() {
    assertThatThrownBy(() -> ShardedEntityIds.file("alone"))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> ShardedEntityIds.volume("nodeless"))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
