package io.troupe.lsm.group;

import static io.troupe.lsm.group.ReplicationGroupMemberFixture.A;
import static io.troupe.lsm.group.ReplicationGroupMemberFixture.C;
import static io.troupe.lsm.group.ReplicationGroupMemberFixture.append;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.LogReplicationMessage;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests a master that is deposed, and whose log is overwritten, while it ships entries from disk.
 */
class LogShipperTest {

  private ReplicationGroupMemberFixture member;

  /** Master of epoch 1, with a barrier that is committed and three entries that are not. */
  @BeforeEach
  void serve() throws IOException {
    member = new ReplicationGroupMemberFixture();
    member.member().leaseGained();
    member.settle();
    member.receive(A, new LogReplicationMessage.Promised(1, LogPosition.START, true));
    member.settle();
    member.receive(A, new LogReplicationMessage.Appended(1, 1, 0, true));
    member.settle();
    assertThat(member.member().isServing()).isTrue();
    for (byte i = 0; i < 3; i++) {
      var batch = new WriteBatch().put(member.store().index("b"), new byte[] {5, i}, new byte[9]);
      var unused = member.member().propose(batch);
    }
    member.settle();
    assertThat(member.loaded().logSummary().last()).isEqualTo(new LogPosition(1, 4));
    member.sent.clear();
  }

  /** The entries sent in the given epoch. */
  private List<ReplicatedLogEntry> shipped(long epoch) {
    List<ReplicatedLogEntry> entries = new ArrayList<>();
    for (ReplicationGroupMemberFixture.Sent sent : member.sent) {
      if (sent.message()
              instanceof ReplicationGroupMessage.OfLog(LogReplicationMessage.Append append)
          && append.epoch() == epoch) {
        entries.addAll(append.entries());
      }
    }
    return entries;
  }

  private void ship() {
    member.receive(C, new LogReplicationMessage.Mismatch(1, 0));
    member.writeAll();
    assertThat(member.hasPendingReads()).isTrue();
    assertThat(shipped(1)).isEmpty();
  }

  @Test
  void shipsEntriesFromDisk() {
    ship();

    member.settle();

    assertThat(shipped(1)).extracting(ReplicatedLogEntry::index).containsExactly(1L, 2L, 3L, 4L);
  }

  @Test
  void truncatedEntriesAreNotShipped() {
    ship();

    member.receive(A, append(2, new LogPosition(1, 1), 2, 1));
    member.settle();

    assertThat(member.loaded().logSummary().last()).isEqualTo(new LogPosition(2, 2));
    assertThat(shipped(1)).isEmpty();
  }

  @Test
  void readStartedBeforeTruncationIsDiscarded() {
    ship();
    member.receive(A, append(2, new LogPosition(1, 1), 2, 1));
    member.writeAll();
    member.receive(C, new LogReplicationMessage.Prepare(3));
    member.writeAll();
    member.receive(C, new LogReplicationMessage.Fetch(3, LogPosition.START));

    member.settle();

    List<ReplicatedLogEntry> fetched = new ArrayList<>();
    for (ReplicationGroupMemberFixture.Sent sent : member.sent) {
      if (sent.message()
          instanceof ReplicationGroupMessage.OfLog(LogReplicationMessage.Fetched some)) {
        fetched.addAll(some.entries());
      }
    }
    assertThat(fetched)
        .extracting(ReferenceLogModel::position)
        .containsExactly(new LogPosition(1, 1), new LogPosition(2, 2));
    assertThat(shipped(1)).isEmpty();
  }
}
