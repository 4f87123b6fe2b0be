package io.troupe.lsm.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.SimLsmStore;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import io.troupe.lsm.replicated.VoterConfiguration;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests that removing a group deletes all its data, with a power failure at any point. */
class GroupRemovalTest {

  private static final ReplicationGroupId GROUP = new ReplicationGroupId(5);
  private static final List<ReplicationGroupId> OTHERS =
      List.of(new ReplicationGroupId(4), new ReplicationGroupId(6));
  private static final GroupMemberId SELF = new GroupMemberId("a");
  private static final VoterConfiguration FIRST = VoterConfiguration.of(SELF);
  private static final ReplicationGroupSettings SETTINGS =
      ReplicationGroupSettings.of(GROUP, SELF, GroupSimWorkload.RANGES);

  /** Creates a store with a group that has every kind of record, between two other groups. */
  private static SimLsmDisk filled(long seed) throws IOException {
    var disk = new SimLsmDisk(seed, 1L << 30);
    try (SimLsmStore store = SimLsmStore.open(disk)) {
      var batch = new WriteBatch();
      GroupSimWorkload.neighbours(batch, store::index);
      for (ReplicationGroupId other : OTHERS) {
        GroupMemberStorageLifecycle.create(store, other, FIRST);
        new ReplicatedLogStore(store, other)
            .put(batch, new ReplicatedLogEntry(1, 1, new ReplicatedLogEntry.Barrier()));
        new SnapshotStagingArea(store, other).put(batch, 0, new byte[] {1});
      }
      GroupMemberStorageLifecycle.create(store, GROUP, FIRST);
      var log = new ReplicatedLogStore(store, GROUP);
      log.promise(batch, 7);
      for (int i = 1; i <= 20; i++) {
        log.put(batch, new ReplicatedLogEntry(3, i, new ReplicatedLogEntry.Batch(new byte[100])));
      }
      log.applied(batch, new LogPositionWithMembership(new LogPosition(3, 20), FIRST));
      new SnapshotStagingArea(store, GROUP).put(batch, 0, new byte[100]);
      for (int i = 0; i < 20; i++) {
        batch.put(store.index("a"), new byte[] {0x20, (byte) i}, new byte[50]);
        batch.put(store.index("b"), new byte[] {5, (byte) i}, new byte[50]);
        batch.put(store.index("c"), new byte[] {(byte) 0xff, (byte) i}, new byte[50]);
      }
      store.commitAndWait(batch, Durability.SYNC);
      store.runBackgroundWork();
    }
    return disk.afterPowerLoss();
  }

  /** The ids of the groups that have keys in an index. */
  private static Set<Long> groupsIn(SimLsmStore store, String index) {
    Set<Long> found = new HashSet<>();
    try (Snapshot now = store.snapshot();
        Cursor cursor = now.cursor(store.index(index), KeyRange.all())) {
      while (cursor.next()) {
        found.add(ByteBuffer.wrap(cursor.key()).getLong());
      }
    }
    return found;
  }

  private static NavigableMap<String, String> inside(SimLsmStore store) {
    try (Snapshot now = store.snapshot()) {
      return GroupSimWorkload.inside(now, store::index);
    }
  }

  private static NavigableMap<String, String> outside(SimLsmStore store) {
    try (Snapshot now = store.snapshot()) {
      return GroupSimWorkload.outside(now, store::index);
    }
  }

  private static void assertFullyRemoved(SimLsmStore store) {
    assertThat(inside(store)).isEmpty();
    for (String index : List.of("group.log", "group.state", "group.staging")) {
      assertThat(groupsIn(store, index)).as(index).containsExactlyInAnyOrder(4L, 6L);
    }
    assertThat(outside(store)).hasSize(7);
  }

  /** Removes the group with a scheduled power failure, and returns whether it finished first. */
  private static boolean removed(SimLsmDisk disk, long within) throws IOException {
    SimLsmStore store = SimLsmStore.open(disk);
    disk.losePowerAt(disk.operations() + within);
    try {
      GroupMemberStorageLifecycle.remove(store, GROUP, GroupSimWorkload.RANGES);
      return !disk.isDead();
    } catch (StoreException e) {
      assertThat(disk.isDead()).isTrue();
      return false;
    }
  }

  @Test
  void anInterruptedRemovalIsFinishedByTheNext() throws IOException {
    boolean through = false;
    int before = 0;
    int half = 0;
    for (int within = 0; !through; within++) {
      SimLsmDisk disk = filled(within);
      through = removed(disk, within);
      try (SimLsmStore store = SimLsmStore.open(disk.afterPowerLoss())) {
        boolean exists;
        try (Snapshot now = store.snapshot()) {
          exists = new ReplicatedLogStore(store, GROUP).exists(now);
        }
        if (loads(store)) {
          before++;
        } else if (exists) {
          half++;
          assertThatThrownBy(() -> GroupMemberStorageLifecycle.load(store, SETTINGS))
              .isInstanceOf(IllegalStateException.class)
              .hasMessageContaining("no longer exists in this store");
          assertThatThrownBy(() -> GroupMemberStorageLifecycle.create(store, GROUP, FIRST))
              .isInstanceOf(IllegalStateException.class)
              .hasMessageContaining("not finished");
        }
        GroupMemberStorageLifecycle.remove(store, GROUP, GroupSimWorkload.RANGES);
        assertFullyRemoved(store);
        assertThatThrownBy(() -> GroupMemberStorageLifecycle.load(store, SETTINGS))
            .isInstanceOf(IllegalStateException.class)
            .hasMessageContaining("not created");
      }
    }
    assertThat(before).isPositive();
    assertThat(half).isPositive();
  }

  /** Returns whether the group loads, and if so asserts that it is complete. */
  private static boolean loads(SimLsmStore store) {
    ReplicatedLogStartupState loaded;
    try {
      loaded = new ReplicatedLogStore(store, GROUP).load(new LogSizeTracker(SETTINGS.limits()));
    } catch (IllegalStateException e) {
      return false;
    }
    assertThat(loaded.logSummary().lastIndex()).isEqualTo(20);
    assertThat(loaded.promised()).isEqualTo(7);
    assertThat(loaded.applied().index()).isEqualTo(20);
    assertThat(inside(store)).hasSize(60);
    return true;
  }

  @Test
  void removingAbsentGroupLeavesItsRangesAlone() throws IOException {
    try (SimLsmStore store = SimLsmStore.open(filled(1))) {
      GroupMemberStorageLifecycle.remove(store, GROUP, GroupSimWorkload.RANGES);
      store.commitAndWait(
          new WriteBatch().put(store.index("b"), new byte[] {5, 1}, new byte[] {1}),
          Durability.SYNC);

      GroupMemberStorageLifecycle.remove(store, GROUP, GroupSimWorkload.RANGES);

      assertThat(inside(store)).hasSize(1); // the key has another owner by now
    }
  }

  @Test
  void removedGroupCanBeRecreated() throws IOException {
    try (SimLsmStore store = SimLsmStore.open(filled(2))) {
      GroupMemberStorageLifecycle.remove(store, GROUP, GroupSimWorkload.RANGES);

      GroupMemberStorageLifecycle.create(store, GROUP, FIRST);

      ReplicatedLogStartupState loaded = GroupMemberStorageLifecycle.load(store, SETTINGS).loaded();
      assertThat(loaded.logSummary().last()).isEqualTo(LogPosition.START);
      assertThat(loaded.promised()).isZero();
      assertThat(loaded.applied().index()).isZero();
    }
  }

  @Test
  void newestViewIsReadWithoutRunningMember() throws IOException {
    SimLsmDisk disk = filled(1);
    try (SimLsmStore store = SimLsmStore.open(disk)) {
      assertThat(GroupMemberStorageLifecycle.newestView(store, GROUP)).isEqualTo(1);
      assertThat(GroupMemberStorageLifecycle.newestView(store, new ReplicationGroupId(77)))
          .isEqualTo(-1);

      var batch = new WriteBatch();
      var more = new ReplicatedLogEntry.Members(FIRST.with(new GroupMemberId("b")));
      new ReplicatedLogStore(store, GROUP).put(batch, new ReplicatedLogEntry(3, 21, more));
      store.commitAndWait(batch, Durability.SYNC);

      assertThat(GroupMemberStorageLifecycle.newestView(store, GROUP)).isEqualTo(2);
    }
  }
}
