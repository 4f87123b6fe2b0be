package io.troupe.actors.stream;

import java.lang.invoke.VarHandle;

/**
 * How a polling thread waits. Who has something for it wakes it, see {@link Wakeups}. Of those who
 * cannot, short parks keep the latency low while there was something lately; after that long ones
 * keep an idle node quiet.
 */
final class PollerIdle {
  /** What the poller may find without being woken. */
  enum Outlook {
    /** Something has to be tried again soon. */
    PRESSING,
    /** Messages of who cannot wake it: processes of earlier versions. */
    OPEN,
    /** Only who can wake it has something for it, but from another process. */
    WOKEN,
    /** Nothing but what can wait for {@link #NOTHING_PARK}: new work begins with a wake-up. */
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

  /** Sleeps by another one from now on; from any thread. */
  void sleepBy(Alarm another) {
    another.say(AWAKE);
    Alarm former = alarm;
    alarm = another;
    former.ring(AWAKE); // nobody else does any more
  }

  /** Called by the poller after it looked once at all that it polls. */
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
      // Looks once more: what came before this was seen by others gets no wake-up.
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

  /** There is a message for the poller. */
  void wake() {
    wakeFrom(DOZING);
  }

  /** There may be one soon: short parks will find it, long ones would not. */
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
    // What was sent before must be seen by a poller that says after this that it sleeps.
    VarHandle.fullFence();
    if (alarm.state() >= least) {
      alarm.ring(AWAKE);
    }
  }
}
