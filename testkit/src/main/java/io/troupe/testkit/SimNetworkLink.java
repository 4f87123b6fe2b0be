package io.troupe.testkit;

/** The network between one machine and the others. It loses, delays and duplicates messages. */
public final class SimNetworkLink {
  private final SimEventLoop events;
  private boolean isReliable;
  private long cutUntilNanos;

  public SimNetworkLink(SimEventLoop events) {
    this.events = events;
  }

  /** From now on every message arrives once and within milliseconds, unless the link is cut. */
  public void makeReliable() {
    isReliable = true;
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
    int fate = isReliable ? -1 : events.random.nextInt(50);
    for (int i = fate == 0 ? 0 : fate == 1 && mayDuplicate ? 2 : 1; i > 0; i--) {
      events.within(
          !isReliable && events.oneIn(60) ? 1_500 : events.oneIn(6) ? 30 : 2,
          () -> {
            if (!isCut()) {
              arrives.run();
            }
          });
    }
  }
}
