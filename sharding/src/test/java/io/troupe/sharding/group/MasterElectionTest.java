package io.troupe.sharding.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.LeaseReply;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class MasterElectionTest {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final NodeId SELF = new NodeId(new UUID(0, 1));
  private static final NodeId OTHER = new NodeId(new UUID(0, 2));

  private final MasterElection lease = new MasterElection(SELF, bound -> 0);

  private List<MasterElection.Effect> granted(long epoch, int untilSeconds) {
    return lease.onLeaseReply(
        1,
        new LeaseReply.Granted(
            new LeasedResourceId("group"), new MasterEpoch(epoch), NOW.plusSeconds(untilSeconds)),
        NOW);
  }

  @Test
  void lateRenewalDoesNotReviveReleasedLease() {
    lease.onMembershipCommitted(1, List.of(SELF, OTHER), NOW);
    granted(7, 3);
    lease.onLogServing(1, NOW);
    assertThat(lease.mastership().isValid(NOW)).isTrue();
    lease.stepDown(Optional.empty(), NOW);

    assertThat(granted(7, 4)).isEmpty();
    assertThat(lease.mastership().isValid(NOW)).isFalse();

    assertThat(granted(8, 5)).contains(new MasterElection.Effect.Lead());
    assertThat(lease.mastership().isValid(NOW)).isTrue();
  }

  private static MasterElection.MemberState withMasterContact(boolean master) {
    return new MasterElection.MemberState(true, master, false, Optional.empty());
  }

  @Test
  void waitingMemberConfirmsAndRepeatsLostRequest() {
    lease.onMembershipCommitted(1, List.of(SELF, OTHER), NOW);

    assertThat(lease.tick(withMasterContact(false), NOW.plusSeconds(1))).isEmpty();
    assertThat(lease.tick(withMasterContact(false), NOW.plusSeconds(6)))
        .containsExactly(new MasterElection.Effect.Confirm());

    lease.onLeaseReply(
        1,
        new LeaseReply.Lost(new LeasedResourceId("group"), MasterEpoch.NONE),
        NOW.plusSeconds(6));
    assertThat(lease.tick(withMasterContact(false), NOW.plusSeconds(7)))
        .hasOnlyElementsOfType(MasterElection.Effect.Hold.class)
        .hasSize(1);
  }

  @Test
  void memberWithStalledDiskDoesNotRequestLease() {
    lease.onMembershipCommitted(1, List.of(SELF, OTHER), NOW);
    granted(7, 3);
    lease.stepDown(Optional.of(OTHER), NOW);
    var stuck = new MasterElection.MemberState(true, false, true, Optional.empty());

    assertThat(lease.tick(stuck, NOW.plusSeconds(60))).isEmpty();
    assertThat(lease.tick(withMasterContact(false), NOW.plusSeconds(61)))
        .hasOnlyElementsOfType(MasterElection.Effect.Hold.class);
  }

  @Test
  void memberDoesNotSearchWhileMasterIsActive() {
    lease.onMembershipCommitted(1, List.of(SELF, OTHER), NOW);
    lease.onLeaseReply(1, new LeaseReply.Outdated(new LeasedResourceId("group"), 2), NOW);

    assertThat(lease.tick(withMasterContact(true), NOW.plusSeconds(4))).isEmpty();

    lease.onLeaseReply(
        1, new LeaseReply.Outdated(new LeasedResourceId("group"), 2), NOW.plusSeconds(4));
    assertThat(lease.tick(withMasterContact(false), NOW.plusSeconds(7)))
        .contains(new MasterElection.Effect.SearchForMaster());
  }

  @Test
  void leaseIsRequestedAgainAfterClockIsSetBack() {
    lease.onMembershipCommitted(1, List.of(SELF, OTHER), NOW.plusSeconds(3600));
    lease.tick(withMasterContact(false), NOW.plusSeconds(3600));
    granted(7, 3603);
    lease.onLogServing(1, NOW.plusSeconds(3600));

    List<MasterElection.Effect> effects = lease.tick(withMasterContact(false), NOW);

    assertThat(lease.mastership().isValid(NOW)).isFalse();
    assertThat(effects).hasAtLeastOneElementOfType(MasterElection.Effect.Hold.class);
  }

  @Test
  void aNewViewWaitsOnlyForTheEarliestMajority() {
    NodeId restarted = new NodeId(new UUID(0, 3));
    LeasedResourceId cell = new LeasedResourceId("group");
    lease.onMembershipCommitted(2, List.of(SELF, OTHER, restarted), NOW);

    lease.onViewClosed(new LeaseReply.Closed(cell, SELF, 1, NOW.plusSeconds(1)), NOW);
    lease.onViewClosed(new LeaseReply.Closed(cell, restarted, 1, NOW.plusSeconds(9)), NOW);
    lease.onViewClosed(new LeaseReply.Closed(cell, OTHER, 1, NOW.plusSeconds(3)), NOW);

    assertThat(lease.tick(withMasterContact(false), NOW.plusSeconds(2))).isEmpty();
    assertThat(lease.tick(withMasterContact(false), NOW.plusSeconds(4)))
        .singleElement()
        .isInstanceOf(MasterElection.Effect.Hold.class);
  }

  @Test
  void anImplausibleExpiryIsRequestedAgainOnlyAfterAPause() {
    LeasedResourceId cell = new LeasedResourceId("group");
    lease.onMembershipCommitted(2, List.of(SELF, OTHER), NOW);
    lease.onViewClosed(new LeaseReply.Closed(cell, SELF, 1, NOW.plusSeconds(1)), NOW);

    var fromAWrongClock = new LeaseReply.Closed(cell, OTHER, 1, NOW.plusSeconds(3600));

    assertThat(lease.onViewClosed(fromAWrongClock, NOW)).isEmpty();
    assertThat(lease.tick(withMasterContact(false), NOW.plusSeconds(1)))
        .containsExactly(new MasterElection.Effect.Close(OTHER, 1));
  }

  @Test
  void aMemberOfANewGroupLetsAnotherGoFirst() {
    lease.deferFirstRequest();
    Instant due = NOW.plus(MasterElection.FIRST_MASTER_DELAY);

    assertThat(lease.onMembershipCommitted(1, List.of(OTHER, SELF), NOW))
        .noneMatch(MasterElection.Effect.Hold.class::isInstance);
    assertThat(lease.tick(withMasterContact(false), due.minusMillis(1))).isEmpty();
    assertThat(lease.tick(withMasterContact(false), due))
        .singleElement()
        .isInstanceOf(MasterElection.Effect.Hold.class);
  }
}
