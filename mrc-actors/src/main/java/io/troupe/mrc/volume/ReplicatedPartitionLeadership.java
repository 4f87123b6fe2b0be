package io.troupe.mrc.volume;

import io.troupe.actors.id.Epoch;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.sharding.group.Mastership;
import java.time.Clock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The leadership of a replicated partition's master. The epoch is that of the group's log, which
 * refuses proposals from older epochs. The lease guarantees that the local records are current.
 */
public final class ReplicatedPartitionLeadership implements PartitionLeadership {
  /**
   * A batch is one proposal with each change twice, in its event and as a record, and its last
   * operation may set an attribute of 64 KiB.
   */
  private static final long BATCH_BYTES = 24 << 10;

  private final Supplier<Mastership> mastership;
  private final BooleanSupplier hasSpace;
  private final BooleanSupplier willHaveSpace;
  private final Runnable stepDown;
  private final BooleanSupplier requestHandover;
  private final Clock clock;

  /**
   * The epoch in which this node began to serve. Records read since are valid only in that epoch.
   */
  private Epoch startEpoch = Epoch.NONE;

  /**
   * Creates the leadership of this node's member.
   *
   * @param mastership supplies the current mastership
   * @param hasSpace whether the group accepts writes that need space
   * @param willHaveSpace whether a member with free space is about to take over from a full one
   * @param stepDown ends the mastership
   * @param requestHandover asks another member to take over, and returns whether one may do so
   *     shortly
   */
  public ReplicatedPartitionLeadership(
      Supplier<Mastership> mastership,
      BooleanSupplier hasSpace,
      BooleanSupplier willHaveSpace,
      Runnable stepDown,
      BooleanSupplier requestHandover,
      Clock clock) {
    this.mastership = mastership;
    this.hasSpace = hasSpace;
    this.willHaveSpace = willHaveSpace;
    this.stepDown = stepDown;
    this.requestHandover = requestHandover;
    this.clock = clock;
  }

  @Override
  public void requestLease() {}

  @Override
  public void onLeaseReply(LeaseReply reply) {}

  @Override
  public Epoch epoch() {
    Mastership now = mastership.get();
    if (startEpoch.equals(Epoch.NONE) && now.isValid(clock.instant())) {
      startEpoch = now.epoch();
    }
    return startEpoch;
  }

  @Override
  public Epoch logEpoch() {
    return epoch();
  }

  @Override
  public boolean isStillValid(Epoch startEpoch) {
    return mastership.get().epoch().equals(startEpoch);
  }

  @Override
  public boolean mayRead() {
    return mastership.get().isValid(clock.instant());
  }

  @Override
  public boolean mayChange() {
    return mayRead();
  }

  @Override
  public DiskSpaceStatus diskSpace(boolean hasLocalSpace) {
    if (hasLocalSpace && hasSpace.getAsBoolean()) {
      return DiskSpaceStatus.THERE;
    }
    return willHaveSpace.getAsBoolean() ? DiskSpaceStatus.SOON : DiskSpaceStatus.NONE;
  }

  @Override
  public long maxBatchBytes() {
    return BATCH_BYTES;
  }

  @Override
  public boolean survivesFailure() {
    if (isStillValid(startEpoch)) { // a later epoch is not responsible for the failure
      stepDown.run();
    }
    return false;
  }

  @Override
  public boolean requestHandover() {
    return requestHandover.getAsBoolean();
  }

  @Override
  public boolean stashesEarlyRequests() {
    return false;
  }
}
