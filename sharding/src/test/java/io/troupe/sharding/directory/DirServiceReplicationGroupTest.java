package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.NodeId;
import io.troupe.sharding.group.ReplicationGroupSpec.StartMode;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class DirServiceReplicationGroupTest {
  private static final NodeId SELF = new NodeId(new UUID(0, 1));
  private static final List<NodeId> THREE =
      List.of(SELF, new NodeId(new UUID(0, 2)), new NodeId(new UUID(0, 3)));

  @Test
  void nodeThatLostStateJoinsAsNewMember() {
    assertThat(DirServiceReplicationGroup.startMode(false, false, SELF, THREE))
        .isEqualTo(Optional.of(StartMode.EMPTY));
    assertThat(DirServiceReplicationGroup.startMode(false, true, SELF, THREE))
        .isEqualTo(Optional.of(StartMode.JOINING));
  }
}
