package io.troupe.gateway.fs;

import io.troupe.actors.directory.NetworkDistance;
import io.troupe.testkit.SimEventLoop;
import java.time.Duration;
import java.util.Arrays;

/**
 * The sites of a {@link ClusterSim}, with the delay between them and their outages. There is one
 * site until {@link #spread} is called, and this class then adds no event and draws no random
 * number.
 *
 * <p>The MRC is in site 0. Mounts and OSDs are dealt to the sites in turn, and so are the members
 * of each replica set.
 */
final class SimSites {
  static final int COUNT = 3;
  static final int OF_MRC = 0;

  private final SimEventLoop events;
  private final long[] cutUntilNanos = new long[COUNT];
  private NetworkDistance distance = NetworkDistance.LOCAL;

  SimSites(SimEventLoop events) {
    this.events = events;
  }

  /** Spreads the cluster over three sites with this round trip between any two. */
  void spread(Duration roundTrip) {
    distance = new NetworkDistance(roundTrip);
  }

  /** Returns the site of the mount, OSD or set member with this number. */
  int of(int number) {
    return distance.equals(NetworkDistance.LOCAL) ? OF_MRC : number % COUNT;
  }

  NetworkDistance distance() {
    return distance;
  }

  /** Silently drops all messages between this site and the others until then. */
  void cutOffUntil(int site, long nanos) {
    cutUntilNanos[site] = nanos;
  }

  void heal() {
    Arrays.fill(cutUntilNanos, 0);
  }

  boolean areConnected(int one, int other) {
    return one == other || events.nanos() >= Math.max(cutUntilNanos[one], cutUntilNanos[other]);
  }

  /**
   * Returns the delivery of a message with its way between the sites, on which a queue may double
   * the delay.
   */
  Runnable across(int from, int to, Runnable arrives) {
    if (from == to) {
      return arrives;
    }
    return () -> {
      long oneWayNanos = distance.roundTrip().toNanos() / 2;
      events.after(
          Duration.ofNanos(oneWayNanos + events.random.nextLong(oneWayNanos)),
          () -> {
            if (areConnected(from, to)) {
              arrives.run();
            }
          });
    };
  }
}
