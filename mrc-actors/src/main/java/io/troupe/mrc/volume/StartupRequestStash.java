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
final class StartupRequestStash {
  /** Clients retry every second, so one that is still waiting has sent a newer request. */
  static final Duration MAX_WAIT = Duration.ofSeconds(5);

  private record StashedRequest(VolumeCommand command, Instant since)
      implements VolumeCommand.Local {}

  private final StashBuffer<VolumeCommand> stash;
  private final Clock clock;

  StartupRequestStash(StashBuffer<VolumeCommand> stash, Clock clock) {
    this.stash = stash;
    this.clock = clock;
  }

  void add(VolumeCommand command) {
    if (stash.isFull()) {
      dropExpired();
    }
    if (stash.isFull()) {
      refuse(command);
    } else {
      stash.stash(new StashedRequest(command, clock.instant()));
    }
  }

  /** Refuses expired requests. Call periodically while the Volume waits. */
  void dropExpired() {
    Instant oldest = clock.instant().minus(MAX_WAIT);
    List<StashedRequest> all = new ArrayList<>(stash.size());
    stash.forEach(
        command -> {
          if (command instanceof StashedRequest stashed) {
            all.add(stashed);
          }
        });
    stash.clear();
    for (StashedRequest stashed : all) {
      if (stashed.since().isBefore(oldest)) {
        refuse(stashed.command());
      } else {
        stash.stash(stashed);
      }
    }
  }

  /** Delivers the unexpired requests to the serving behavior, before any other message. */
  Behavior<VolumeCommand> replay(Behavior<VolumeCommand> serving) {
    dropExpired();
    return stash.unstash(
        serving,
        stash.size(),
        command -> command instanceof StashedRequest stashed ? stashed.command() : command);
  }

  private static void refuse(VolumeCommand command) {
    if (command instanceof VolumeCommand.Asked refusable) {
      refusable.refuse(Errno.EAGAIN, "the metadata partition is still starting; try again");
    }
  }
}
