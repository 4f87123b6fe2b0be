package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.fail;

import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.errors.Result;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.testkit.SimEventLoop;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;

/** Watches the batches that reach a {@link SimMrc}. Only an evicted holder may have a conflict. */
final class BacklogRefusalChecker {
  private final SimEventLoop events;
  private final Set<Long> evicted = new HashSet<>();
  private boolean hasLostRecords;

  BacklogRefusalChecker(SimEventLoop events) {
    this.events = events;
  }

  /** A crash may have lost the record of a claim or an eviction. */
  void recordsLost() {
    hasLostRecords = true;
  }

  boolean hasLostRecords() {
    return hasLostRecords;
  }

  void evicted(long holder) {
    evicted.add(holder);
  }

  /** Returns an equivalent command whose reply is checked. */
  VolumeCommand.Asked watch(VolumeCommand.Asked command) {
    if (!(command instanceof VolumeCommand.Once(var attempt, VolumeCommand.HandOver c))
        || c.changes().isEmpty()) {
      return command;
    }
    ActorRef<Result<WriteBackBatchAck>> checked =
        SimActorRefs.to(
            result -> {
              if (result instanceof Result.Ok<WriteBackBatchAck>(WriteBackBatchAck taken)
                  && !hasLostRecords) {
                check(c, taken);
              }
              c.replyTo().tell(result);
            });
    return new VolumeCommand.Once(
        attempt,
        new VolumeCommand.HandOver(
            c.holder(),
            c.first(),
            c.changes(),
            c.opens(),
            c.session(),
            checked,
            Optional.empty(),
            c.closeIncarnation(),
            c.closeNumber(),
            c.closes()));
  }

  private void check(VolumeCommand.HandOver c, WriteBackBatchAck taken) {
    if (taken.refusedFrom() != 0 && !evicted.contains(c.holder())) {
      events.after(Duration.ZERO, () -> fail("refused without an eviction: " + taken));
    }
  }
}
