package io.troupe.transport;

import java.lang.invoke.VarHandle;

/**
 * The idle strategy of a polling thread. Senders wake the thread, see {@link PollerWakeupRegistry}.
 * For senders that cannot, short parks keep the latency low after recent traffic, and long parks
 * then keep an idle node quiet.
 */
final class PollerIdleStrategy {
  /** How soon the poller must poll again without a wake-up. */
  enum Urgency {
    /** A send or a setup must be retried soon. */
    PRESSING,
    /** Messages may arrive without a wake-up, from processes of older releases. */
    OPEN,
    /** All senders wake the poller, but some do so from another process. */
    WOKEN,
    /** New work begins with a wake-up, and everything else can wait for {@link #IDLE_PARK}. */
    NOTHING
  }

  private static final int SPINS = 20;
  private static final int RETRIES_PER_STEP = 8;
  private static final int MAX_RETRY_PARKS = 20;
  private static final long BUSY_NANOS = 5_000_000;
  private static final long RECENT_NANOS = 50_000_000;
  private static final long QUIET_NANOS = 1_000_000_000;
  private static final long SHORT_PARK = 50_000;
  private static final long MEDIUM_PARK = 500_000;
  private static final long LONG_PARK = 4_000_000;
  private static final long EXTRA_LONG_PARK = 16_000_000;
  private static final long IDLE_PARK = 100_000_000;

  private static final int AWAKE = 0;
  private static final int DOZING = 1;
  private static final int ASLEEP = 2;

  private volatile WakeupSignal signal = new WakeupSignal.InProcessSignal();
  private int tries;

  /** The retries since the last progress. A lost update only changes the length of a park. */
  private volatile int retries;

  private long lastWork = System.nanoTime();

  /** Switches to another wake-up signal. Thread-safe. */
  void useSignal(WakeupSignal newSignal) {
    newSignal.setState(AWAKE);
    WakeupSignal former = signal;
    signal = newSignal;
    former.wake(AWAKE); // no sender uses the old signal any more
  }

  /** Called by the poller after each duty cycle. */
  void idle(long work, Urgency urgency) {
    WakeupSignal localSignal = signal;
    if (work > 0 || urgency != Urgency.PRESSING) {
      onProgress();
    }
    if (work > 0) {
      tries = 0;
      localSignal.setState(AWAKE);
      lastWork = System.nanoTime();
      return;
    }
    if (++tries <= SPINS) {
      Thread.onSpinWait();
      return;
    }
    long park = park(System.nanoTime() - lastWork, urgency);
    if (park <= SHORT_PARK) {
      localSignal.setState(DOZING);
      localSignal.sleep(DOZING, park);
      localSignal.setState(AWAKE);
    } else if (localSignal.state() != ASLEEP) {
      // Poll once more: a message sent before this state became visible causes no wake-up.
      localSignal.setState(ASLEEP);
    } else {
      localSignal.sleep(ASLEEP, park);
      localSignal.setState(AWAKE);
    }
  }

  /** Makes retries frequent again. Thread-safe. */
  void onProgress() {
    retries = 0;
  }

  private long park(long since, Urgency urgency) {
    if (urgency == Urgency.PRESSING) {
      // A slow link keeps its stream full for a long time.
      int futile = Math.min(retries + 1, MAX_RETRY_PARKS * RETRIES_PER_STEP);
      retries = futile;
      return SHORT_PARK * Math.ceilDiv(futile, RETRIES_PER_STEP);
    }
    if (urgency == Urgency.NOTHING) {
      return IDLE_PARK;
    }
    if (urgency == Urgency.WOKEN) {
      if (since < RECENT_NANOS) {
        return LONG_PARK;
      }
      return since < QUIET_NANOS ? EXTRA_LONG_PARK : IDLE_PARK; // pings come every second
    }
    if (since < BUSY_NANOS) {
      return SHORT_PARK;
    }
    if (since < RECENT_NANOS) {
      return MEDIUM_PARK;
    }
    return since < QUIET_NANOS ? LONG_PARK : EXTRA_LONG_PARK;
  }

  /** Wakes the poller for a new message. */
  void wake() {
    wakeFrom(DOZING);
  }

  /** Ends a long park because a message may arrive soon. Short parks will find it anyway. */
  void wakeFromLongSleep() {
    wakeFrom(ASLEEP);
  }

  private void wakeFrom(int minState) {
    wake(signal, minState);
  }

  /** As {@link #wake()}, from another process. */
  static void wake(WakeupSignal signal) {
    wake(signal, DOZING);
  }

  private static void wake(WakeupSignal signal, int minState) {
    // A poller that announces its sleep after this point must see all earlier messages.
    VarHandle.fullFence();
    if (signal.state() >= minState) {
      signal.wake(AWAKE);
    }
  }
}
