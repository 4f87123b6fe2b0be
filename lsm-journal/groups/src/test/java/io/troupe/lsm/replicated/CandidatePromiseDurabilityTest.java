package io.troupe.lsm.replicated;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A candidate whose own disk is slower than those of the others. */
final class CandidatePromiseDurabilityTest {
  private static final GroupMemberId SELF = new GroupMemberId("a");
  private static final List<GroupMemberId> OTHERS =
      List.of(new GroupMemberId("b"), new GroupMemberId("c"));
  private static final VoterConfiguration ALL =
      VoterConfiguration.of(SELF, OTHERS.get(0), OTHERS.get(1));

  private final ReplicatedLog log =
      new ReplicatedLog(
          SELF,
          new LogReplicationSettings(100, 64),
          new LogEpochIndex(LogPosition.START, ALL),
          0,
          0);

  /** After a crash the candidate would otherwise reuse the epoch for different entries. */
  @Test
  void writesNothingInAnEpochThatIsNotOnItsDisk() {
    List<ReplicatedLogAction> first = log.on(new ReplicatedLogInput.LeaseGained(), 0);
    var promise = (ReplicatedLogAction.PersistPromise) first.getFirst();
    List<ReplicatedLogAction> early = new ArrayList<>();
    for (GroupMemberId other : OTHERS) {
      early.addAll(
          log.on(
              new ReplicatedLogInput.Received(
                  other,
                  new LogReplicationMessage.Promised(promise.epoch(), LogPosition.START, true)),
              1));
    }

    List<ReplicatedLogAction> then = log.on(new ReplicatedLogInput.Persisted(promise.ticket()), 2);

    assertThat(early).noneMatch(ReplicatedLogAction.Ship.class::isInstance);
    assertThat(then).anyMatch(ReplicatedLogAction.Ship.class::isInstance);
  }
}
