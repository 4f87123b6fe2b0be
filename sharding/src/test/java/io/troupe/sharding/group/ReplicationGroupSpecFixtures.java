package io.troupe.sharding.group;

import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.NodeId;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.group.ReplicationGroupId;
import java.time.Duration;
import java.util.List;

/** Creates {@link ReplicationGroupSpec} instances with defaults for tests. */
public final class ReplicationGroupSpecFixtures {
  private ReplicationGroupSpecFixtures() {}

  public static ReplicationGroupSpec create(
      ReplicationGroupId id,
      LeasedResourceId cell,
      List<NodeId> first,
      GroupRanges ranges,
      Duration lease) {
    return new ReplicationGroupSpec(
        id, cell.name(), cell, ReplicationGroupSpec.StartMode.EMPTY, first, ranges, lease);
  }
}
