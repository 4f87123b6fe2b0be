package io.troupe.lsm.pekko.follow;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Notifies live queries of new data, by topic. Without subscribers, a signal costs one map lookup.
 * Thread-safe.
 */
public final class Signals {
  private final ConcurrentHashMap<Topic, Set<Runnable>> waiting = new ConcurrentHashMap<>();

  /** Calls back whenever the topic is raised, until cancelled; the callback has to be quick. */
  public void watch(Topic topic, Runnable callback) {
    waiting.compute(
        topic,
        (t, callbacks) -> {
          Set<Runnable> all = callbacks == null ? ConcurrentHashMap.newKeySet() : callbacks;
          all.add(callback);
          return all;
        });
  }

  public void cancel(Topic topic, Runnable callback) {
    waiting.computeIfPresent(
        topic,
        (t, callbacks) -> {
          callbacks.remove(callback);
          return callbacks.isEmpty() ? null : callbacks;
        });
  }

  /** Whether there are no subscribers. */
  public boolean isIdle() {
    return waiting.isEmpty();
  }

  public void raise(Topic topic) {
    Set<Runnable> callbacks = waiting.get(topic);
    if (callbacks != null) {
      callbacks.forEach(Runnable::run);
    }
  }
}
