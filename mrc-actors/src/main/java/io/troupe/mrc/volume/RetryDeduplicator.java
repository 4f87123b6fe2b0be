package io.troupe.mrc.volume;

import io.troupe.actors.volume.OperationId;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** The in-memory state that deduplicates clients' retries. */
final class RetryDeduplicator {
  /** The number of client slots tracked. Evicting one can leak an open until its session ends. */
  private static final int MAX_COUNTED = 100_000;

  private record ClientSlot(UUID client, int number) {}

  private final Map<OperationId, QueuedMetadataChange<?>> waiting = new HashMap<>();

  /** The last operation of each slot whose open was counted. */
  private final Map<ClientSlot, Long> counted =
      new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<ClientSlot, Long> eldest) {
          return size() > MAX_COUNTED;
        }
      };

  /**
   * Merges a retry into a queued attempt, and returns whether there was one. An attempt that is
   * already in a batch cannot be joined: if it changes nothing, it stores no outcome for later
   * ones.
   */
  boolean join(QueuedMetadataChange<?> attempt, Instant now) {
    QueuedMetadataChange<?> earlier = attempt.id().map(waiting::get).orElse(null);
    if (earlier == null) {
      return false;
    }
    earlier.join(attempt);
    earlier.requestedAt(now);
    return true;
  }

  void markQueued(QueuedMetadataChange<?> operation) {
    operation.id().ifPresent(id -> waiting.put(id, operation));
  }

  void markDequeued(QueuedMetadataChange<?> operation) {
    operation.id().ifPresent(waiting::remove);
  }

  /** Whether the open of that change was counted before. */
  boolean wasCounted(Optional<OperationId> id) {
    if (id.isEmpty()) {
      return false;
    }
    Long last = counted.get(new ClientSlot(id.get().client(), id.get().place()));
    return last != null && last >= id.get().number();
  }

  /** Marks the operation's open as counted, and returns false if it already was. */
  boolean tryCountOpen(Optional<OperationId> id) {
    if (wasCounted(id)) {
      return false;
    }
    id.ifPresent(i -> counted.put(new ClientSlot(i.client(), i.place()), i.number()));
    return true;
  }
}
