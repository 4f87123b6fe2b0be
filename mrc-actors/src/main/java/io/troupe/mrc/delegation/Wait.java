package io.troupe.mrc.delegation;

/** Does something when some recalls have come so far. */
final class Wait {
  private final Runnable action;

  /** And one until all are named. */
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

  /** All are named. */
  void go() {
    if (--open == 0) {
      action.run();
    }
  }
}
