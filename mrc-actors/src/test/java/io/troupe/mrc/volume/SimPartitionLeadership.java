package io.troupe.mrc.volume;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.sharding.group.GroupLeadershipTerm;
import io.troupe.sharding.group.GroupMasterLease;
import io.troupe.sharding.group.ReplicationGroup;
import java.time.Clock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The real leadership of a partition, over a simulated member of its group. */
final class SimPartitionLeadership extends PartitionLeadership {
  SimPartitionLeadership(
      Supplier<GroupMasterLease> mastership,
      BooleanSupplier hasSpace,
      BooleanSupplier willHaveSpace,
      Runnable stepDown,
      BooleanSupplier requestHandover,
      Clock clock) {
    super(
        new GroupLeadershipTerm(
            () -> new Member(mastership, hasSpace, willHaveSpace, stepDown, requestHandover),
            clock),
        clock);
  }

  boolean isStillValid(MasterEpoch startEpoch) {
    return isCurrent() && startEpoch.equals(epoch());
  }

  private record Member(
      Supplier<GroupMasterLease> current,
      BooleanSupplier space,
      BooleanSupplier spaceSoon,
      Runnable onStepDown,
      BooleanSupplier onHandOver)
      implements ReplicationGroup {
    @Override
    public GroupMasterLease mastership() {
      return current.get();
    }

    @Override
    public boolean hasSpace() {
      return space.getAsBoolean();
    }

    @Override
    public boolean isHandingOverForSpace() {
      return spaceSoon.getAsBoolean();
    }

    @Override
    public void stepDown() {
      onStepDown.run();
    }

    @Override
    public boolean tryHandOver() {
      return onHandOver.getAsBoolean();
    }
  }
}
