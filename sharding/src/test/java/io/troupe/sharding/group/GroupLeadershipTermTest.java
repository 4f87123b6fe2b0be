package io.troupe.sharding.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.pekko.CommitRoute;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code MultiNodeGroupTest} also tests leaderships, on three real members. */
final class GroupLeadershipTermTest {
  private static final Instant LEASE_END = Instant.ofEpochSecond(10);
  private static final Duration NEVER = Duration.ofDays(1);

  private static final class Member implements ReplicationGroup {
    GroupMasterLease mastership = GroupMasterLease.NONE;
    int stepDowns;

    void elect(long epoch) {
      mastership = new GroupMasterLease(new MasterEpoch(epoch), LEASE_END);
    }

    @Override
    public GroupMasterLease mastership() {
      return mastership;
    }

    @Override
    public void stepDown() {
      stepDowns++;
    }
  }

  private final Member member = new Member();
  private ReplicationGroup group = ReplicationGroup.ABSENT;
  private Instant now = Instant.EPOCH;

  private GroupLeadershipTerm leadershipOf(ReplicationGroup first) {
    group = first;
    return new GroupLeadershipTerm(() -> group, () -> now);
  }

  private GroupLeadershipTerm masterIn(long epoch) {
    member.elect(epoch);
    GroupLeadershipTerm leadership = leadershipOf(member);
    assertThat(leadership.tryBegin()).isTrue();
    return leadership;
  }

  @Test
  void soleMemberServesAtOnceWithoutALogOrAClock() {
    GroupLeadershipTerm sole =
        new GroupLeadershipTerm(
            () -> ReplicationGroup.SOLE,
            () -> {
              throw new AssertionError("read the clock");
            });

    assertThat(sole.serves()).isTrue();
    assertThat(sole.holdsLease()).isTrue();
    assertThat(sole.tryBegin()).isTrue();
    assertThat(sole.epoch()).isEqualTo(new MasterEpoch(1));
    assertThat(sole.group().commitRoute()).isEmpty();
    assertThat(sole.group().tryHandOver()).isFalse();
    assertThat(sole.survivesFailedCommit()).isTrue();
  }

  @Test
  void soleMemberStopsWhenItsGroupGetsALog() {
    GroupLeadershipTerm sole = leadershipOf(ReplicationGroup.SOLE);

    member.elect(sole.epoch().number());
    group = member;

    assertThat(sole.isCurrent()).isFalse();
    assertThat(sole.serves()).isFalse();
    assertThat(sole.survivesFailedCommit()).isFalse();
    assertThat(member.stepDowns).isZero();
  }

  @Test
  void absentMemberRefusesWrites() {
    CommitRoute route = ReplicationGroup.ABSENT.commitRoute().orElseThrow();

    assertThat(route.commit(new WriteBatch())).isCompletedExceptionally();
    assertThat(route.commit(new WriteBatch(), 1)).isCompletedExceptionally();
  }

  @Test
  void beginsOnlyUnderAValidLease() {
    GroupLeadershipTerm leadership = leadershipOf(ReplicationGroup.ABSENT);
    assertThat(leadership.tryBegin()).isFalse();
    assertThat(leadership.isCurrent()).isFalse();

    group = member;
    member.elect(2);
    now = LEASE_END;
    assertThat(leadership.tryBegin()).isFalse();

    now = LEASE_END.minusNanos(1);
    assertThat(leadership.tryBegin()).isTrue();
    assertThat(leadership.serves()).isTrue();
  }

  @Test
  void memberThatHasLeftDoesNotServeAlone() {
    GroupLeadershipTerm waiting = leadershipOf(member);
    GroupLeadershipTerm serving = masterIn(1);

    group = ReplicationGroup.SOLE;

    assertThat(waiting.tryBegin()).isFalse();
    assertThat(serving.isCurrent()).isFalse();
    assertThat(serving.holdsLease()).isFalse();
  }

  @Test
  void lapsedLeaseSuspendsServingButKeepsTheEpoch() {
    GroupLeadershipTerm leadership = masterIn(2);

    now = LEASE_END;

    assertThat(leadership.holdsLease()).isFalse();
    assertThat(leadership.serves()).isFalse();
    assertThat(leadership.isCurrent()).isTrue();
  }

  @Test
  void failedCommitEndsOnlyItsOwnEpoch() {
    GroupLeadershipTerm leadership = masterIn(2);

    assertThat(leadership.survivesFailedCommit()).isFalse();
    assertThat(member.stepDowns).isOne();

    member.elect(3);
    assertThat(leadership.survivesFailedCommit()).isFalse();
    assertThat(member.stepDowns).isOne();
  }

  @Test
  void servesInALaterEpochOnlyAfterItResumes() {
    GroupLeadershipTerm leadership = masterIn(2);
    CompletionStage<MasterEpoch> retry = leadership.retryEpoch(new MasterEpoch(2), NEVER);

    member.elect(3);
    assertThat(leadership.tryBegin()).isTrue();
    assertThat(leadership.epoch()).isEqualTo(new MasterEpoch(2));
    assertThat(leadership.serves()).isFalse();

    leadership.resume(leadership.leasedEpoch().orElseThrow());
    assertThat(leadership.serves()).isTrue();
    assertThat(retry).isCompletedWithValue(new MasterEpoch(3));
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void followsNewEpochsUntilAnotherMemberHasServed() {
    GroupLeadershipTerm leadership = masterIn(2);
    CompletionStage<MasterEpoch> interruptedCommit =
        leadership.retryEpoch(new MasterEpoch(2), NEVER);
    member.elect(3);

    leadership.followEpochs(
        epoch -> {
          if (epoch.number() > 3) {
            return false;
          }
          leadership.resume(epoch);
          member.elect(5);
          return true;
        },
        Duration.ZERO);

    assertThat(interruptedCommit).isCompletedWithValue(new MasterEpoch(3));
    assertThat(leadership.epoch()).isEqualTo(new MasterEpoch(3));
    assertThat(leadership.hasEnded()).isTrue();
  }

  @Test
  void endedLeadershipNeverResumes() {
    GroupLeadershipTerm leadership = masterIn(2);
    CompletionStage<MasterEpoch> retry = leadership.retryEpoch(new MasterEpoch(2), NEVER);

    leadership.end();
    assertThat(leadership.serves()).isFalse();
    assertThat(retry).isCompletedExceptionally();

    member.elect(3);
    leadership.resume(new MasterEpoch(3));
    assertThat(leadership.serves()).isFalse();
  }
}
