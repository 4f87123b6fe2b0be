package io.troupe.lsm.replicated;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests a master whose followers lag behind the base of its log, have lost entries, or are dead.
 */
final class ReplicatedLogMasterTest {

  private static final GroupMemberId SELF = new GroupMemberId("a");
  private static final GroupMemberId OTHER = new GroupMemberId("b");
  private static final long EPOCH = 3;
  private static final long RETRY = 100;

  private final ReplicatedLogState state =
      new ReplicatedLogState(
          SELF,
          new LogReplicationSettings(RETRY, 64),
          new LogEpochIndex(LogPosition.START, VoterConfiguration.of(SELF, OTHER)),
          EPOCH,
          0);
  private final ReplicatedLogMaster master = new ReplicatedLogMaster(state, EPOCH, 0);
  private long now;

  private List<ReplicatedLogAction> tick() {
    now += RETRY;
    state.takeEffects();
    master.onTick(now);
    return state.takeEffects();
  }

  /** Commits three entries and trims them all. */
  private void dropAll() {
    master.onAppended(OTHER, new LogReplicationMessage.Appended(EPOCH, 1, 0, true), now);
    persistAll();
    master.onPropose(new ReplicatedLogEntry.Batch(new byte[0]), now);
    master.onPropose(new ReplicatedLogEntry.Batch(new byte[0]), now);
    persistAll();
    master.onAppended(OTHER, new LogReplicationMessage.Appended(EPOCH, 3, 0, true), now);
    assertThat(state.committed()).isEqualTo(3);
    state.compact(3);
    state.takeEffects();
  }

  private void persistAll() {
    for (ReplicatedLogAction effect : new ArrayList<>(state.takeEffects())) {
      if (effect instanceof ReplicatedLogAction.PersistEntries entries) {
        state.persisted(entries.ticket());
        master.onPersisted();
      }
    }
  }

  @Test
  void followerWithOlderSnapshotIsProbed() {
    dropAll();
    GroupMemberId late = new GroupMemberId("c");
    master.onLearner(late, true, now);

    // The learner received an older snapshot from another member.
    List<ReplicatedLogAction> first = state.takeEffects();
    master.onAppended(late, new LogReplicationMessage.Appended(EPOCH, 1, 1, true), now);

    assertThat(first).isEmpty();
    assertThat(tick())
        .contains(
            new ReplicatedLogAction.Ship(late, EPOCH, new LogPosition(EPOCH, 3), 3, 3, false));

    master.onMismatch(late, 1, now);
    assertThat(state.takeEffects())
        .containsExactly(new ReplicatedLogAction.ShipSnapshot(late, EPOCH));
  }

  @Test
  void followerThatLostTrimmedEntriesGetsSnapshot() {
    dropAll();

    master.onMismatch(OTHER, 1, now);

    assertThat(master.matchIndex(OTHER)).contains(1L);
    assertThat(state.takeEffects())
        .containsExactly(new ReplicatedLogAction.ShipSnapshot(OTHER, EPOCH));
  }

  @Test
  void mismatchBelowTheBaseIsRetriedAtTheBaseBeforeASnapshot() {
    dropAll();
    master.onPropose(new ReplicatedLogEntry.Batch(new byte[0]), now);
    state.takeEffects();

    master.onMismatch(OTHER, 0, now);
    assertThat(state.takeEffects())
        .containsExactly(
            new ReplicatedLogAction.Ship(OTHER, EPOCH, new LogPosition(EPOCH, 3), 4, 3, false));

    master.onMismatch(OTHER, 0, now + RETRY);
    assertThat(state.takeEffects())
        .containsExactly(new ReplicatedLogAction.ShipSnapshot(OTHER, EPOCH));
  }

  /** A follower answers each rejected append with an acknowledgement and a mismatch. */
  @Test
  void followerGetsOnlyProbesUntilItHasItsSnapshot() {
    dropAll();
    LogPosition base = new LogPosition(EPOCH, 3);
    master.onMismatch(OTHER, 0, now);

    master.onPropose(new ReplicatedLogEntry.Batch(new byte[0]), now);
    master.onMismatch(OTHER, 0, now);
    master.onAppended(OTHER, new LogReplicationMessage.Appended(EPOCH, 0, 0, true), now);

    assertThat(state.takeEffects()).noneMatch(ReplicatedLogAction.Ship.class::isInstance);
    assertThat(tick())
        .containsExactly(new ReplicatedLogAction.Ship(OTHER, EPOCH, base, 3, 3, false));

    master.onAppended(OTHER, new LogReplicationMessage.Appended(EPOCH, 3, 3, true), now);

    assertThat(state.takeEffects())
        .containsExactly(new ReplicatedLogAction.Ship(OTHER, EPOCH, base, 4, 3, false));
  }

  @Test
  void aLostAppendIsRetransmittedOncePerRetryInterval() {
    dropAll();
    for (int i = 0; i < 3; i++) {
      master.onPropose(new ReplicatedLogEntry.Batch(new byte[0]), now);
    }
    state.takeEffects();
    var retransmission =
        new ReplicatedLogAction.Ship(OTHER, EPOCH, new LogPosition(EPOCH, 3), 6, 3, false);

    master.onMismatch(OTHER, 3, now);
    master.onMismatch(OTHER, 3, now + RETRY - 1);
    assertThat(state.takeEffects()).containsExactly(retransmission);

    master.onMismatch(OTHER, 3, now + RETRY);
    assertThat(state.takeEffects()).containsExactly(retransmission);
  }

  @Test
  void lostEntriesDoNotCountTowardsCommit() {
    master.onAppended(OTHER, new LogReplicationMessage.Appended(EPOCH, 1, 0, true), now);
    persistAll();
    master.onPropose(new ReplicatedLogEntry.Batch(new byte[0]), now);
    master.onAppended(OTHER, new LogReplicationMessage.Appended(EPOCH, 2, 1, true), now);

    master.onMismatch(OTHER, 1, now);
    persistAll();
    assertThat(state.committed()).isEqualTo(1);

    master.onAppended(OTHER, new LogReplicationMessage.Appended(EPOCH, 2, 1, true), now);
    assertThat(state.committed()).isEqualTo(2);
  }

  @Test
  void onlyTheCommitOfAMembershipIsAnnouncedAtOnce() {
    dropAll();
    master.onPropose(
        new ReplicatedLogEntry.Members(VoterConfiguration.of(SELF, OTHER).withNextView()), now);
    persistAll();

    master.onAppended(OTHER, new LogReplicationMessage.Appended(EPOCH, 4, 3, true), now);

    assertThat(state.takeEffects())
        .contains(
            new ReplicatedLogAction.Ship(OTHER, EPOCH, new LogPosition(EPOCH, 4), 4, 4, false));

    master.onPropose(new ReplicatedLogEntry.Batch(new byte[0]), now);
    persistAll();
    master.onAppended(OTHER, new LogReplicationMessage.Appended(EPOCH, 5, 4, true), now);

    assertThat(state.takeEffects()).containsExactly(new ReplicatedLogAction.Commit(5));
  }

  /** Each announcement is acknowledged, so repeating it would multiply the messages. */
  @Test
  void aMembershipIsAnnouncedOnceEvenIfTheMastersDiskLags() {
    dropAll();
    GroupMemberId third = new GroupMemberId("c");
    master.onPropose(
        new ReplicatedLogEntry.Members(VoterConfiguration.of(SELF, OTHER).with(third)), now);
    List<ReplicatedLogAction> proposal = state.takeEffects();

    master.onAppended(OTHER, new LogReplicationMessage.Appended(EPOCH, 4, 3, true), now);
    master.onAppended(third, new LogReplicationMessage.Appended(EPOCH, 4, 3, true), now);
    assertThat(state.takeEffects()).isEmpty();

    proposal.forEach(state::effect);
    persistAll();
    master.onAppended(OTHER, new LogReplicationMessage.Appended(EPOCH, 4, 4, true), now);
    assertThat(state.takeEffects())
        .filteredOn(ReplicatedLogAction.Ship.class::isInstance)
        .hasSize(2);
  }

  /** The dead member was up to date too. */
  @Test
  void handsOverToResponsiveMember() {
    GroupMemberId dead = OTHER;
    GroupMemberId alive = new GroupMemberId("c");
    var three =
        new ReplicatedLogState(
            SELF,
            new LogReplicationSettings(RETRY, 64),
            new LogEpochIndex(LogPosition.START, VoterConfiguration.of(SELF, dead, alive)),
            EPOCH,
            0);
    var leading = new ReplicatedLogMaster(three, EPOCH, 0);
    for (GroupMemberId member : List.of(dead, alive)) {
      leading.onAppended(member, new LogReplicationMessage.Appended(EPOCH, 1, 0, true), 1);
    }
    for (ReplicatedLogAction effect : three.takeEffects()) {
      if (effect instanceof ReplicatedLogAction.PersistEntries entries) {
        three.persisted(entries.ticket());
        leading.onPersisted();
      }
    }
    assertThat(leading.isServing()).isTrue();
    three.takeEffects();

    leading.onHandOver(1000);
    leading.onTick(1001);
    assertThat(three.takeEffects()).noneMatch(ReplicatedLogAction.ReleaseLease.class::isInstance);
    leading.onAppended(alive, new LogReplicationMessage.Appended(EPOCH, 1, 1, true), 1002);
    leading.onTick(1003);

    assertThat(three.takeEffects())
        .contains(new ReplicatedLogAction.ReleaseLease(Optional.of(alive)));
  }

  @Test
  void staysMasterIfNoMemberResponds() {
    master.onAppended(OTHER, new LogReplicationMessage.Appended(EPOCH, 1, 0, true), now);
    persistAll();

    master.onHandOver(now);
    for (int i = 0; i < 20; i++) {
      assertThat(tick()).noneMatch(ReplicatedLogAction.ReleaseLease.class::isInstance);
    }

    master.onPropose(new ReplicatedLogEntry.Batch(new byte[0]), now);
    assertThat(state.takeEffects()).noneMatch(ReplicatedLogAction.Rejected.class::isInstance);
  }

  @Test
  void retransmissionsToADistantFollowerWaitForItsReplyAndBackOff() {
    dropAll();
    state.setDelayAllowance(2 * RETRY);
    master.onPropose(new ReplicatedLogEntry.Batch(new byte[0]), now);

    List<Integer> resendTicks = new ArrayList<>();
    for (int i = 1; i <= 20; i++) {
      if (tick().stream().anyMatch(ReplicatedLogAction.Ship.class::isInstance)) {
        resendTicks.add(i);
      }
    }

    assertThat(resendTicks).containsExactly(3, 8, 17);
  }

  @Test
  void aDistantFollowerGetsALargerWindow() {
    dropAll();
    state.setDelayAllowance(100_000_000);

    for (int i = 0; i < 300; i++) {
      master.onPropose(new ReplicatedLogEntry.Batch(new byte[0]), now);
    }

    assertThat(state.takeEffects())
        .filteredOn(ReplicatedLogAction.Ship.class::isInstance)
        .hasSize(256);
  }
}
