package io.troupe.mrc.volume;

import io.troupe.actors.id.Epoch;
import io.troupe.sharding.group.GroupLeadership;
import io.troupe.sharding.group.Mastership;
import io.troupe.sharding.group.ReplicationGroup;
import java.time.Clock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The real leadership of a partition, over a simulated member of its group. */
final class ReplicatedPartitionLeadership extends PartitionLeadership {
  ReplicatedPartitionLeadership(
      Supplier<Mastership> mastership,
      BooleanSupplier hasSpace,
      BooleanSupplier willHaveSpace,
      Runnable stepDown,
      BooleanSupplier requestHandover,
      Clock clock) {
    super(
        new GroupLeadership(
            () -> new Member(mastership, hasSpace, willHaveSpace, stepDown, requestHandover),
            clock),
        clock);
  }

  boolean isStillValid(Epoch startEpoch) {
    return isCurrent() && startEpoch.equals(epoch());
  }

  private record Member(
      Supplier<Mastership> current,
      BooleanSupplier space,
      BooleanSupplier spaceSoon,
      Runnable onStepDown,
      BooleanSupplier onHandOver)
      implements ReplicationGroup {
    @Override
    public Mastership mastership() {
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
