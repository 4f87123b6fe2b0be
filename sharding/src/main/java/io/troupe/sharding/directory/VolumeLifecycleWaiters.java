package io.troupe.sharding.directory;

import io.troupe.actors.errors.Result;
import io.troupe.actors.id.VolumeId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorRef;

/** The callers that wait for a volume's creation or removal. Each gets one reply. */
final class VolumeLifecycleWaiters<T> {
  /** Includes callers that have timed out. */
  static final int MAX_PER_VOLUME = 16;

  private final Map<VolumeId, List<ActorRef<Result<T>>>> waiting = new HashMap<>();

  boolean isFull(VolumeId volume) {
    return waiting.getOrDefault(volume, List.of()).size() >= MAX_PER_VOLUME;
  }

  void add(VolumeId volume, ActorRef<Result<T>> replyTo) {
    if (isFull(volume)) {
      throw new IllegalStateException("too many requests are waiting for volume " + volume);
    }
    waiting.computeIfAbsent(volume, v -> new ArrayList<>()).add(replyTo);
  }

  void complete(VolumeId volume, Result<T> result) {
    List<ActorRef<Result<T>>> callers = waiting.remove(volume);
    if (callers != null) {
      callers.forEach(a -> a.tell(result));
    }
  }
}
