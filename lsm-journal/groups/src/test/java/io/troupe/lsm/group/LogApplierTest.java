package io.troupe.lsm.group;

import static io.troupe.lsm.group.ReplicationGroupMemberFixture.A;
import static io.troupe.lsm.group.ReplicationGroupMemberFixture.append;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.replicated.LogPosition;
import java.io.IOException;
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
  void aTickDoesNotWaitForTheLogWrite() {
    receiveTwoEntries();

    follower.member().tick();

    assertThat(follower.hasPendingReads()).isTrue();
  }
}
