package io.troupe.gateway.fs;

import io.troupe.gateway.io.Timer;
import io.troupe.testkit.SimEventLoop;
import java.util.Random;
import java.util.random.RandomGenerator;

/** The simulators' event loop as the client's {@link Timer}, which the testkit cannot refer to. */
public final class SimTimer extends SimEventLoop implements Timer {
  public SimTimer(long seed) {
    this(new Random(seed));
  }

  public SimTimer(RandomGenerator random) {
    super(random);
  }
}
