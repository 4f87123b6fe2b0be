package io.troupe.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.NodeId;
import io.troupe.lsm.group.ReplicationGroupId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class MasterLocationCacheTest {
  private static final ReplicationGroupId GROUP = new ReplicationGroupId(5);
  private static final NodeId A = new NodeId(new UUID(0, 1));
  private static final NodeId B = new NodeId(new UUID(0, 2));
  private static final List<NodeId> MEMBERS = List.of(A, B);

  private final List<ReplicationGroupId> asked = new ArrayList<>();
  private long now = Long.MAX_VALUE - 1_000_000; // overflows during the test
  private final MasterLocationCache masters = new MasterLocationCache(() -> now);

  @BeforeEach
  void begin() {
    masters.setLookUp(
        (group, members) -> {
          assertThat(members).isEqualTo(MEMBERS);
          asked.add(group);
        });
  }

  private void advance(Duration time) {
    now += time.toNanos();
  }

  @Test
  void pollsMembersOfUnknownGroup() {
    assertThat(masters.of(GROUP, MEMBERS)).isEmpty();
    assertThat(masters.of(GROUP, MEMBERS)).isEmpty();
    assertThat(asked).containsExactly(GROUP);

    advance(Duration.ofMillis(25));
    assertThat(masters.of(GROUP, MEMBERS)).isEmpty();
    assertThat(asked).hasSize(2);
  }

  @Test
  void cachesMasterAndKeepsPolling() {
    var unused = masters.of(GROUP, MEMBERS);
    masters.onMasterAnnounced(GROUP, A, 7);

    assertThat(masters.of(GROUP, MEMBERS)).contains(A);
    assertThat(asked).hasSize(1);
    advance(Duration.ofMillis(350));
    assertThat(masters.of(GROUP, MEMBERS)).contains(A);
    assertThat(asked).hasSize(2);
  }

  @Test
  void silentMasterExpires() {
    var unused = masters.of(GROUP, MEMBERS);
    masters.onMasterAnnounced(GROUP, A, 7);

    advance(Duration.ofMillis(2_100));

    assertThat(masters.of(GROUP, MEMBERS)).isEmpty();
  }

  @Test
  void olderEpochIsIgnored() {
    var unused = masters.of(GROUP, MEMBERS);
    masters.onMasterAnnounced(GROUP, A, 7);
    masters.onMasterAnnounced(GROUP, B, 9);
    masters.onMasterAnnounced(GROUP, A, 7);

    assertThat(masters.of(GROUP, MEMBERS)).contains(B);
  }

  @Test
  void olderEpochIsAcceptedAfterRestore() {
    var unused = masters.of(GROUP, MEMBERS);
    masters.onMasterAnnounced(GROUP, A, 12);

    advance(Duration.ofSeconds(9));
    masters.onMasterAnnounced(GROUP, B, 9);
    assertThat(masters.of(GROUP, MEMBERS)).isEmpty();

    advance(Duration.ofSeconds(2));
    masters.onMasterAnnounced(GROUP, B, 9);
    assertThat(masters.of(GROUP, MEMBERS)).contains(B);
  }

  @Test
  void doesNotCacheUnusedGroups() {
    masters.onMasterAnnounced(GROUP, A, 7);

    assertThat(masters.of(GROUP, MEMBERS)).isEmpty();
  }
}
