package io.troupe.sharding;

import io.troupe.actors.id.NodeId;
import io.troupe.lsm.group.ReplicationGroupId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches the master of each group. Entries are only hints, since a member that is not master
 * refuses requests. The members of a group in use are polled, so a failed master soon expires.
 * Thread-safe; a query costs one map look-up.
 */
public final class MasterLocationCache {
  /** The polling interval while a group is in use. */
  private static final long REFRESH_NANOS = Duration.ofMillis(300).toNanos();

  /** The polling interval while the master is unknown. */
  private static final long MISS_RETRY_NANOS = Duration.ofMillis(20).toNanos();

  /** How long an announcement is valid. */
  private static final long TTL_NANOS = Duration.ofSeconds(2).toNanos();

  /** How long an announcement overrides those of older epochs. */
  private static final long EPOCH_TTL_NANOS = Duration.ofSeconds(10).toNanos();

  /** Above this size, groups that were not used recently are evicted. */
  private static final int MAX_ENTRIES = 100_000;

  private final LongSupplier nanoClock;
  private final Map<ReplicationGroupId, CachedMaster> known = new ConcurrentHashMap<>();
  private volatile BiConsumer<ReplicationGroupId, List<NodeId>> lookUp = (group, members) -> {};

  private record CachedMaster(@Nullable NodeId node, long epoch, long confirmedAt, long askedAt) {}

  /**
   * Creates an empty cache.
   *
   * @param nanoClock a monotonic clock
   */
  public MasterLocationCache(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /** Sets the non-blocking function that polls a group's members. */
  public void setLookUp(BiConsumer<ReplicationGroupId, List<NodeId>> asksMembers) {
    lookUp = asksMembers;
  }

  /**
   * Returns the group's master if it is known.
   *
   * @param members the nodes to poll
   */
  public Optional<NodeId> of(ReplicationGroupId group, List<NodeId> members) {
    long now = nanoClock.getAsLong();
    CachedMaster k = known.get(group);
    if (k == null) {
      ask(group, members, now);
      return Optional.empty();
    }
    boolean isFresh = k.node() != null && now - k.confirmedAt() < TTL_NANOS;
    if (now - k.askedAt() >= (isFresh ? REFRESH_NANOS : MISS_RETRY_NANOS)) {
      ask(group, members, now);
    }
    return isFresh ? Optional.ofNullable(k.node()) : Optional.empty();
  }

  private void ask(ReplicationGroupId group, List<NodeId> members, long now) {
    if (known.size() >= MAX_ENTRIES) {
      known.values().removeIf(k -> now - k.askedAt() >= TTL_NANOS);
    }
    known.merge(
        group,
        new CachedMaster(null, 0, now, now),
        (old, fresh) -> new CachedMaster(old.node(), old.epoch(), old.confirmedAt(), now));
    lookUp.accept(group, members);
  }

  /**
   * Records that a node serves the group. An older epoch is ignored, unless the newer one has long
   * been silent: the group may then have been restored from a backup.
   */
  public void onMasterAnnounced(ReplicationGroupId group, NodeId node, long epoch) {
    long now = nanoClock.getAsLong();
    known.computeIfPresent(
        group,
        (g, old) ->
            epoch < old.epoch() && now - old.confirmedAt() < EPOCH_TTL_NANOS
                ? old
                : new CachedMaster(node, epoch, now, old.askedAt()));
  }
}
