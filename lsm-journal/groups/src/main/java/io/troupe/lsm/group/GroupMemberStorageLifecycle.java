package io.troupe.lsm.group;

import io.troupe.lsm.Durability;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.VoterConfiguration;
import java.util.Map;
import java.util.Optional;

/**
 * Creates, loads and removes a group member's stored state. Methods block, so do not call them on
 * an actor's thread.
 */
public final class GroupMemberStorageLifecycle {

  /**
   * The base of a log that is added to existing state. An empty member cannot reach it with
   * entries, and so gets a snapshot.
   */
  private static final LogPosition ADOPTED = new LogPosition(1, 1);

  private final ReplicationGroupBackingStore store;
  private final ReplicationGroupSettings settings;
  private final ReplicatedLogStore log;
  private final SnapshotStagingArea staging;
  private final LocalGroupKeyRanges ranges;
  private final LogSizeTracker sizes;
  private final ReplicatedLogStartupState loaded;

  private GroupMemberStorageLifecycle(
      ReplicationGroupBackingStore store,
      ReplicationGroupSettings settings,
      ReplicatedLogStore log,
      SnapshotStagingArea staging,
      LocalGroupKeyRanges ranges,
      LogSizeTracker sizes,
      ReplicatedLogStartupState loaded) {
    this.store = store;
    this.settings = settings;
    this.log = log;
    this.staging = staging;
    this.ranges = ranges;
    this.sizes = sizes;
    this.loaded = loaded;
  }

  /**
   * Durably creates a group in a store, unless it exists.
   *
   * @param first the initial membership, always the same on every member; a member that joins later
   *     learns the current one from its peers
   * @throws IllegalStateException if a removal of the group is unfinished
   * @throws StoreException if the write fails
   */
  public static void create(
      ReplicationGroupBackingStore store, ReplicationGroupId group, VoterConfiguration first) {
    new ReplicatedLogStore(store, group).create(first);
  }

  /**
   * Creates a group whose initial state is the unreplicated data already in its ranges, unless the
   * group exists. Epoch 1 stands for the time before the log.
   *
   * @param name the name that {@link #names} returns
   * @throws IllegalStateException as {@link #create}
   */
  public static void adopt(
      ReplicationGroupBackingStore store,
      ReplicationGroupId group,
      String name,
      VoterConfiguration first) {
    var log = new ReplicatedLogStore(store, group);
    log.create(
        new LogPositionWithMembership(ADOPTED, first),
        batch -> {
          log.promise(batch, ADOPTED.epoch());
          log.putName(batch, name);
        });
  }

  /**
   * Creates an empty member of an existing group, unless the store has one. Finishes an interrupted
   * removal first. The member receives the state as a snapshot, or as entries if the log is still
   * complete.
   *
   * @param ranges the keys that the group owns
   * @param self a member id that was never used, since a returning node has lost its earlier
   *     promises
   * @param known the voters as far as known, until peers report the membership
   */
  public static void join(
      ReplicationGroupBackingStore store,
      ReplicationGroupId group,
      GroupRanges ranges,
      String name,
      GroupMemberId self,
      VoterConfiguration known) {
    var log = new ReplicatedLogStore(store, group);
    boolean removalPending;
    try (Snapshot now = store.snapshot()) {
      removalPending = log.isBeingRemoved(now);
    }
    if (removalPending) {
      remove(store, group, ranges);
    }
    log.create(
        new LogPositionWithMembership(LogPosition.START, new VoterConfiguration(0, known.voters())),
        batch -> {
          log.member(batch, self);
          log.putName(batch, name);
        });
  }

  /** The local member's id, if it joined an existing group. */
  public static Optional<GroupMemberId> member(
      ReplicationGroupBackingStore store, ReplicationGroupId group) {
    try (Snapshot now = store.snapshot()) {
      return new ReplicatedLogStore(store, group).member(now);
    }
  }

  /** Whether the store has any state of the group, even during its removal. */
  public static boolean exists(ReplicationGroupBackingStore store, ReplicationGroupId group) {
    try (Snapshot now = store.snapshot()) {
      return new ReplicatedLogStore(store, group).exists(now);
    }
  }

  /**
   * The index of the last entry that a snapshot of the store shows as applied. It is empty while
   * the group's ranges are being replaced or removed, and are no consistent state.
   */
  public static Optional<Long> applied(
      ReplicationGroupBackingStore store, ReplicationGroupId group, Snapshot snapshot) {
    var log = new ReplicatedLogStore(store, group);
    return log.isBeingRemoved(snapshot)
        ? Optional.empty()
        : log.applied(snapshot).map(LogPositionWithMembership::index);
  }

  /**
   * Scans the group's log for the number of the newest membership, committed or not. Returns -1 if
   * the group is absent or being removed.
   */
  public static int newestView(ReplicationGroupBackingStore store, ReplicationGroupId group) {
    var log = new ReplicatedLogStore(store, group);
    if (!log.isLive()) {
      return -1;
    }
    ReplicatedLogStartupState loaded = log.load(new LogSizeTracker(new LogRetentionLimits(1, 1)));
    int installing = loaded.installing().map(at -> at.membership().view()).orElse(0);
    int first = loaded.logSummary().lastIndex() > 0 ? 1 : 0; // the initial membership has no entry
    return Math.max(Math.max(installing, first), loaded.logSummary().membership().view());
  }

  /**
   * Closes the gaps that a store repair has left in a group's log, if the group exists, so that its
   * member can load. Unapplied entries after a gap are discarded, although the member may have
   * acknowledged them. Call it only if the operator accepts that loss. The member must be closed.
   *
   * @return false if the member still cannot load, because the repair has dropped part of a
   *     snapshot that was being installed
   */
  public static boolean salvageLog(ReplicationGroupBackingStore store, ReplicationGroupId group) {
    var log = new ReplicatedLogStore(store, group);
    if (!log.isLive()) {
      return true;
    }
    log.salvage();
    try (Snapshot now = store.snapshot()) {
      return !log.isInstalling(now) || !new SnapshotStagingArea(store, group).hasGap(now);
    }
  }

  /** The named groups of which the store has any state. */
  public static Map<ReplicationGroupId, String> names(ReplicationGroupBackingStore store) {
    return ReplicatedLogStore.names(store);
  }

  /**
   * Finishes an interrupted snapshot installation, and scans the log.
   *
   * @throws IllegalStateException if the group was not created in this store or is being removed
   * @throws StoreException CORRUPT if the records are inconsistent, or any error of the store
   */
  public static GroupMemberStorageLifecycle load(
      ReplicationGroupBackingStore store, ReplicationGroupSettings settings) {
    var log = new ReplicatedLogStore(store, settings.group());
    var staging = new SnapshotStagingArea(store, settings.group());
    var ranges = new LocalGroupKeyRanges(store, settings.ranges());
    var sizes = new LogSizeTracker(settings.limits());
    ReplicatedLogStartupState loaded = log.load(sizes);
    if (loaded.installing().isPresent()) {
      SnapshotInstaller.finish(store, log, staging, ranges, loaded);
      sizes = new LogSizeTracker(settings.limits());
      loaded = log.load(sizes);
    }
    boolean staged;
    try (Snapshot now = store.snapshot()) {
      staged = !staging.isEmpty(now);
    }
    if (staged) {
      var clear = new WriteBatch(); // drop the chunks of an abandoned transfer
      staging.clear(clear);
      store.commitAndWait(clear, Durability.OS);
    }
    return new GroupMemberStorageLifecycle(store, settings, log, staging, ranges, sizes, loaded);
  }

  /**
   * Removes a group and all data in its ranges, if it exists. The group ceases to exist with the
   * first write, so partial state is never served, and the next call finishes an interrupted
   * removal. The member must be closed. Works on a nearly full disk. Blocks.
   *
   * @param ranges the ranges with which the group was created
   * @throws StoreException if a write fails
   */
  public static void remove(
      ReplicationGroupBackingStore store, ReplicationGroupId group, GroupRanges ranges) {
    var log = new ReplicatedLogStore(store, group);
    try (Snapshot now = store.snapshot()) {
      if (!log.exists(now)) {
        return; // the ranges may have another owner by now
      }
    }
    var mark = new WriteBatch().reclaiming();
    log.markRemoving(mark);
    store.commitAndWait(mark, Durability.SYNC);
    var state = new LocalGroupKeyRanges(store, ranges);
    for (int i = 0; i < state.count(); i++) {
      var range = new WriteBatch();
      state.delete(range, i);
      if (range.size() > 0) {
        store.commitAndWait(range, Durability.OS);
      }
    }
    var end = new WriteBatch();
    new SnapshotStagingArea(store, group).clear(end);
    log.remove(end);
    store.commitAndWait(end, Durability.SYNC);
  }

  ReplicationGroupBackingStore store() {
    return store;
  }

  public ReplicationGroupSettings settings() {
    return settings;
  }

  ReplicatedLogStore log() {
    return log;
  }

  SnapshotStagingArea staging() {
    return staging;
  }

  LocalGroupKeyRanges ranges() {
    return ranges;
  }

  LogSizeTracker sizes() {
    return sizes;
  }

  ReplicatedLogStartupState loaded() {
    return loaded;
  }
}
