package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.notice.Notices;
import io.troupe.actors.volume.VolumeCommand;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Answers polls of a partition's change feed. Only synced notices are returned, since a power
 * failure could otherwise reassign their sequence numbers.
 */
final class ChangeFeedPollHandler {
  /** Less than a client waits for an answer. */
  private static final Duration LONG_POLL_TIMEOUT = Duration.ofMillis(500);

  /** Further polls are answered without waiting. */
  private static final int MAX_WAITING = 1_000;

  private final PartitionRuntimeServices context;
  private final Consumer<QueuedMetadataChange<?>> changes;
  private final Set<VolumeCommand.Watch> waiting = new LinkedHashSet<>();

  ChangeFeedPollHandler(
      PartitionRuntimeServices context, Consumer<QueuedMetadataChange<?>> changes) {
    this.context = context;
    this.changes = changes;
  }

  void watch(VolumeCommand.Watch c) {
    changes.accept(
        QueuedMetadataChange.<Notices>reclaiming(n -> n.watch(c.from()), found -> found(c, found))
            .unordered());
  }

  private void found(VolumeCommand.Watch c, Result<Notices> found) {
    if (found instanceof Result.Ok<Notices>(Notices n) && n.next() != c.from()) {
      changes.accept(
          QueuedMetadataChange.sync(
              synced ->
                  c.replyTo().tell(synced instanceof Result.Failed<Done> f ? f.as() : found)));
    } else if (found instanceof Result.Ok<Notices> && c.waits() && waiting.size() < MAX_WAITING) {
      waiting.add(c);
      context.schedule(
          LONG_POLL_TIMEOUT,
          () -> {
            if (waiting.remove(c)) {
              c.replyTo().tell(found);
            }
          });
    } else {
      c.replyTo().tell(found);
    }
  }

  /** A batch with notices was committed. */
  void wake() {
    List<VolumeCommand.Watch> woken = List.copyOf(waiting);
    waiting.clear();
    woken.forEach(c -> watch(new VolumeCommand.Watch(c.from(), false, c.replyTo())));
  }
}
