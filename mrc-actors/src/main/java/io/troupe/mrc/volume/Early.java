package io.troupe.mrc.volume;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.volume.VolumeCommand;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.StashBuffer;

/**
 * Holds requests that arrive before the Volume can serve. They wait no longer than their senders
 * do, so that a change reported as failed is not applied when the Volume starts hours later.
 */
final class Early {
  /** Clients retry every second, so one that is still waiting has sent a newer request. */
  static final Duration KEPT = Duration.ofSeconds(5);

  private record Kept(VolumeCommand command, Instant since) implements VolumeCommand.Local {}

  private final StashBuffer<VolumeCommand> stash;
  private final Clock clock;

  Early(StashBuffer<VolumeCommand> stash, Clock clock) {
    this.stash = stash;
    this.clock = clock;
  }

  void add(VolumeCommand command) {
    if (stash.isFull()) {
      dropOld();
    }
    if (stash.isFull()) {
      refuse(command);
    } else {
      stash.stash(new Kept(command, clock.instant()));
    }
  }

  /** Refuses expired requests. Call periodically while the Volume waits. */
  void dropOld() {
    Instant oldest = clock.instant().minus(KEPT);
    List<Kept> all = new ArrayList<>(stash.size());
    stash.forEach(
        command -> {
          if (command instanceof Kept kept) {
            all.add(kept);
          }
        });
    stash.clear();
    for (Kept kept : all) {
      if (kept.since().isBefore(oldest)) {
        refuse(kept.command());
      } else {
        stash.stash(kept);
      }
    }
  }

  /** Delivers the unexpired requests to the serving behavior, before any other message. */
  Behavior<VolumeCommand> replay(Behavior<VolumeCommand> serving) {
    dropOld();
    return stash.unstash(
        serving, stash.size(), command -> command instanceof Kept kept ? kept.command() : command);
  }

  private static void refuse(VolumeCommand command) {
    if (command instanceof VolumeCommand.Asked asked) {
      asked.refuse(Errno.EAGAIN, "the partition is not served yet");
    }
  }
}
