package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.sharding.group.GroupLeadershipTerm;
import io.troupe.sharding.group.GroupMasterLease;
import io.troupe.sharding.group.ReplicationGroup;
import java.time.Instant;
import org.junit.jupiter.api.Test;

final class PartitionLeadershipTest {
  private static final MasterEpoch EPOCH = new MasterEpoch(7);
  private static final Instant LEASE_END = Instant.ofEpochSecond(10);

  private Instant now = Instant.EPOCH;

  private PartitionLeadership leadershipOf(ReplicationGroup group) {
    return new PartitionLeadership(new GroupLeadershipTerm(() -> group, () -> now), () -> now);
  }

  @Test
  void soleMemberShowsItsLeaseEpochButWritesInEpochOne() {
    PartitionLeadership sole = leadershipOf(ReplicationGroup.SOLE);
    assertThat(sole.epoch()).isEqualTo(MasterEpoch.NONE);

    sole.onLeaseGranted(EPOCH, LEASE_END);

    assertThat(sole.epoch()).isEqualTo(EPOCH);
    assertThat(sole.logEpoch()).isEqualTo(new MasterEpoch(1));
  }

  @Test
  void soleMemberNeedsItsLeaseOnlyForChanges() {
    PartitionLeadership sole = leadershipOf(ReplicationGroup.SOLE);
    sole.onLeaseGranted(EPOCH, LEASE_END);
    assertThat(sole.mayChange()).isTrue();

    now = LEASE_END.minusSeconds(1);
    assertThat(sole.mayChange()).isFalse();

    sole.onLeaseGranted(EPOCH, Instant.MAX);
    sole.onLeaseLost();
    assertThat(sole.mayChange()).isFalse();
    assertThat(sole.mayRead()).isTrue();
  }

  @Test
  void masterOfALogNeedsItsLeaseForReadsToo() {
    PartitionLeadership master = leadershipOf(() -> new GroupMasterLease(EPOCH, LEASE_END));
    assertThat(master.epoch()).isEqualTo(EPOCH);
    assertThat(master.logEpoch()).isEqualTo(EPOCH);
    assertThat(master.mayChange()).isTrue();

    now = LEASE_END;

    assertThat(master.mayChange()).isFalse();
    assertThat(master.mayRead()).isFalse();
  }
}
