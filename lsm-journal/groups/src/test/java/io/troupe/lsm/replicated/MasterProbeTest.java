package io.troupe.lsm.replicated;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** A member that knows no master, after one voter has answered that it knows none either. */
final class MasterProbeTest {
  private static final GroupMemberId SELF = new GroupMemberId("a");
  private static final GroupMemberId ANSWERING = new GroupMemberId("b");
  private static final GroupMemberId SILENT = new GroupMemberId("c");
  private static final long PAUSE = 10_000;

  private final ReplicatedLog log =
      new ReplicatedLog(
          SELF,
          new LogReplicationSettings(100, 64),
          new LogEpochIndex(LogPosition.START, VoterConfiguration.of(SELF, ANSWERING, SILENT)),
          1,
          0);

  MasterProbeTest() {
    log.setProbePause(PAUSE);
    log.on(new ReplicatedLogInput.Received(ANSWERING, new LogReplicationMessage.NoMaster(1, 1)), 0);
  }

  private List<GroupMemberId> asked(ReplicatedLogInput input, long now) {
    return log.on(input, now).stream()
        .map(action -> ((ReplicatedLogAction.Send) action).to())
        .toList();
  }

  @Test
  void probesOnlyTheSilentVoterDuringThePause() {
    assertThat(asked(new ReplicatedLogInput.Tick(), PAUSE / 2)).containsExactly(SILENT);
    assertThat(asked(new ReplicatedLogInput.Tick(), PAUSE))
        .containsExactlyInAnyOrder(ANSWERING, SILENT);
  }

  @Test
  void aPreVoteAsksAllVoters() {
    assertThat(asked(new ReplicatedLogInput.SearchForMaster(), 1))
        .containsExactlyInAnyOrder(ANSWERING, SILENT);
  }
}
