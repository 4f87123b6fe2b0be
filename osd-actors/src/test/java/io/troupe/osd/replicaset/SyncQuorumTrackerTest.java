package io.troupe.osd.replicaset;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.NodeId;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class SyncQuorumTrackerTest {
  private static final NodeId LEARNER = new NodeId(new UUID(0, 1));
  private static final NodeId OFFLINE = new NodeId(new UUID(0, 2));
  private static final NodeId ONLINE = new NodeId(new UUID(0, 3));

  private final SyncQuorumTracker quorum =
      new SyncQuorumTracker(
          List.of(
              new PeerSegmentClient.Member(LEARNER, false, true, true, false, false),
              new PeerSegmentClient.Member(OFFLINE, true, false, true, false, false),
              new PeerSegmentClient.Member(ONLINE, true, true, true, false, false)));

  @Test
  void resendsGoOnlyToVotersAndToReachableOnesFirst() {
    quorum.others().forEach(member -> quorum.recordReply(member, false));

    assertThat(quorum.lacking(_ -> 0)).containsExactly(ONLINE, OFFLINE);
  }

  @Test
  void aVoterThatDoesNotAnswerWritesGetsItsResendLast() {
    NodeId hung = new NodeId(new UUID(0, 4));
    quorum.updateMembers(
        List.of(
            new PeerSegmentClient.Member(hung, true, true, true, false, false),
            new PeerSegmentClient.Member(ONLINE, true, true, true, false, false)));
    quorum.others().forEach(member -> quorum.recordReply(member, false));
    ReplicationFlowControl flowControl = new ReplicationFlowControl(1L << 30);
    assertThat(
            flowControl.admit(
                List.of(new PeerSegmentClient.Member(hung, true, true, true, false, false)),
                1,
                n -> false))
        .containsExactly(hung);

    assertThat(quorum.lacking(flowControl::writesInFlight)).containsExactly(ONLINE, hung);
  }

  @Test
  void aMajorityEndsTheWaitButNotTheWriteThatHoldsABuffer() {
    CompletableFuture<Long> write = new CompletableFuture<>();
    CompletionStage<Long> awaited = quorum.unlessMajority(write);

    quorum.recordReply(LEARNER, true);
    assertThat(awaited).isNotDone();
    quorum.recordReply(ONLINE, true);

    assertThat(awaited).isCompletedExceptionally();
    assertThat(write).isNotDone();
  }
}
