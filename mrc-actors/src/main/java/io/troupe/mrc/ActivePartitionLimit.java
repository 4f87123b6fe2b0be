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
final class ActivePartitionLimit {
  private static final Logger LOG = LoggerFactory.getLogger(ActivePartitionLimit.class);

  private static final long WARNING_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

  private final int limit;
  private final AtomicLong lastWarningNanos =
      new AtomicLong(System.nanoTime() - WARNING_INTERVAL_NANOS);
  private final AtomicInteger active = new AtomicInteger();

  ActivePartitionLimit(int limit) {
    this.limit = limit;
  }

  /**
   * Wraps a Volume so that it occupies a slot while it runs, or refuses requests if no slot is
   * free.
   */
  Behavior<VolumeCommand> admit(PartitionId partition, Behavior<VolumeCommand> volume) {
    return Behaviors.setup(
        context -> {
          if (active.incrementAndGet() <= limit) {
            return Behaviors.intercept(SlotReleaser::new, volume);
          }
          active.decrementAndGet();
          warn(partition);
          return Behaviors.receiveMessage(
              command -> {
                if (command instanceof VolumeCommand.Asked request) {
                  request.refuse(
                      Errno.EAGAIN,
                      "this MRC serves too many partitions; raise troupe.mrc.max-active-volumes");
                }
                return Behaviors.stopped();
              });
        });
  }

  /** Logs a rate-limited warning, since clients keep retrying. */
  private void warn(PartitionId partition) {
    long now = System.nanoTime();
    long last = lastWarningNanos.get();
    if (now - last >= WARNING_INTERVAL_NANOS && lastWarningNanos.compareAndSet(last, now)) {
      LOG.warn(
          "partition={} event=refused reason=\"this node serves {} partitions already, see"
              + " troupe.mrc.max-active-volumes\"",
          partition,
          limit);
    }
  }

  private final class SlotReleaser extends BehaviorInterceptor<VolumeCommand, VolumeCommand> {
    SlotReleaser() {
      super(VolumeCommand.class);
    }

    /** Frees the slot if the start fails, for example on a disk error: no PostStop follows then. */
    @Override
    public Behavior<VolumeCommand> aroundStart(
        TypedActorContext<VolumeCommand> context, PreStartTarget<VolumeCommand> volume) {
      boolean hasStarted = false;
      try {
        Behavior<VolumeCommand> started = volume.start(context);
        hasStarted = true;
        return started;
      } finally {
        if (!hasStarted) {
          active.decrementAndGet();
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
        active.decrementAndGet();
      }
      return volume.apply(context, signal);
    }
  }
}
