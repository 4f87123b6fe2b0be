package io.troupe.lsm.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.SimLsmStore;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.LogReplicationMessage;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import io.troupe.lsm.replicated.VoterConfiguration;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A simulated node with its own store, in which the group under test is one of several. */
final class GroupSimNode implements GroupMemberOutputListener {

  /** The simulator, as a node sees it. */
  interface Environment {
    void send(GroupMemberId from, GroupMemberId to, ReplicationGroupMessage message);

    long now();

    /** A member releases its lease, optionally to a named successor. */
    void released(Optional<GroupMemberId> to);

    long transferId();

    /** A node writes the installation marker. */
    void installing(GroupSimNode node);

    /** An installation has finished, either at a restart or in a running member. */
    void installed(boolean afterStart);
  }

  static final ReplicationGroupId GROUP = new ReplicationGroupId(5);
  private static final List<ReplicationGroupId> OTHERS =
      List.of(new ReplicationGroupId(4), new ReplicationGroupId(6));

  final GroupMemberId id;
  final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  final List<Runnable> reads = new ArrayList<>();
  boolean leaseHeld;
  private final ReplicationGroupSettings settings;
  private final VoterConfiguration first;
  private final Environment environment;
  private final ReferenceLogModel truth;
  private final Random random;
  private SimLsmDisk disk;
  private @Nullable SimLsmStore store;
  private @Nullable ReplicationGroupMember member;
  private TreeMap<Long, LogPosition> log = new TreeMap<>();
  private LogPosition base = LogPosition.START;
  private long applied;
  private long announcedPromise;
  private boolean ended;
  private NavigableMap<String, String> neighbours = new TreeMap<>();

  GroupSimNode(
      GroupMemberId id,
      ReplicationGroupSettings settings,
      VoterConfiguration first,
      Environment environment,
      ReferenceLogModel truth,
      Random random) {
    this.id = id;
    this.settings = settings;
    this.first = first;
    this.environment = environment;
    this.truth = truth;
    this.random = random;
    this.disk = new SimLsmDisk(random.nextLong(), 1L << 30);
  }

  SimLsmDisk disk() {
    return disk;
  }

  boolean isUp() {
    return member != null;
  }

  ReplicationGroupMember member() {
    return Objects.requireNonNull(member);
  }

  SimLsmStore store() {
    return Objects.requireNonNull(store);
  }

  /** The first start, on a disk that does not fail. */
  void create() throws IOException {
    try (SimLsmStore made = SimLsmStore.open(disk)) {
      GroupMemberStorageLifecycle.create(made, GROUP, first);
      var batch = new WriteBatch();
      GroupSimWorkload.neighbours(batch, made::index);
      for (ReplicationGroupId other : OTHERS) {
        GroupMemberStorageLifecycle.create(made, other, first);
        new ReplicatedLogStore(made, other)
            .put(batch, new ReplicatedLogEntry(1, 1, new ReplicatedLogEntry.Barrier()));
        new SnapshotStagingArea(made, other).put(batch, 0, new byte[] {1});
      }
      made.commitAndWait(batch, Durability.SYNC);
      try (Snapshot now = made.snapshot()) {
        neighbours = GroupSimWorkload.outside(now, made::index);
      }
    }
    disk = disk.afterPowerLoss();
  }

  /** Starts; false when the power failed meanwhile. */
  boolean start() throws IOException {
    ended = false;
    try {
      SimLsmStore opened = SimLsmStore.open(disk);
      store = opened;
      watchFrom(opened);
      opened.watch(this::watch);
      GroupMemberStorageLifecycle start = GroupMemberStorageLifecycle.load(opened, settings);
      assertThat(start.loaded().promised())
          .as("promise of %s", id)
          .isGreaterThanOrEqualTo(announcedPromise);
      member =
          new ReplicationGroupMember(
              start, tasks::add, reads::add, environment::now, environment::transferId, this);
      check();
      return true;
    } catch (IOException | StoreException e) {
      if (!disk.isDead()) {
        throw e;
      }
      crash();
      return false;
    }
  }

  /** Records the log on disk before the member loads it. */
  private void watchFrom(SimLsmStore opened) {
    var records = new ReplicatedLogStore(opened, GROUP);
    ReplicatedLogStartupState loaded = records.load(new LogSizeTracker(settings.limits()));
    base = loaded.logSummary().base();
    applied = loaded.applied().index();
    log = new TreeMap<>();
    try (Snapshot now = opened.snapshot()) {
      for (ReplicatedLogEntry entry :
          records.read(now, base.index() + 1, loaded.logSummary().lastIndex(), Long.MAX_VALUE)) {
        log.put(entry.index(), ReferenceLogModel.position(entry));
      }
    }
  }

  /** The power fails, or the process ends. */
  void crash() throws IOException {
    SimLsmDisk left = random.nextInt(4) == 0 ? disk.afterKill() : disk.afterPowerLoss();
    if (store != null) {
      try {
        store.close();
      } catch (IOException e) {
        assertThat(disk.isDead()).isTrue(); // expected after a power loss
      }
    }
    disk = left;
    store = null;
    member = null;
    leaseHeld = false;
    tasks.clear();
    reads.clear();
  }

  /** The newest entry that it knows to be committed. */
  LogPosition committed() {
    return log.getOrDefault(member().committed(), base);
  }

  /** Whether the log contains the position, so that no snapshot is needed. */
  boolean has(LogPosition position) {
    return position.equals(base) || position.equals(log.get(position.index()));
  }

  boolean hasFailed() {
    return ended;
  }

  // ---- observed writes

  private void watch(WriteBatch batch) {
    var records = new ArrayList<Runnable>();
    boolean[] installs = new boolean[1];
    LogPosition[] claim = new LogPosition[] {LogPosition.START};
    batch.visit(
        new WriteBatch.Visitor() {
          @Override
          public void put(Index index, byte[] key, byte[] value) {
            if (!isGroupKey(key)) {
              return;
            }
            if (index.name().equals("group.log")) {
              long at = ByteBuffer.wrap(key).getLong(8);
              records.add(() -> written(LogEntryFormat.decode(at, value)));
            } else if (index.name().equals("group.state") && key[8] == 'a') {
              claim[0] = ReplicatedLogMetadataFormat.position(value).position();
            } else if (index.name().equals("group.state") && key[8] == 'b') {
              LogPosition newBase = ReplicatedLogMetadataFormat.position(value).position();
              records.add(() -> base = newBase);
            } else if (index.name().equals("group.state") && key[8] == 'i') {
              environment.installing(GroupSimNode.this);
            }
          }

          @Override
          public void delete(Index index, byte[] key) {
            installs[0] |= index.name().equals("group.state") && isGroupKey(key);
          }

          @Override
          public void deleteRange(Index index, byte[] from, byte[] to) {
            if (index.name().equals("group.log") && isGroupKey(from)) {
              long first = ByteBuffer.wrap(from).getLong(8);
              long last = to.length == 8 ? Long.MAX_VALUE : ByteBuffer.wrap(to).getLong(8);
              records.add(() -> log.subMap(first, last).clear());
            }
          }

          @Override
          public void add(Index index, byte[] key, long delta) {}
        });
    if (claim[0].index() > 0) {
      checkApplied(claim[0], installs[0]);
    }
    records.forEach(Runnable::run);
  }

  private static boolean isGroupKey(byte[] key) {
    return key.length > 8 && ByteBuffer.wrap(key).getLong() == GROUP.value();
  }

  private void written(ReplicatedLogEntry entry) {
    LogPosition previous = log.getOrDefault(entry.index() - 1, base);
    assertThat(previous.index()).isEqualTo(entry.index() - 1);
    truth.written(entry, previous);
    log.put(entry.index(), ReferenceLogModel.position(entry));
  }

  private void checkApplied(LogPosition position, boolean installs) {
    if (installs) {
      environment.installed(member == null);
      assertThat(position.index()).isLessThanOrEqualTo(truth.size());
      truth.applied(position);
    } else {
      for (long i = applied + 1; i <= position.index(); i++) {
        LogPosition own = log.get(i);
        if (own == null) {
          throw new AssertionError(id + " applies " + i + ", which it does not have");
        }
        truth.applied(own);
      }
    }
    applied = position.index();
  }

  // ---- checks

  /**
   * Checks that the group's ranges match the applied position, and that other data is unchanged.
   */
  void check() {
    try (Snapshot now = store().snapshot()) {
      Optional<LogPositionWithMembership> at = new ReplicatedLogStore(store(), GROUP).applied(now);
      if (at.isPresent()) {
        assertThat(at.get().position()).isEqualTo(truth.position(at.get().index()));
        assertThat(GroupSimWorkload.inside(now, store()::index))
            .as("state of %s at %s", id, at.get().position())
            .isEqualTo(truth.state(at.get().index()));
      }
      assertThat(GroupSimWorkload.outside(now, store()::index)).isEqualTo(neighbours);
      for (ReplicationGroupId other : OTHERS) {
        assertThat(new ReplicatedLogStore(store(), other).read(now, 1, 9, 100)).hasSize(1);
        assertThat(new SnapshotStagingArea(store(), other).isEmpty(now)).isFalse();
      }
    }
  }

  @Override
  public void send(GroupMemberId to, ReplicationGroupMessage message) {
    if (message instanceof ReplicationGroupMessage.OfLog(LogReplicationMessage ofLog)) {
      truth.sent(ofLog);
      if (ofLog instanceof LogReplicationMessage.Promised
          || ofLog instanceof LogReplicationMessage.Appended) {
        announcedPromise = Math.max(announcedPromise, ofLog.epoch());
      }
    }
    environment.send(id, to, message);
  }

  @Override
  public void serving(long epoch) {
    member().setMembershipSettled(random.nextInt(4) != 0);
    if (truth.served(epoch)) {
      assertThat(member().applied())
          .as("%s serves in epoch %s", id, epoch)
          .isGreaterThanOrEqualTo(truth.newestAcknowledged());
      check();
    }
  }

  @Override
  public void stoppedServing(long epoch) {}

  @Override
  public void releaseLease(Optional<GroupMemberId> to) {
    environment.released(to);
    tasks.add(
        () -> {
          leaseHeld = false; // not earlier, or the lease could be granted to it again in between
          member().leaseLost();
        });
  }

  @Override
  public void failed(Throwable why) {
    if (!disk.isDead()) {
      throw new AssertionError(id + " failed", why);
    }
    ended = true;
  }
}
