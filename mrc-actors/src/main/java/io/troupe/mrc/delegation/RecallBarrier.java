package io.troupe.mrc.delegation;

/** Runs an action once a set of recalls has been acknowledged or completed. */
final class RecallBarrier {
  private final Runnable action;

  /** The number of awaited recalls, plus one until all have been added. */
  private int remaining = 1;

  RecallBarrier(Runnable action) {
    this.action = action;
  }

  void untilAcknowledged(PendingRecall r) {
    if (!r.isAcknowledged) {
      remaining++;
      r.whenAcknowledged.add(this::countDown);
    }
  }

  void untilDone(PendingRecall r) {
    if (!r.isDone) {
      remaining++;
      r.whenDone.add(this::countDown);
    }
  }

  boolean isEmpty() {
    return remaining == 1;
  }

  /** Called for each awaited recall, and once by the creator after adding them all. */
  void countDown() {
    if (--remaining == 0) {
      action.run();
    }
  }
}
