package io.troupe.lsm.group;

import static io.troupe.lsm.group.ReplicationGroupMemberFixture.A;
import static io.troupe.lsm.group.ReplicationGroupMemberFixture.ALL;
import static io.troupe.lsm.group.ReplicationGroupMemberFixture.C;
import static io.troupe.lsm.group.ReplicationGroupMemberFixture.GROUP;
import static io.troupe.lsm.group.ReplicationGroupMemberFixture.append;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.SimLsmStore;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the effect of a snapshot installation on a member's log and staged chunks. */
class SnapshotInstallerTest {

  private ReplicationGroupMemberFixture member;

  @BeforeEach
  void start() throws IOException {
    member = new ReplicationGroupMemberFixture();
  }

  private void offer(long transfer, LogPosition position) {
    member.receive(C, new ReplicationGroupMessage.Offer(transfer, position, ALL, 10));
    member.settle();
    assertThat(member.sent.getLast())
        .isEqualTo(
            new ReplicationGroupMemberFixture.Sent(
                C, new ReplicationGroupMessage.Pull(transfer, 0, false)));
  }

  private void chunk(long transfer, long number, int key, boolean last) {
    member.receive(
        C,
        new ReplicationGroupMessage.Chunk(
            transfer, number, ReplicationGroupMemberFixture.chunk((byte) key), last));
    member.settle();
  }

  @Test
  void conflictingLogIsDiscardedAfterSnapshot() throws IOException {
    member.receive(A, append(1, LogPosition.START, 8, 0));
    member.settle();
    assertThat(member.loaded().logSummary().last()).isEqualTo(new LogPosition(1, 8));

    offer(7, new LogPosition(2, 5));
    chunk(7, 0, 1, true);

    assertThat(member.member().applied()).isEqualTo(5);
    assertThat(member.loaded().logSummary().last()).isEqualTo(new LogPosition(2, 5));
    try (Snapshot now = member.store().snapshot()) {
      assertThat(new ReplicatedLogStore(member.store(), GROUP).read(now, 6, 9, 1000)).isEmpty();
    }
    assertThat(member.isStaged()).isFalse();

    member.receive(A, append(2, new LogPosition(2, 5), 6, 6));
    member.settle();
    member.restart();

    assertThat(member.loaded().logSummary().last()).isEqualTo(new LogPosition(2, 6));
    assertThat(member.loaded().logSummary().base()).isEqualTo(new LogPosition(2, 5));
    assertThat(member.state()).containsOnlyKeys("a2001");
  }

  @Test
  void closedMemberReportsWhenWritesComplete() {
    member.receive(A, append(1, LogPosition.START, 4, 0));
    member.settle();
    member.receive(A, append(1, new LogPosition(1, 4), 8, 0));

    member.member().close();

    assertThat(member.member().pendingWritesDone()).isNotDone();
    member.writeAll();
    assertThat(member.member().pendingWritesDone()).isDone();
    assertThat(member.loaded().logSummary().last()).isEqualTo(new LogPosition(1, 8));
  }

  @Test
  void matchingLogSuffixIsKeptAfterSnapshot() throws IOException {
    member.receive(A, append(1, LogPosition.START, 8, 0));
    member.settle();

    offer(7, new LogPosition(1, 5));
    chunk(7, 0, 1, true);
    member.receive(A, append(1, new LogPosition(1, 8), 9, 9));
    member.settle();
    assertThat(member.member().applied()).isEqualTo(9);
    member.restart();

    assertThat(member.loaded().logSummary().base()).isEqualTo(new LogPosition(1, 5));
    assertThat(member.loaded().logSummary().last()).isEqualTo(new LogPosition(1, 9));
  }

  /** A busy store refuses a trim, and a snapshot arrives before the retry. */
  @Test
  void delayedTrimDoesNotMoveBaseBeforeSnapshot() throws IOException {
    SimLsmStore store = member.store();
    store.watch(batch -> store.busy(writesMetadata(batch, 'a')));
    member.receive(A, append(1, LogPosition.START, 1100, 1100));
    member.settle();
    assertThat(member.member().applied()).isEqualTo(1100);
    store.watch(batch -> {});
    store.busy(false);

    offer(7, new LogPosition(2, 2000));
    chunk(7, 0, 1, true);
    assertThat(member.member().applied()).isEqualTo(2000);
    member.now += 100;
    member.member().tick();
    member.settle();
    member.restart();

    assertThat(member.loaded().logSummary().base()).isEqualTo(new LogPosition(2, 2000));
  }

  private static boolean writesMetadata(WriteBatch batch, char what) {
    var found = new AtomicBoolean();
    batch.visit(
        new WriteBatch.Visitor() {
          @Override
          public void put(Index index, byte[] key, byte[] value) {
            found.compareAndSet(false, index.name().equals("group.state") && key[8] == what);
          }

          @Override
          public void delete(Index index, byte[] key) {}

          @Override
          public void deleteRange(Index index, byte[] from, byte[] to) {}

          @Override
          public void add(Index index, byte[] key, long delta) {}
        });
    return found.get();
  }

  /** The log has entries of epoch 1. */
  @ParameterizedTest
  @CsvSource({"2, 2, 5", "1, 1, 8"})
  void installationResumedAtStartupKeepsOnlyMatchingSuffix(long at, long lastEpoch, long lastIndex)
      throws IOException {
    SimLsmStore store = member.store();
    var log = new ReplicatedLogStore(store, GROUP);
    var batch = new WriteBatch();
    for (ReplicatedLogEntry entry : ReplicationGroupMemberFixture.entries(1, 1, 8)) {
      log.put(batch, entry);
    }
    log.markInstalling(batch, new LogPositionWithMembership(new LogPosition(at, 5), ALL));
    new SnapshotStagingArea(store, GROUP)
        .put(batch, 0, ReplicationGroupMemberFixture.chunk((byte) 1));
    batch.put(store.index("a"), new byte[] {0x20, 9}, new byte[0]); // old state
    store.commitAndWait(batch, Durability.SYNC);

    assertThat(GroupMemberStorageLifecycle.salvageLog(store, GROUP)).isTrue();
    member.restart();

    ReplicatedLogStartupState loaded = member.loaded();
    assertThat(loaded.installing()).isEmpty();
    assertThat(loaded.applied().position()).isEqualTo(new LogPosition(at, 5));
    assertThat(loaded.logSummary().base()).isEqualTo(new LogPosition(at, 5));
    assertThat(loaded.logSummary().last()).isEqualTo(new LogPosition(lastEpoch, lastIndex));
    assertThat(member.state()).containsOnlyKeys("a2001");
    assertThat(member.isStaged()).isFalse();
  }

  /** A repair has dropped the second of three chunks, or all of them. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void installationIsNotResumedWithMissingChunks(boolean hasOtherChunks) {
    SimLsmStore store = member.store();
    var batch = new WriteBatch();
    new ReplicatedLogStore(store, GROUP)
        .markInstalling(batch, new LogPositionWithMembership(new LogPosition(1, 5), ALL));
    if (hasOtherChunks) {
      var staging = new SnapshotStagingArea(store, GROUP);
      staging.put(batch, 0, ReplicationGroupMemberFixture.chunk((byte) 1));
      staging.put(batch, 2, ReplicationGroupMemberFixture.chunk((byte) 2));
    }
    batch.put(store.index("a"), new byte[] {0x20, 9}, new byte[0]);
    store.commitAndWait(batch, Durability.SYNC);

    assertThat(GroupMemberStorageLifecycle.salvageLog(store, GROUP)).isFalse();
    assertThatThrownBy(member::restart).hasMessageContaining("chunks of the snapshot");
    assertThat(member.state()).containsOnlyKeys("a2009");
  }

  @Test
  void chunksOfAbandonedTransferAreNotInstalled() {
    offer(7, new LogPosition(2, 5));
    chunk(7, 0, 1, false);
    chunk(7, 1, 2, false);
    member.receive(C, new ReplicationGroupMessage.Close(7));
    offer(8, new LogPosition(2, 6));
    chunk(8, 0, 3, true);

    assertThat(member.member().applied()).isEqualTo(6);
    assertThat(member.state()).containsOnlyKeys("a2003");
    assertThat(member.isStaged()).isFalse();
  }

  @Test
  void restartDiscardsStagedChunks() throws IOException {
    offer(7, new LogPosition(2, 5));
    chunk(7, 0, 1, false);
    var sync = new WriteBatch().put(member.store().index("a"), new byte[] {0x70}, new byte[0]);
    member.store().commitAndWait(sync, Durability.SYNC);
    assertThat(member.isStaged()).isTrue();

    member.restart();

    assertThat(member.isStaged()).isFalse();
    assertThat(member.state()).isEmpty();
  }
}
