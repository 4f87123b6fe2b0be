package io.troupe.node;

import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ReplicaSet;
import java.util.List;

/** Creates {@link ReplicaSet} instances with defaults for tests. */
public final class ReplicaSetFixtures {
  private ReplicaSetFixtures() {}

  public static ReplicaSet create(int number, PartitionRecord keepers) {
    return new ReplicaSet(number, keepers, false, List.of(), 0);
  }
}
