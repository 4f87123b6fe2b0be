package io.troupe.lsm.group;

import static io.troupe.lsm.group.ReplicationGroupMemberFixture.A;
import static io.troupe.lsm.group.ReplicationGroupMemberFixture.append;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.replicated.LogPosition;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests when a follower applies committed entries. */
final class LogApplierTest {
  private final ReplicationGroupMemberFixture follower = new ReplicationGroupMemberFixture();

  LogApplierTest() throws IOException {}

  /** Receives entries one by one, each with the commit of the previous one. */
  private void receive(long from, long to) {
    for (long index = from; index <= to; index++) {
      LogPosition after = index == 1 ? LogPosition.START : new LogPosition(1, index - 1);
      follower.receive(A, append(1, after, index, index - 1));
      follower.settle();
    }
  }

  @Test
  void appliesAStreamOfEntriesInBatches() {
    receive(1, LogApplier.DEFERRED_ENTRIES);
    assertThat(follower.member().applied()).isZero();

    receive(LogApplier.DEFERRED_ENTRIES + 1, LogApplier.DEFERRED_ENTRIES + 1);
    assertThat(follower.member().applied()).isEqualTo(LogApplier.DEFERRED_ENTRIES);
  }

  @Test
  void appliesDeferredEntriesAtTheNextTick() {
    receive(1, 3);

    follower.member().tick();
    follower.settle();

    assertThat(follower.member().applied()).isEqualTo(2);
  }

  @Test
  void appliesAtOnceIfNoEntryFollows() {
    receive(1, 3);

    follower.receive(A, append(1, new LogPosition(1, 3), 3, 3));
    follower.settle();

    assertThat(follower.member().applied()).isEqualTo(3);
  }
}
