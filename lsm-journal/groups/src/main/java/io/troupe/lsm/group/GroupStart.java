package io.troupe.lsm.group;

import io.troupe.lsm.Durability;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.MemberId;
import io.troupe.lsm.replicated.Membership;
import io.troupe.lsm.replicated.Position;
import java.util.Map;
import java.util.Optional;

/** What a member does before it takes part, and may block for: not on an actor's thread. */
public final class GroupStart {

  /**
   * Where a log begins whose group had a state before: a member that has nothing cannot go on from
   * there with entries, and gets a snapshot.
   */
  private static final Position ADOPTED = new Position(1, 1);

  private final GroupStore store;
  private final GroupSettings settings;
  private final LogStore log;
  private final Staging staging;
  private final StateRanges ranges;
  private final LogSizes sizes;
  private final Loaded loaded;

  private GroupStart(
      GroupStore store,
      GroupSettings settings,
      LogStore log,
      Staging staging,
      StateRanges ranges,
      LogSizes sizes,
      Loaded loaded) {
    this.store = store;
    this.settings = settings;
    this.log = log;
    this.staging = staging;
    this.ranges = ranges;
    this.sizes = sizes;
    this.loaded = loaded;
  }

  /**
   * Makes a group known to a store, durably; does nothing when it is.
   *
   * @param first who voted when the group began, on every member and for ever the same: also on one
   *     that joins later, which learns from the others who votes now
   * @throws IllegalStateException when it was removed, and the removal is not finished
   * @throws StoreException when the store cannot write it
   */
  public static void create(GroupStore store, GroupId group, Membership first) {
    new LogStore(store, group).create(first);
  }

  /**
   * Makes a group known to the store whose ranges have its first state: what was kept without a log
   * gets one. Does nothing when it is known. Epoch 1 is taken for the time before.
   *
   * @param name that {@link #names} tells
   * @throws IllegalStateException as {@link #create}
   */
  public static void adopt(GroupStore store, GroupId group, String name, Membership first) {
    var log = new LogStore(store, group);
    log.create(
        new StateAt(ADOPTED, first),
        batch -> {
          log.promise(batch, ADOPTED.epoch());
          log.named(batch, name);
        });
  }

  /**
   * Makes a group known to a store that joins it, which begins with nothing; does nothing when it
   * is known. Finishes a removal that was interrupted. What the others have comes as a snapshot, or
   * as entries where the log still begins with its first.
   *
   * @param ranges the keys that the group owns
   * @param self a member that nobody has ever been: one that comes back to a group which it had
   *     left has forgotten what it promised there
   * @param known who votes, as far as is known; replaced by what the others tell
   */
  public static void join(
      GroupStore store,
      GroupId group,
      GroupRanges ranges,
      String name,
      MemberId self,
      Membership known) {
    var log = new LogStore(store, group);
    boolean half;
    try (Snapshot now = store.snapshot()) {
      half = log.isBeingRemoved(now);
    }
    if (half) {
      remove(store, group, ranges);
    }
    log.create(
        new StateAt(Position.START, new Membership(0, known.voters())),
        batch -> {
          log.member(batch, self);
          log.named(batch, name);
        });
  }

  /** Who this store's member is, where it has joined a group that there was. */
  public static Optional<MemberId> member(GroupStore store, GroupId group) {
    try (Snapshot now = store.snapshot()) {
      return new LogStore(store, group).member(now);
    }
  }

  /** Whether a store has anything of a group, also while that is being removed. */
  public static boolean exists(GroupStore store, GroupId group) {
    try (Snapshot now = store.snapshot()) {
      return new LogStore(store, group).exists(now);
    }
  }

  /**
   * The index of the last entry that a snapshot of the store shows as applied. It is empty while
   * the group's ranges are being replaced or removed, and are no consistent state.
   */
  public static Optional<Long> applied(GroupStore store, GroupId group, Snapshot snapshot) {
    var log = new LogStore(store, group);
    return log.isBeingRemoved(snapshot)
        ? Optional.empty()
        : log.applied(snapshot).map(StateAt::index);
  }

  /**
   * The number of the newest membership in the log that a store has of a group, committed or not;
   * -1 where it has none, or the group is being removed. One walk over the log.
   */
  public static int newestView(GroupStore store, GroupId group) {
    var log = new LogStore(store, group);
    try (Snapshot now = store.snapshot()) {
      if (!log.exists(now) || log.isBeingRemoved(now)) {
        return -1;
      }
    }
    Loaded loaded = log.load(new LogSizes(new LogLimits(1, 1)));
    int installing = loaded.installing().map(at -> at.membership().view()).orElse(0);
    int first = loaded.outline().lastIndex() > 0 ? 1 : 0; // which is no entry
    return Math.max(Math.max(installing, first), loaded.outline().membership().view());
  }

  /** The groups that a store has anything of, as far as they have a name. */
  public static Map<GroupId, String> names(GroupStore store) {
    return LogStore.names(store);
  }

  /**
   * Finishes an installation that was interrupted, and reads what the log has: one walk over it.
   *
   * @throws IllegalStateException when the group was not created in this store, or its removal has
   *     begun
   * @throws StoreException CORRUPT when its records do not fit together; others as the store says
   */
  public static GroupStart load(GroupStore store, GroupSettings settings) {
    var log = new LogStore(store, settings.group());
    var staging = new Staging(store, settings.group());
    var ranges = new StateRanges(store, settings.ranges());
    var sizes = new LogSizes(settings.limits());
    Loaded loaded = log.load(sizes);
    if (loaded.installing().isPresent()) {
      Installation.finish(store, log, staging, ranges, loaded);
      sizes = new LogSizes(settings.limits());
      loaded = log.load(sizes);
    }
    boolean staged;
    try (Snapshot now = store.snapshot()) {
      staged = !staging.isEmpty(now);
    }
    if (staged) {
      var clear = new WriteBatch(); // of a transfer that nobody remembers
      staging.clear(clear);
      store.commitAndWait(clear, Durability.OS);
    }
    return new GroupStart(store, settings, log, staging, ranges, sizes, loaded);
  }

  /**
   * Removes a group that has ended for good, with everything in its ranges; does nothing when it is
   * not there. From the first thing on that this writes the group does not exist any more, so that
   * nobody is served a half of it; what is left by a removal that was interrupted goes with the
   * next call. Its member has to be closed. Works on a disk that is nearly full, too. Blocks.
   *
   * @param ranges those that the group was created for
   * @throws StoreException when the store cannot write
   */
  public static void remove(GroupStore store, GroupId group, GroupRanges ranges) {
    var log = new LogStore(store, group);
    try (Snapshot now = store.snapshot()) {
      if (!log.exists(now)) {
        return; // the ranges may be somebody else's by now
      }
    }
    var mark = new WriteBatch().reclaiming();
    log.removing(mark);
    store.commitAndWait(mark, Durability.SYNC);
    var state = new StateRanges(store, ranges);
    for (int i = 0; i < state.count(); i++) {
      var range = new WriteBatch();
      state.delete(range, i);
      if (range.size() > 0) {
        store.commitAndWait(range, Durability.OS);
      }
    }
    var end = new WriteBatch();
    new Staging(store, group).clear(end);
    log.remove(end);
    store.commitAndWait(end, Durability.SYNC);
  }

  GroupStore store() {
    return store;
  }

  /** Of the member that is to take part. */
  public GroupSettings settings() {
    return settings;
  }

  LogStore log() {
    return log;
  }

  Staging staging() {
    return staging;
  }

  StateRanges ranges() {
    return ranges;
  }

  LogSizes sizes() {
    return sizes;
  }

  Loaded loaded() {
    return loaded;
  }
}
