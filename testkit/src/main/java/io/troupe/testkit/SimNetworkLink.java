package io.troupe.testkit;

import java.time.Duration;

/** The network between one machine and the others. It loses, delays and duplicates messages. */
public final class SimNetworkLink {
  /**
   * The faults and delays of a link.
   *
   * @param lostOf50 how many of 50 messages are lost
   * @param duplicatedOf50 how many of 50 messages arrive twice
   * @param lateOneIn one in so many messages is late; 0 for none
   * @param lateMillis the longest delay of a late message
   * @param slowMillis the longest delay of any other message; most take up to 2 ms
   */
  public record Profile(
      int lostOf50, int duplicatedOf50, int lateOneIn, int lateMillis, int slowMillis) {
    public static final Profile LOSSY = new Profile(1, 1, 60, 1_500, 30);
    public static final Profile RELIABLE = LOSSY.withoutFaults();

    /** Every message takes 100 µs. */
    public static final Profile IN_ORDER = new Profile(0, 0, 0, 0, 0);

    public Profile withoutFaults() {
      return new Profile(0, 0, 0, 0, slowMillis);
    }

    public Profile losing(int of50) {
      return new Profile(of50, duplicatedOf50, lateOneIn, lateMillis, slowMillis);
    }
  }

  private final SimEventLoop events;
  private Profile profile = Profile.LOSSY;
  private long cutUntilNanos;

  public SimNetworkLink(SimEventLoop events) {
    this.events = events;
  }

  /** From now on every message arrives once and within milliseconds, unless the link is cut. */
  public void makeReliable() {
    profile = profile.withoutFaults();
  }

  public void setProfile(Profile next) {
    profile = next;
  }

  public void cutUntil(long nanos) {
    cutUntilNanos = nanos;
  }

  public boolean isCut() {
    return events.nanos() < cutUntilNanos;
  }

  /** Sends a message that may arrive twice. */
  public void send(Runnable arrives) {
    send(true, arrives);
  }

  public void send(boolean mayDuplicate, Runnable arrives) {
    Runnable unlessCut =
        () -> {
          if (!isCut()) {
            arrives.run();
          }
        };
    if (profile.equals(Profile.IN_ORDER)) {
      events.after(Duration.ofNanos(100_000), unlessCut);
      return;
    }
    for (int i = copies(mayDuplicate); i > 0; i--) {
      events.within(maxDelayMillis(), unlessCut);
    }
  }

  private int copies(boolean mayDuplicate) {
    int faulty = profile.lostOf50() + profile.duplicatedOf50();
    int fate = faulty == 0 ? 0 : events.random.nextInt(50);
    return fate < profile.lostOf50() ? 0 : fate < faulty && mayDuplicate ? 2 : 1;
  }

  private int maxDelayMillis() {
    if (profile.lateOneIn() > 0 && events.oneIn(profile.lateOneIn())) {
      return profile.lateMillis();
    }
    return events.oneIn(6) ? profile.slowMillis() : 2;
  }
}
