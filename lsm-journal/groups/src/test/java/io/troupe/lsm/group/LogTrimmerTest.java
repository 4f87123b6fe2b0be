package io.troupe.lsm.group;

import static io.troupe.lsm.group.ReplicationGroupMemberFixture.A;
import static io.troupe.lsm.group.ReplicationGroupMemberFixture.C;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.LogReplicationMessage;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Members whose logs are limited to 1,000 entries and 1 MiB. */
class LogTrimmerTest {
  private ReplicationGroupMemberFixture master;

  @BeforeEach
  void electMaster() throws IOException {
    master = new ReplicationGroupMemberFixture();
    master.store().tableBytes = 1 << 30;
    master.member().leaseGained();
    answer(Set.of(A, C));
    master.member().setMembershipSettled(true);
  }

  private void answer(Set<GroupMemberId> online) {
    for (master.settle(); !master.sent.isEmpty(); master.settle()) {
      ReplicationGroupMemberFixture.Sent sent = master.sent.removeFirst();
      if (online.contains(sent.to())
          && sent.message() instanceof ReplicationGroupMessage.OfLog(var message)) {
        switch (message) {
          case LogReplicationMessage.AskMaster m ->
              master.receive(sent.to(), new LogReplicationMessage.NoMaster(m.epoch(), 0));
          case LogReplicationMessage.Prepare m ->
              master.receive(
                  sent.to(),
                  new LogReplicationMessage.Promised(m.epoch(), LogPosition.START, true));
          case LogReplicationMessage.Append m ->
              master.receive(
                  sent.to(),
                  new LogReplicationMessage.Appended(
                      m.epoch(), m.after().index() + m.entries().size(), m.committed(), true));
          default -> {}
        }
      }
    }
  }

  private static WriteBatch largeBatch(ReplicationGroupMemberFixture member) {
    return new WriteBatch().put(member.store().index("a"), new byte[] {0x30}, new byte[100 << 10]);
  }

  private void append(int entries, Set<GroupMemberId> online) {
    append(entries, online, WriteBatch::new);
  }

  private void append(int entries, Set<GroupMemberId> online, Supplier<WriteBatch> batches) {
    for (int i = 0; i < entries; i++) {
      CompletionStage<Long> proposal = master.member().propose(batches.get());
      answer(online);
      assertThat(proposal).isCompleted();
    }
  }

  private long trimmed() {
    return master.loaded().logSummary().base().index();
  }

  @Test
  void trimsEntriesThatAllMembersHaveBelowTheLimits() {
    append(5, Set.of(A, C), () -> largeBatch(master));
    assertThat(trimmed()).isZero();

    append(3, Set.of(A, C), () -> largeBatch(master));

    assertThat(trimmed()).isGreaterThanOrEqualTo(6);
  }

  @Test
  void keepsEntriesThatALearnerLacks() {
    master.member().setLearner(new GroupMemberId("learner"), true);

    append(8, Set.of(A, C), () -> largeBatch(master));

    assertThat(trimmed()).isZero();
  }

  @Test
  void keepsEntriesDuringAMembershipChange() {
    master.member().setMembershipSettled(false);

    append(8, Set.of(A, C), () -> largeBatch(master));

    assertThat(trimmed()).isZero();
    assertThat(master.member().replicatedToAll()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"0, 8, 0", "7, 8, 7", "8, 7, 7"})
  void followerTrimsOnlyAppliedEntriesThatAllMembersHave(
      long replicatedToAll, long committed, long trimmed) throws IOException {
    var follower = new ReplicationGroupMemberFixture();
    var content =
        new ReplicatedLogEntry.Batch(
            PortableBatchCodec.encode(largeBatch(follower), GroupSimWorkload.RANGES));
    List<ReplicatedLogEntry> entries =
        LongStream.rangeClosed(1, 8).mapToObj(i -> new ReplicatedLogEntry(1, i, content)).toList();

    follower.member().onReplicatedToAll(replicatedToAll);
    follower.receive(A, new LogReplicationMessage.Append(1, LogPosition.START, entries, committed));
    follower.settle();

    assertThat(follower.loaded().logSummary().base().index()).isEqualTo(trimmed);
  }

  @Test
  void keepsEntriesUntilTheMemberHasCaughtUp() {
    append(1_500, Set.of(A));
    assertThat(trimmed()).isZero();

    master.now += 1_000_000;
    master.member().tick();
    append(300, Set.of(A, C));

    assertThat(trimmed()).isPositive();
  }

  @Test
  void trimsALogThatIsLargerThanTheState() {
    append(1_500, Set.of(A));
    master.store().tableBytes = 100;

    append(300, Set.of(A));

    assertThat(trimmed()).isPositive();
  }
}
