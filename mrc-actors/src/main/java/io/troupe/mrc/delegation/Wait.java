package io.troupe.mrc.delegation;

/** Runs an action once a set of recalls has been acknowledged or completed. */
final class Wait {
  private final Runnable action;

  /** The number of awaited recalls, plus one until all have been added. */
  private int open = 1;

  Wait(Runnable action) {
    this.action = action;
  }

  void untilHeard(OpenRecall r) {
    if (!r.isHeard) {
      open++;
      r.whenHeard.add(this::go);
    }
  }

  void untilDone(OpenRecall r) {
    if (!r.isDone) {
      open++;
      r.whenDone.add(this::go);
    }
  }

  boolean isForNothing() {
    return open == 1;
  }

  /** Called for each awaited recall, and once by the creator after adding them all. */
  void go() {
    if (--open == 0) {
      action.run();
    }
  }
}
