package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.fail;

import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.testkit.SimEventLoop;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Watches the batches that reach a {@link SimMrc}. Only an evicted holder may have changes refused,
 * and none of the changes that it had buffered at its eviction may be applied.
 */
final class BacklogRefusalChecker {
  /**
   * One eviction.
   *
   * @param received the last change that had reached the MRC before
   */
  private record Eviction(FileTime at, long received) {}

  private final SimEventLoop events;
  private final Map<Long, Long> received = new HashMap<>();
  private final Map<Long, Eviction> evictions = new HashMap<>();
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
    // A mount buffers nothing just before its lease expires, which covers the clock skew.
    FileTime at = FileTime.of(events.instant().minusMillis(200));
    evictions.put(holder, new Eviction(at, received.getOrDefault(holder, 0L)));
  }

  /** Returns an equivalent command whose reply is checked. */
  VolumeCommand.Asked watch(VolumeCommand.Asked command) {
    if (!(command instanceof VolumeCommand.Once(var attempt, VolumeCommand.HandOver c))
        || c.changes().isEmpty()) {
      return command;
    }
    received.merge(c.holder(), c.first() + c.changes().size() - 1, Math::max);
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
            c.holder(), c.first(), c.changes(), c.opens(), c.session(), checked));
  }

  private void check(VolumeCommand.HandOver c, WriteBackBatchAck taken) {
    Eviction eviction = evictions.get(c.holder());
    if (eviction == null && taken.refusedFrom() != 0) {
      events.after(Duration.ZERO, () -> fail("refused without an eviction: " + taken));
    } else if (eviction != null
        && taken.refusedFrom() == 0
        && c.first() > eviction.received()
        && c.changes().getFirst().at().compareTo(eviction.at()) < 0) {
      events.after(Duration.ZERO, () -> fail("applied after " + eviction + ": " + c));
    }
  }
}
