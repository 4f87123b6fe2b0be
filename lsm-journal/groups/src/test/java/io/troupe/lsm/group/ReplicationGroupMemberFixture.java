package io.troupe.lsm.group;

import io.troupe.lsm.SimLsmStore;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.LogReplicationMessage;
import io.troupe.lsm.replicated.LogReplicationSettings;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import io.troupe.lsm.replicated.VoterConfiguration;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;

/**
 * One member of a group of three. The test plays the other two, and decides when tasks and I/O run.
 */
final class ReplicationGroupMemberFixture implements GroupMemberOutputListener {

  static final ReplicationGroupId GROUP = new ReplicationGroupId(5);
  static final GroupMemberId A = new GroupMemberId("a");
  static final GroupMemberId SELF = new GroupMemberId("b");
  static final GroupMemberId C = new GroupMemberId("c");
  static final VoterConfiguration ALL = VoterConfiguration.of(A, SELF, C);

  /** Disables the cache for entries that are on disk. */
  static final ReplicationGroupSettings SETTINGS = settings(0);

  /** A message that the member sent. */
  record Sent(GroupMemberId to, ReplicationGroupMessage message) {}

  final List<Sent> sent = new ArrayList<>();

  /** The member's clock. */
  long now;

  private final ReplicationGroupSettings settings;
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private final ArrayDeque<Runnable> reads = new ArrayDeque<>();
  private SimLsmDisk disk = new SimLsmDisk(1, 1L << 30);
  private SimLsmStore store;
  private ReplicationGroupMember member;

  ReplicationGroupMemberFixture() throws IOException {
    this(0);
  }

  ReplicationGroupMemberFixture(long cacheBytes) throws IOException {
    settings = settings(cacheBytes);
    store = SimLsmStore.open(disk);
    GroupMemberStorageLifecycle.create(store, GROUP, ALL);
    member = start();
  }

  private static ReplicationGroupSettings settings(long cacheBytes) {
    return new ReplicationGroupSettings(
        GROUP,
        SELF,
        GroupSimWorkload.RANGES,
        new LogReplicationSettings(100, 64),
        new LogRetentionLimits(1000, 1 << 20),
        100,
        1 << 20,
        cacheBytes,
        1 << 20,
        200);
  }

  private ReplicationGroupMember start() {
    return new ReplicationGroupMember(
        GroupMemberStorageLifecycle.load(store, settings),
        tasks::add,
        reads::add,
        () -> now,
        () -> 1,
        this);
  }

  /** Restarts the member after a power failure. */
  void restart() throws IOException {
    disk = disk.afterPowerLoss();
    tasks.clear();
    reads.clear();
    store = SimLsmStore.open(disk);
    member = start();
  }

  SimLsmStore store() {
    return store;
  }

  ReplicationGroupMember member() {
    return member;
  }

  void receive(GroupMemberId from, ReplicationGroupMessage message) {
    member.received(from, message);
  }

  void receive(GroupMemberId from, LogReplicationMessage message) {
    receive(from, new ReplicationGroupMessage.OfLog(message));
  }

  /** Runs all pending writes and tasks, but no reads. */
  void writeAll() {
    while (store.hasQueued() || !tasks.isEmpty()) {
      store.write(10);
      while (!tasks.isEmpty()) {
        tasks.remove().run();
      }
    }
  }

  boolean hasPendingReads() {
    return !reads.isEmpty();
  }

  /** Runs all pending writes, tasks and reads. */
  void settle() {
    writeAll();
    while (!reads.isEmpty()) {
      reads.remove().run();
      writeAll();
    }
  }

  /** Loads the log state from the store. */
  ReplicatedLogStartupState loaded() {
    return new ReplicatedLogStore(store, GROUP).load(new LogSizeTracker(SETTINGS.limits()));
  }

  NavigableMap<String, String> state() {
    try (Snapshot now = store.snapshot()) {
      return GroupSimWorkload.inside(now, store::index);
    }
  }

  boolean isStaged() {
    try (Snapshot now = store.snapshot()) {
      return !new SnapshotStagingArea(store, GROUP).isEmpty(now);
    }
  }

  /** Creates no-op entries for an inclusive range of indices. */
  static List<ReplicatedLogEntry> entries(long epoch, long from, long to) {
    List<ReplicatedLogEntry> entries = new ArrayList<>();
    for (long index = from; index <= to; index++) {
      entries.add(new ReplicatedLogEntry(epoch, index, new ReplicatedLogEntry.Barrier()));
    }
    return entries;
  }

  static LogReplicationMessage.Append append(
      long epoch, LogPosition after, long to, long committed) {
    return new LogReplicationMessage.Append(
        epoch, after, entries(epoch, after.index() + 1, to), committed);
  }

  /** A part of a snapshot with one key of the first range, and an empty value. */
  static byte[] chunk(byte key) {
    return ByteBuffer.allocate(10)
        .putShort((short) 0)
        .putShort((short) 2)
        .putInt(0)
        .put((byte) 0x20)
        .put(key)
        .array();
  }

  @Override
  public void send(GroupMemberId to, ReplicationGroupMessage message) {
    sent.add(new Sent(to, message));
  }

  @Override
  public void serving(long epoch) {}

  @Override
  public void stoppedServing(long epoch) {}

  @Override
  public void releaseLease(Optional<GroupMemberId> to) {}

  @Override
  public void failed(Throwable why) {
    throw new AssertionError(why);
  }
}
