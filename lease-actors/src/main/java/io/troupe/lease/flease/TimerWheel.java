package io.troupe.lease.flease;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A timer wheel: scheduling and cancelling take constant time and allocate nothing. A timer fires
 * at the first {@link #advance} at or after its deadline.
 */
final class TimerWheel {
  /** Base class of objects that have one timer. */
  abstract static class Timer {
    private @Nullable Timer before;
    private @Nullable Timer after;
    private int slot = -1;
    private long at;
  }

  private final long tick;
  private final @Nullable Timer[] slots;
  private long current;

  /**
   * Creates an empty wheel.
   *
   * @param tick width of a slot
   * @param count number of slots; later deadlines take several rotations
   */
  TimerWheel(long tick, int count, long now) {
    this.tick = tick;
    this.slots = new Timer[count];
    this.current = now / tick;
  }

  /** Schedules or reschedules the timer. */
  void schedule(Timer timer, long at) {
    cancel(timer);
    timer.at = at;
    // An overdue timer goes into the slot at which the next advance starts.
    long turn = Math.min(Math.max(at / tick, current), current + slots.length - 1);
    int slot = (int) (turn % slots.length);
    Timer first = slots[slot];
    timer.after = first;
    if (first != null) {
      first.before = timer;
    }
    slots[slot] = timer;
    timer.slot = slot;
  }

  void cancel(Timer timer) {
    if (timer.slot < 0) {
      return;
    }
    Timer before = timer.before;
    Timer after = timer.after;
    if (before == null) {
      slots[timer.slot] = after;
    } else {
      before.after = after;
    }
    if (after != null) {
      after.before = before;
    }
    timer.before = null;
    timer.after = null;
    timer.slot = -1;
  }

  /** Fires all due timers. The action may reschedule them for a later time. */
  void advance(long now, Consumer<Timer> action) {
    long target = Math.max(now / tick, current);
    long from = Math.max(current, target - slots.length + 1);
    for (long turn = from; turn <= target; turn++) {
      current = turn;
      int slot = (int) (turn % slots.length);
      Timer timer = slots[slot];
      slots[slot] = null;
      // The whole list is detached, so that rescheduled timers are not visited again.
      while (timer != null) {
        Timer next = timer.after;
        timer.before = null;
        timer.after = null;
        timer.slot = -1;
        if (next != null) {
          next.before = null;
        }
        if (timer.at <= now) {
          action.accept(timer);
        } else {
          schedule(timer, timer.at);
        }
        timer = next;
      }
    }
  }
}
