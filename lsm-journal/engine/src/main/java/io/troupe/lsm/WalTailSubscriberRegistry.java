package io.troupe.lsm;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The open log tails, which are notified of new batches. Thread-safe. */
final class WalTailSubscriberRegistry {

  private final List<LogTail> open = new CopyOnWriteArrayList<>();

  void add(LogTail tail) {
    open.add(tail);
  }

  void remove(LogTail tail) {
    open.remove(tail);
  }

  /** Notifies the tails after a write, sync or publish. */
  void signal() {
    if (!open.isEmpty()) {
      open.forEach(LogTail::signal);
    }
  }
}
