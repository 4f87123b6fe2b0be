package io.troupe.lsm.group;

import static io.troupe.lsm.group.ReplicationGroupMemberFixture.A;
import static io.troupe.lsm.group.ReplicationGroupMemberFixture.C;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.LogReplicationMessage;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that a group with nearly full disks still commits batches that free space. */
class NearlyFullDiskTest {

  private ReplicationGroupMemberFixture member;

  @BeforeEach
  void start() throws IOException {
    member = new ReplicationGroupMemberFixture();
  }

  private void serve() {
    member.member().leaseGained();
    member.settle();
    member.receive(A, new LogReplicationMessage.Promised(1, LogPosition.START, true));
    member.settle();
    member.receive(A, new LogReplicationMessage.Appended(1, 1, 0, true));
    member.settle();
    assertThat(member.member().isServing()).isTrue();
  }

  private WriteBatch put() {
    return new WriteBatch().put(member.store().index("b"), new byte[] {5, 1}, new byte[9]);
  }

  private WriteBatch delete() {
    return new WriteBatch().delete(member.store().index("b"), new byte[] {5, 1});
  }

  private CompletableFuture<Long> propose(WriteBatch batch) {
    return member.member().propose(batch).toCompletableFuture();
  }

  private static ReplicatedLogEntry entry(long index, WriteBatch batch) {
    return new ReplicatedLogEntry(
        1,
        index,
        new ReplicatedLogEntry.Batch(PortableBatchCodec.encode(batch, GroupSimWorkload.RANGES)));
  }

  private void append(ReplicatedLogEntry... entries) {
    member.receive(
        A,
        new LogReplicationMessage.Append(1, LogPosition.START, List.of(entries), entries.length));
    member.settle();
  }

  @Test
  void fullMasterAcceptsOnlyReclaimingBatches() {
    serve();
    member.store().full(true);

    CompletableFuture<Long> grows = propose(put());
    CompletableFuture<Long> deletes = propose(delete());
    CompletableFuture<Long> reclaims = propose(put().reclaiming());
    member.settle();
    member.receive(A, new LogReplicationMessage.Appended(1, 3, 1, true));
    member.settle();

    assertThat(grows)
        .failsWithin(Duration.ZERO)
        .withThrowableOfType(ExecutionException.class)
        .extracting(Throwable::getCause, InstanceOfAssertFactories.type(ProposalException.class))
        .extracting(ProposalException::kind)
        .isEqualTo(ProposalException.Kind.NO_SPACE);
    assertThat(deletes).isCompletedWithValue(2L);
    assertThat(reclaims).isCompletedWithValue(3L);
  }

  @Test
  void earlierProposalDoesNotBlockDeletes() {
    serve();

    CompletableFuture<Long> before = propose(put());
    member.store().full(true);
    CompletableFuture<Long> deletes = propose(delete());
    member.settle();
    member.receive(A, new LogReplicationMessage.Appended(1, 3, 1, true));
    member.settle();

    assertThat(before).isCompletedWithValue(2L);
    assertThat(deletes).isCompletedWithValue(3L);
  }

  @Test
  void fullFollowerAcceptsPutOnlyWithDelete() {
    member.store().full(true);

    append(entry(1, put()));
    assertThat(member.loaded().logSummary().lastIndex()).isZero();

    append(entry(1, put()), entry(2, delete()));
    assertThat(member.loaded().logSummary().lastIndex()).isEqualTo(2);
    assertThat(member.member().applied()).isEqualTo(2);
  }

  @Test
  void fullFollowerReportsLackOfSpace() {
    member.store().full(true);

    append(entry(1, put()));

    assertThat(member.sent)
        .last()
        .isEqualTo(
            new ReplicationGroupMemberFixture.Sent(
                A,
                new ReplicationGroupMessage.OfLog(
                    new LogReplicationMessage.Appended(1, 0, 0, false))));
  }

  @Test
  void putIsRefusedIfMajorityIsFull() {
    serve();
    member.receive(A, new LogReplicationMessage.Appended(1, 1, 1, false));
    CompletableFuture<Long> withOneFull = propose(put());
    member.settle();
    member.receive(C, new LogReplicationMessage.Appended(1, 2, 1, true));
    member.settle();
    member.receive(C, new LogReplicationMessage.Appended(1, 2, 2, false));

    CompletableFuture<Long> withTwoFull = propose(put());
    CompletableFuture<Long> deletes = propose(delete());
    member.settle();
    member.receive(C, new LogReplicationMessage.Appended(1, 3, 2, false));
    member.settle();

    assertThat(withOneFull).isCompletedWithValue(2L);
    assertThat(withTwoFull).isCompletedExceptionally();
    assertThat(deletes).isCompletedWithValue(3L);
  }

  @Test
  void barrierCommitsInFlightPutOnFullDisks() {
    serve();
    CompletableFuture<Long> grows = propose(put());
    member.settle();
    member.receive(A, new LogReplicationMessage.Appended(1, 1, 1, false));
    member.receive(C, new LogReplicationMessage.Appended(1, 1, 1, false));
    member.sent.clear();

    member.member().tick();
    member.settle();

    assertThat(member.member().lastIndex()).isEqualTo(3);
    member.receive(A, new LogReplicationMessage.Appended(1, 3, 1, false));
    member.settle();
    assertThat(grows).isCompletedWithValue(2L);
  }

  /** The sender pins the partition's old state for the duration of the transfer. */
  @Test
  void snapshotTransferIsAbortedOnFullDisk() {
    member.receive(
        A,
        new ReplicationGroupMessage.Offer(
            7, new LogPosition(1, 9), ReplicationGroupMemberFixture.ALL, 100));
    member.receive(
        A,
        new ReplicationGroupMessage.Chunk(
            7, 0, ReplicationGroupMemberFixture.chunk((byte) 1), false));
    member.settle();
    assertThat(member.isStaged()).isTrue();

    member.store().full(true);
    member.receive(
        A,
        new ReplicationGroupMessage.Chunk(
            7, 1, ReplicationGroupMemberFixture.chunk((byte) 2), false));
    for (int i = 0; i < 20; i++) {
      member.now += 100;
      member.member().tick();
      member.settle();
    }

    assertThat(member.sent)
        .contains(new ReplicationGroupMemberFixture.Sent(A, new ReplicationGroupMessage.Close(7)));
    assertThat(member.isStaged()).isFalse();
  }

  @Test
  void neededFollowerCatchesUpWithinReserve() {
    member.store().full(true);
    append(entry(1, put()));
    assertThat(member.loaded().logSummary().lastIndex()).isZero();

    member.receive(A, new LogReplicationMessage.Needed(1));
    append(entry(1, put()));
    assertThat(member.loaded().logSummary().lastIndex()).isEqualTo(1);

    member.store().exhausted(true);
    member.receive(
        A, new LogReplicationMessage.Append(1, new LogPosition(1, 1), List.of(entry(2, put())), 2));
    member.settle();
    assertThat(member.loaded().logSummary().lastIndex()).isEqualTo(1);
  }

  @Test
  void memberBecomesMasterOnNearlyFullDisk() {
    member.store().full(true);

    serve();

    assertThat(member.member().applied()).isEqualTo(1);
  }
}
