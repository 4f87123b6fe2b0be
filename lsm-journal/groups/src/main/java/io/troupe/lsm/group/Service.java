package io.troupe.lsm.group;

/**
 * Tracks whether a member serves: it must be master and have applied everything that was committed
 * when it became master.
 */
final class Service {
  private final Outlet outlet;
  private long epoch; // 0 unless this member is master
  private long from; // serving starts once this index is applied
  private boolean serving;

  Service(Outlet outlet) {
    this.outlet = outlet;
  }

  boolean isServing() {
    return serving;
  }

  /** Records that the member has become master with the given commit index. */
  void begin(long leads, long committed, long applied) {
    epoch = leads;
    from = committed;
    applied(applied);
  }

  /** Starts serving if enough entries are applied. */
  void applied(long index) {
    if (epoch > 0 && !serving && index >= from) {
      serving = true;
      outlet.serving(epoch);
    }
  }

  void end() {
    long ended = epoch;
    epoch = 0;
    if (serving) {
      serving = false;
      outlet.stoppedServing(ended);
    }
  }
}
