package io.troupe.mrc.volume;

import io.troupe.actors.id.Epoch;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.lease.LeaseReply;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The leadership of an unreplicated partition, for which no other node can compete. */
final class UnreplicatedPartitionLeadership implements PartitionLeadership {
  private static final Logger LOG = LoggerFactory.getLogger(UnreplicatedPartitionLeadership.class);

  /** Changes stop this long before the lease expires, so that the batch in flight can finish. */
  private static final Duration MARGIN = Duration.ofSeconds(1);

  private final PartitionId partition;
  private final Clock clock;
  private final Runnable acquire;
  private final BooleanSupplier isUnreplicated;
  private Epoch epoch = Epoch.NONE;
  private Instant until = Instant.MIN;

  /**
   * Creates a leadership that has no lease yet.
   *
   * @param acquire requests the partition's lease
   * @param isUnreplicated becomes false when the partition is to be replicated
   */
  UnreplicatedPartitionLeadership(
      PartitionId partition, Clock clock, Runnable acquire, BooleanSupplier isUnreplicated) {
    this.partition = partition;
    this.clock = clock;
    this.acquire = acquire;
    this.isUnreplicated = isUnreplicated;
  }

  @Override
  public void requestLease() {
    acquire.run();
  }

  @Override
  public void onLeaseReply(LeaseReply reply) {
    switch (reply) {
      case LeaseReply.Granted g -> {
        epoch = g.epoch();
        until = g.until();
      }
      case LeaseReply.Refused r ->
          LOG.warn("partition={} event=lease-refused reason={}", partition, r.reason());
      case LeaseReply.Outdated o ->
          LOG.warn("partition={} event=lease-refused newest-view={}", partition, o.newest());
      case LeaseReply.Lost l -> until = Instant.MIN;
      case LeaseReply.Wanted w -> {}
      case LeaseReply.Closed c -> {}
    }
  }

  @Override
  public Epoch epoch() {
    return epoch;
  }

  @Override
  public Epoch logEpoch() {
    return VolumeEntity.UNREPLICATED_EPOCH;
  }

  @Override
  public boolean isStillValid(Epoch startEpoch) {
    return isUnreplicated.getAsBoolean();
  }

  @Override
  public boolean mayRead() {
    return true;
  }

  @Override
  public boolean mayChange() {
    return clock.instant().isBefore(until.minus(MARGIN));
  }

  @Override
  public DiskSpaceStatus diskSpace(boolean hasLocalSpace) {
    return hasLocalSpace ? DiskSpaceStatus.THERE : DiskSpaceStatus.NONE;
  }

  @Override
  public long maxBatchBytes() {
    return Long.MAX_VALUE;
  }

  @Override
  public boolean survivesFailure() {
    return isUnreplicated.getAsBoolean();
  }

  @Override
  public boolean stashesEarlyRequests() {
    return true;
  }
}
