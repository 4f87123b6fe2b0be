package io.troupe.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class ShardOwnerResolverTest {
  private static final NodeId OWNER = new NodeId(new UUID(0, 1));
  private static final NodeId OTHER = new NodeId(new UUID(0, 2));
  private static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(5, 5)), 0);

  private static Set<String> roles(NodeId node, String... more) {
    Set<String> roles = new java.util.HashSet<>(List.of(more));
    roles.add(ShardOwnerResolver.nodeRole(node));
    return roles;
  }

  @Test
  void anEntityBelongsToTheNodeInItsName() {
    for (String id :
        List.of(
            ShardedEntityIds.volume(PARTITION, OWNER),
            ShardedEntityIds.dir(OWNER),
            ShardedEntityIds.replica(OsdId.of(OWNER), OWNER, new FileId(PARTITION.volume(), 7)),
            ShardedEntityIds.lease(OWNER, LeasedResourceId.ofPartition(PARTITION)))) {
      var owner = ShardOwnerResolver.ownerOf(ShardedEntityIds.shard(id));
      assertThat(owner.test(roles(OWNER, "mrc"))).isTrue();
      assertThat(owner.test(roles(OTHER, "mrc"))).isFalse();
    }
  }

  @Test
  void rolesEncodeNodeId() {
    assertThat(ShardOwnerResolver.nodeOf(roles(OWNER, "dir"))).contains(OWNER);
    assertThat(ShardOwnerResolver.nodeOf(Set.of("dir"))).isEmpty();
  }
}
