package io.troupe.lsm.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.Durability;
import io.troupe.lsm.SimStore;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.disk.SimDisk;
import io.troupe.lsm.replicated.LogEntry;
import io.troupe.lsm.replicated.MemberId;
import java.io.IOException;
import org.junit.jupiter.api.Test;

final class ForcedRecoveryTest {
  private static final MemberId SUCCESSOR = new MemberId("b/2");
  private static final int ENTRIES = 10;
  private static final byte[] AMENDED = {0x20, 100};

  /** A follower with entries that it does not know to be committed. */
  private static SimDisk follower(long seed) throws IOException {
    var disk = new SimDisk(seed, 1L << 30);
    try (SimStore store = SimStore.open(disk)) {
      GroupStart.create(store, OneMember.GROUP, OneMember.ALL);
      var log = new LogStore(store, OneMember.GROUP);
      var batch = new WriteBatch();
      log.promise(batch, 7);
      for (int i = 1; i <= ENTRIES; i++) {
        var change =
            new WriteBatch().put(store.index("a"), new byte[] {0x20, (byte) i}, new byte[50]);
        log.put(
            batch,
            new LogEntry(3, i, new LogEntry.Batch(PortableBatch.encode(change, SimState.RANGES))));
      }
      store.commitAndWait(batch, Durability.SYNC);
      store.settle();
    }
    return disk.afterPowerLoss();
  }

  private static void recover(SimStore store) {
    ForcedRecovery.continueAlone(
        GroupStart.load(store, OneMember.SETTINGS),
        SUCCESSOR,
        batch -> batch.put(store.index("a"), AMENDED, new byte[1]));
  }

  @Test
  void keepsEveryEntryWheneverThePowerFails() throws IOException {
    int repeated = 0;
    boolean finished = false;
    for (int within = 0; !finished; within++) {
      SimDisk disk = follower(within);
      SimStore dying = SimStore.open(disk);
      disk.losePowerAt(disk.operations() + within);
      try {
        recover(dying);
        finished = !disk.isDead();
      } catch (StoreException e) {
        assertThat(disk.isDead()).isTrue();
      }

      try (SimStore store = SimStore.open(disk.afterPowerLoss())) {
        if (ForcedRecovery.membership(GroupStart.load(store, OneMember.SETTINGS))
            .equals(OneMember.ALL)) {
          assertThat(finished).isFalse();
          assertThat(GroupStart.member(store, OneMember.GROUP)).isEmpty();
          repeated++;
          recover(store);
        }

        Loaded loaded = GroupStart.load(store, OneMember.SETTINGS).loaded();
        assertThat(loaded.applied().membership().voters()).containsExactly(SUCCESSOR);
        assertThat(GroupStart.member(store, OneMember.GROUP)).contains(SUCCESSOR);
        assertThat(loaded.outline().last()).isEqualTo(loaded.outline().base());
        assertThat(loaded.outline().lastIndex()).isGreaterThan(1_000_000_000L);
        assertThat(loaded.promised()).isGreaterThan(1_000_000L);
        try (Snapshot now = store.snapshot()) {
          assertThat(SimState.inside(now, store::index)).hasSize(ENTRIES + 1);
        }
      }
    }
    assertThat(repeated).isPositive();
  }
}
