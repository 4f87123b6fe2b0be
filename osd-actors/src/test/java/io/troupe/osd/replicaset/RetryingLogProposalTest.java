package io.troupe.osd.replicaset;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.time.Deadline;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.ProposalException;
import io.troupe.osd.store.NotReplicaSetMasterException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** Tests the result of a commit to a set after attempts with various outcomes. */
final class RetryingLogProposalTest {
  private static final long LATER = 60_000_000_000L;

  private boolean isOver;

  /** Runs a proposal whose attempts fail in the given ways, after which one succeeds. */
  private CompletableFuture<Long> outcome(long limitNanos, ProposalException.Kind... kinds) {
    Deque<ProposalException.Kind> left = new ArrayDeque<>(List.of(kinds));
    RetryingLogProposal.ReplicatedLog log =
        new RetryingLogProposal.ReplicatedLog() {
          @Override
          public CompletionStage<Long> propose(WriteBatch batch, MasterEpoch epoch) {
            return left.isEmpty()
                ? CompletableFuture.completedFuture(epoch.number())
                : CompletableFuture.failedFuture(new ProposalException(left.remove(), "injected"));
          }

          @Override
          public CompletionStage<MasterEpoch> retryEpoch(MasterEpoch used) {
            return CompletableFuture.completedFuture(used.next());
          }

          @Override
          public boolean isDeposed() {
            return isOver;
          }
        };
    return new RetryingLogProposal(
            log, new WriteBatch(), Deadline.after(Duration.ofNanos(limitNanos)))
        .submit(new MasterEpoch(1))
        .toCompletableFuture();
  }

  @Test
  void refusalIsFinalIfNoAttemptMayHaveCommitted() {
    assertThat(outcome(LATER, ProposalException.Kind.OVERLOADED))
        .failsWithin(0, java.util.concurrent.TimeUnit.SECONDS)
        .withThrowableThat()
        .withCauseInstanceOf(StoreException.class);
    assertThat(outcome(LATER, ProposalException.Kind.NOT_MASTER, ProposalException.Kind.NO_SPACE))
        .isCompletedExceptionally();
  }

  @Test
  void deposedMasterProposesNothing() {
    isOver = true;

    assertThat(outcome(LATER))
        .failsWithin(0, java.util.concurrent.TimeUnit.SECONDS)
        .withThrowableThat()
        .withCauseInstanceOf(NotReplicaSetMasterException.class);
  }

  @Test
  void refusalAfterAnUnknownOutcomeIsRetried() {
    assertThat(outcome(LATER, ProposalException.Kind.UNKNOWN, ProposalException.Kind.OVERLOADED))
        .isCompletedWithValue(3L);
    assertThat(outcome(-1, ProposalException.Kind.UNKNOWN, ProposalException.Kind.OVERLOADED))
        .failsWithin(0, java.util.concurrent.TimeUnit.SECONDS)
        .withThrowableThat()
        .withCauseInstanceOf(NotReplicaSetMasterException.class);
  }
}
