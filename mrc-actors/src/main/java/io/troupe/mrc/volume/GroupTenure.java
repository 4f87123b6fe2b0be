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
public final class GroupTenure implements Tenure {
  /**
   * A batch is one proposal with each change twice, in its event and as a record, and its last
   * operation may set an attribute of 64 KiB.
   */
  private static final long BATCH_BYTES = 24 << 10;

  private final Supplier<Mastership> mastership;
  private final BooleanSupplier room;
  private final BooleanSupplier soon;
  private final Runnable stepDown;
  private final BooleanSupplier handsOver;
  private final Clock clock;

  /**
   * The epoch in which this node began to serve. Records read since are valid only in that epoch.
   */
  private Epoch begun = Epoch.NONE;

  /**
   * Creates the leadership of this node's member.
   *
   * @param mastership supplies the current mastership
   * @param room whether the group accepts writes that need space
   * @param soon whether a member with free space is about to take over from a full one
   * @param stepDown ends the mastership
   * @param handsOver asks another member to take over, and returns whether one may do so shortly
   */
  public GroupTenure(
      Supplier<Mastership> mastership,
      BooleanSupplier room,
      BooleanSupplier soon,
      Runnable stepDown,
      BooleanSupplier handsOver,
      Clock clock) {
    this.mastership = mastership;
    this.room = room;
    this.soon = soon;
    this.stepDown = stepDown;
    this.handsOver = handsOver;
    this.clock = clock;
  }

  @Override
  public void claim() {}

  @Override
  public void leased(LeaseReply reply) {}

  @Override
  public Epoch epoch() {
    Mastership now = mastership.get();
    if (begun.equals(Epoch.NONE) && now.isValid(clock.instant())) {
      begun = now.epoch();
    }
    return begun;
  }

  @Override
  public Epoch logEpoch() {
    return epoch();
  }

  @Override
  public boolean continues(Epoch begun) {
    return mastership.get().epoch().equals(begun);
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
  public Room room(boolean here) {
    if (here && room.getAsBoolean()) {
      return Room.THERE;
    }
    return soon.getAsBoolean() ? Room.SOON : Room.NONE;
  }

  @Override
  public long batchBytes() {
    return BATCH_BYTES;
  }

  @Override
  public boolean survivesFailure() {
    if (continues(begun)) { // a later epoch is not responsible for the failure
      stepDown.run();
    }
    return false;
  }

  @Override
  public boolean handsOver() {
    return handsOver.getAsBoolean();
  }

  @Override
  public boolean keepsEarly() {
    return false;
  }
}
