package io.troupe.actors.stream;

import java.lang.invoke.VarHandle;

/**
 * The idle strategy of a polling thread. Senders wake the thread, see {@link Wakeups}. For senders
 * that cannot, short parks keep the latency low after recent traffic, and long parks then keep an
 * idle node quiet.
 */
final class PollerIdle {
  /** How soon the poller must poll again without a wake-up. */
  enum Outlook {
    /** A send or a setup must be retried soon. */
    PRESSING,
    /** Messages may arrive without a wake-up, from processes of older releases. */
    OPEN,
    /** All senders wake the poller, but some do so from another process. */
    WOKEN,
    /** New work begins with a wake-up, and everything else can wait for {@link #NOTHING_PARK}. */
    NOTHING
  }

  private static final int SPINS = 20;
  private static final long BUSY_NANOS = 5_000_000;
  private static final long RECENT_NANOS = 50_000_000;
  private static final long WHILE_AGO_NANOS = 1_000_000_000;
  private static final long SHORT_PARK = 50_000;
  private static final long MEDIUM_PARK = 500_000;
  private static final long LONG_PARK = 4_000_000;
  private static final long LONGEST_PARK = 16_000_000;
  private static final long NOTHING_PARK = 100_000_000;

  private static final int AWAKE = 0;
  private static final int DOZING = 1;
  private static final int ASLEEP = 2;

  private volatile Alarm alarm = new Alarm.Near();
  private int tries;
  private long lastWork = System.nanoTime();

  /** Switches to another wake-up signal. Thread-safe. */
  void sleepBy(Alarm another) {
    another.say(AWAKE);
    Alarm former = alarm;
    alarm = another;
    former.ring(AWAKE); // no sender uses the old signal any more
  }

  /** Called by the poller after each duty cycle. */
  void idle(long work, Outlook outlook) {
    Alarm here = alarm;
    if (work > 0) {
      tries = 0;
      here.say(AWAKE);
      lastWork = System.nanoTime();
      return;
    }
    if (++tries <= SPINS) {
      Thread.onSpinWait();
      return;
    }
    long park = park(System.nanoTime() - lastWork, outlook);
    if (park <= SHORT_PARK) {
      here.say(DOZING);
      here.sleep(DOZING, park);
      here.say(AWAKE);
    } else if (here.state() != ASLEEP) {
      // Poll once more: a message sent before this state became visible causes no wake-up.
      here.say(ASLEEP);
    } else {
      here.sleep(ASLEEP, park);
      here.say(AWAKE);
    }
  }

  private static long park(long since, Outlook outlook) {
    if (outlook == Outlook.PRESSING) {
      return SHORT_PARK;
    }
    if (outlook == Outlook.NOTHING) {
      return NOTHING_PARK;
    }
    if (outlook == Outlook.WOKEN) {
      if (since < RECENT_NANOS) {
        return LONG_PARK;
      }
      return since < WHILE_AGO_NANOS ? LONGEST_PARK : NOTHING_PARK; // pings come every second
    }
    if (since < BUSY_NANOS) {
      return SHORT_PARK;
    }
    if (since < RECENT_NANOS) {
      return MEDIUM_PARK;
    }
    return since < WHILE_AGO_NANOS ? LONG_PARK : LONGEST_PARK;
  }

  /** Wakes the poller for a new message. */
  void wake() {
    wakeFrom(DOZING);
  }

  /** Ends a long park because a message may arrive soon. Short parks will find it anyway. */
  void rouse() {
    wakeFrom(ASLEEP);
  }

  private void wakeFrom(int least) {
    wake(alarm, least);
  }

  /** As {@link #wake()}, from another process. */
  static void wake(Alarm alarm) {
    wake(alarm, DOZING);
  }

  private static void wake(Alarm alarm, int least) {
    // A poller that announces its sleep after this point must see all earlier messages.
    VarHandle.fullFence();
    if (alarm.state() >= least) {
      alarm.ring(AWAKE);
    }
  }
}
