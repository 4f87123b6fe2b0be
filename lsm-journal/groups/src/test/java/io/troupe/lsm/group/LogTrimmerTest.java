package io.troupe.lsm.group;

import static io.troupe.lsm.group.ReplicationGroupMemberFixture.A;
import static io.troupe.lsm.group.ReplicationGroupMemberFixture.C;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.LogReplicationMessage;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A master whose log is limited to 1,000 entries. */
class LogTrimmerTest {
  private ReplicationGroupMemberFixture master;

  @BeforeEach
  void lagOneMember() throws IOException {
    master = new ReplicationGroupMemberFixture();
    master.store().tableBytes = 1 << 30;
    master.member().leaseGained();
    answer(Set.of(A, C));
    append(1_500, Set.of(A));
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

  private void append(int entries, Set<GroupMemberId> online) {
    for (int i = 0; i < entries; i++) {
      CompletionStage<Long> proposal = master.member().propose(new WriteBatch());
      answer(online);
      assertThat(proposal).isCompleted();
    }
  }

  private long trimmed() {
    return master.loaded().logSummary().base().index();
  }

  @Test
  void keepsEntriesUntilTheMemberHasCaughtUp() {
    assertThat(trimmed()).isZero();

    master.now += 1_000_000;
    master.member().tick();
    append(300, Set.of(A, C));

    assertThat(trimmed()).isPositive();
  }

  @Test
  void trimsALogThatIsLargerThanTheState() {
    master.store().tableBytes = 100;

    append(300, Set.of(A));

    assertThat(trimmed()).isPositive();
  }
}
