package io.troupe.lsm.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.Durability;
import io.troupe.lsm.SimLsmStore;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import java.io.IOException;
import org.junit.jupiter.api.Test;

final class ForcedSingleVoterReconfigurationTest {
  private static final GroupMemberId SUCCESSOR = new GroupMemberId("b/2");
  private static final int ENTRIES = 10;
  private static final byte[] AMENDED = {0x20, 100};

  /** A follower with entries that it does not know to be committed. */
  private static SimLsmDisk follower(long seed) throws IOException {
    var disk = new SimLsmDisk(seed, 1L << 30);
    try (SimLsmStore store = SimLsmStore.open(disk)) {
      GroupMemberStorageLifecycle.create(
          store, ReplicationGroupMemberFixture.GROUP, ReplicationGroupMemberFixture.ALL);
      var log = new ReplicatedLogStore(store, ReplicationGroupMemberFixture.GROUP);
      var batch = new WriteBatch();
      log.promise(batch, 7);
      for (int i = 1; i <= ENTRIES; i++) {
        var change =
            new WriteBatch().put(store.index("a"), new byte[] {0x20, (byte) i}, new byte[50]);
        log.put(
            batch,
            new ReplicatedLogEntry(
                3,
                i,
                new ReplicatedLogEntry.Batch(
                    PortableBatchCodec.encode(change, GroupSimWorkload.RANGES))));
      }
      store.commitAndWait(batch, Durability.SYNC);
      store.runBackgroundWork();
    }
    return disk.afterPowerLoss();
  }

  private static void recover(SimLsmStore store) {
    ForcedSingleVoterReconfiguration.continueAlone(
        GroupMemberStorageLifecycle.load(store, ReplicationGroupMemberFixture.SETTINGS),
        SUCCESSOR,
        batch -> batch.put(store.index("a"), AMENDED, new byte[1]));
  }

  @Test
  void keepsEveryEntryWheneverThePowerFails() throws IOException {
    int repeated = 0;
    boolean finished = false;
    for (int within = 0; !finished; within++) {
      SimLsmDisk disk = follower(within);
      SimLsmStore dying = SimLsmStore.open(disk);
      disk.losePowerAt(disk.operations() + within);
      try {
        recover(dying);
        finished = !disk.isDead();
      } catch (StoreException e) {
        assertThat(disk.isDead()).isTrue();
      }

      try (SimLsmStore store = SimLsmStore.open(disk.afterPowerLoss())) {
        if (ForcedSingleVoterReconfiguration.membership(
                GroupMemberStorageLifecycle.load(store, ReplicationGroupMemberFixture.SETTINGS))
            .equals(ReplicationGroupMemberFixture.ALL)) {
          assertThat(finished).isFalse();
          assertThat(GroupMemberStorageLifecycle.member(store, ReplicationGroupMemberFixture.GROUP))
              .isEmpty();
          repeated++;
          recover(store);
        }

        ReplicatedLogStartupState loaded =
            GroupMemberStorageLifecycle.load(store, ReplicationGroupMemberFixture.SETTINGS)
                .loaded();
        assertThat(loaded.applied().membership().voters()).containsExactly(SUCCESSOR);
        assertThat(GroupMemberStorageLifecycle.member(store, ReplicationGroupMemberFixture.GROUP))
            .contains(SUCCESSOR);
        assertThat(loaded.logSummary().last()).isEqualTo(loaded.logSummary().base());
        assertThat(loaded.logSummary().lastIndex()).isGreaterThan(1_000_000_000L);
        assertThat(loaded.promised()).isGreaterThan(1_000_000L);
        try (Snapshot now = store.snapshot()) {
          assertThat(GroupSimWorkload.inside(now, store::index)).hasSize(ENTRIES + 1);
        }
      }
    }
    assertThat(repeated).isPositive();
  }
}
