package io.troupe.mrc;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the number of partitions that a node serves at a time. Further partitions are refused,
 * because passivating one that is in use would make all of them restart continually.
 */
final class Seats {
  private static final Logger LOG = LoggerFactory.getLogger(Seats.class);

  private static final long QUIET_NANOS = Duration.ofMinutes(1).toNanos();

  private final int limit;
  private final AtomicLong warned = new AtomicLong(System.nanoTime() - QUIET_NANOS);
  private final AtomicInteger taken = new AtomicInteger();

  Seats(int limit) {
    this.limit = limit;
  }

  /**
   * Wraps a Volume so that it occupies a slot while it runs, or refuses requests if no slot is
   * free.
   */
  Behavior<VolumeCommand> seat(PartitionId partition, Behavior<VolumeCommand> volume) {
    return Behaviors.setup(
        context -> {
          if (taken.incrementAndGet() <= limit) {
            return Behaviors.intercept(GivenBack::new, volume);
          }
          taken.decrementAndGet();
          warn(partition);
          return Behaviors.receiveMessage(
              command -> {
                if (command instanceof VolumeCommand.Asked asked) {
                  asked.refuse(Errno.EAGAIN, "this MRC serves too many partitions");
                }
                return Behaviors.stopped();
              });
        });
  }

  /** Logs a rate-limited warning, since clients keep retrying. */
  private void warn(PartitionId partition) {
    long now = System.nanoTime();
    long last = warned.get();
    if (now - last >= QUIET_NANOS && warned.compareAndSet(last, now)) {
      LOG.warn(
          "partition={} event=refused reason=\"this node serves {} partitions already, see"
              + " troupe.mrc.max-active-volumes\"",
          partition,
          limit);
    }
  }

  private final class GivenBack extends BehaviorInterceptor<VolumeCommand, VolumeCommand> {
    GivenBack() {
      super(VolumeCommand.class);
    }

    /** Frees the slot if the start fails, for example on a disk error: no PostStop follows then. */
    @Override
    public Behavior<VolumeCommand> aroundStart(
        TypedActorContext<VolumeCommand> context, PreStartTarget<VolumeCommand> volume) {
      boolean begun = false;
      try {
        Behavior<VolumeCommand> started = volume.start(context);
        begun = true;
        return started;
      } finally {
        if (!begun) {
          taken.decrementAndGet();
        }
      }
    }

    @Override
    public Behavior<VolumeCommand> aroundReceive(
        TypedActorContext<VolumeCommand> context,
        VolumeCommand command,
        ReceiveTarget<VolumeCommand> volume) {
      return volume.apply(context, command);
    }

    @Override
    public Behavior<VolumeCommand> aroundSignal(
        TypedActorContext<VolumeCommand> context,
        Signal signal,
        SignalTarget<VolumeCommand> volume) {
      if (signal instanceof PostStop) {
        taken.decrementAndGet();
      }
      return volume.apply(context, signal);
    }
  }
}
