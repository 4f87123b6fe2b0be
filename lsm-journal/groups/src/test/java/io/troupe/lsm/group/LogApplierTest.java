package io.troupe.lsm.group;

import static io.troupe.lsm.group.ReplicationGroupMemberFixture.A;
import static io.troupe.lsm.group.ReplicationGroupMemberFixture.append;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.replicated.LogPosition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests when a follower applies committed entries. Without a cache, that starts with a read. */
final class LogApplierTest {
  private final ReplicationGroupMemberFixture follower = new ReplicationGroupMemberFixture();

  LogApplierTest() throws IOException {}

  /** Receives the second entry with the commit of the first. */
  private void receiveTwoEntries() {
    follower.receive(A, append(1, LogPosition.START, 1, 0));
    follower.settle();
    follower.receive(A, append(1, new LogPosition(1, 1), 2, 1));
  }

  @Test
  void appliesOnlyAfterTheLogWriteOfNewEntries() {
    receiveTwoEntries();

    assertThat(follower.hasPendingReads()).isFalse();

    follower.settle();
    assertThat(follower.member().applied()).isEqualTo(1);
  }

  @Test
  void appliesCachedEntriesInBatchesAndTheRestAtATick() throws IOException {
    var busy = new ReplicationGroupMemberFixture(1 << 20);
    List<Long> applied = new ArrayList<>();
    for (int index = 1; index <= 40; index++) {
      LogPosition after = index == 1 ? LogPosition.START : new LogPosition(1, index - 1);
      busy.receive(A, append(1, after, index, index - 1));
      busy.settle();
      applied.add(busy.member().applied());
    }
    assertThat(applied.stream().distinct()).containsExactly(0L, 16L, 32L);

    busy.member().tick();
    busy.settle();

    assertThat(busy.member().applied()).isEqualTo(39);
  }

  @Test
  void appliesAtOnceOnRequest() {
    receiveTwoEntries();

    follower.member().applyCommitted();

    assertThat(follower.hasPendingReads()).isTrue();
  }

  @Test
  void aTickDoesNotWaitForTheLogWrite() {
    receiveTwoEntries();

    follower.member().tick();

    assertThat(follower.hasPendingReads()).isTrue();
  }
}
