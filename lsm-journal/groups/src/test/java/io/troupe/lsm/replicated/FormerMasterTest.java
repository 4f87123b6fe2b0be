package io.troupe.lsm.replicated;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** A member that followed one master, became master itself, and was then deposed. */
final class FormerMasterTest {
  private static final GroupMemberId SELF = new GroupMemberId("a");
  private static final GroupMemberId PREDECESSOR = new GroupMemberId("b");
  private static final GroupMemberId THIRD = new GroupMemberId("c");
  private static final long LATER = Long.MAX_VALUE / 4;

  private final ReplicatedLog log =
      new ReplicatedLog(
          SELF,
          new LogReplicationSettings(100, 64),
          new LogEpochIndex(LogPosition.START, VoterConfiguration.of(SELF, PREDECESSOR, THIRD)),
          1,
          0);

  private List<ReplicatedLogAction> receive(
      GroupMemberId from, LogReplicationMessage message, long now) {
    return log.on(new ReplicatedLogInput.Received(from, message), now);
  }

  /** Three former masters could otherwise forward the request to each other for ever. */
  @Test
  void doesNotForwardAPreVoteToItsPredecessor() {
    receive(PREDECESSOR, new LogReplicationMessage.Append(1, LogPosition.START, List.of(), 0), 0);
    var promise =
        (ReplicatedLogAction.PersistPromise)
            log.on(new ReplicatedLogInput.LeaseGained(), 1).getFirst();
    long epoch = promise.epoch();
    log.on(new ReplicatedLogInput.Persisted(promise.ticket()), 2);
    for (GroupMemberId other : List.of(PREDECESSOR, THIRD)) {
      receive(other, new LogReplicationMessage.Promised(epoch, LogPosition.START, true), 3);
    }
    assertThat(log.masterHint()).contains(SELF);
    log.on(new ReplicatedLogInput.LeaseLost(), 4);
    receive(THIRD, new LogReplicationMessage.Prepare(epoch + 1), 5);

    List<ReplicatedLogAction> actions =
        receive(THIRD, new LogReplicationMessage.AskMaster(epoch + 2), LATER);

    assertThat(actions)
        .filteredOn(ReplicatedLogAction.Send.class::isInstance)
        .containsExactly(
            new ReplicatedLogAction.Send(
                THIRD, new LogReplicationMessage.NoMaster(epoch + 2, epoch + 1)));
  }
}
