package io.troupe.lsm.pekko.follow;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Notifies live queries of new data, by topic. Without subscribers, a signal costs one map lookup.
 * Thread-safe.
 */
public final class Signals {
  private final ConcurrentHashMap<Topic, Set<Runnable>> waiting = new ConcurrentHashMap<>();

  /** Counted separately, because the map's size is only an estimate while it changes. */
  private final AtomicInteger topics = new AtomicInteger();

  /** Calls back whenever the topic is raised, until cancelled; the callback has to be quick. */
  public void watch(Topic topic, Runnable callback) {
    waiting.compute(
        topic,
        (t, callbacks) -> {
          if (callbacks == null) {
            topics.incrementAndGet();
          }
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
          if (!callbacks.isEmpty()) {
            return callbacks;
          }
          topics.decrementAndGet();
          return null;
        });
  }

  /** Whether there are no subscribers. */
  public boolean isIdle() {
    return topics.get() == 0;
  }

  public void raise(Topic topic) {
    Set<Runnable> callbacks = waiting.get(topic);
    if (callbacks != null) {
      callbacks.forEach(Runnable::run);
    }
  }
}
