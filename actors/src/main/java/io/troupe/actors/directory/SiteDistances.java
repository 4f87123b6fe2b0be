package io.troupe.actors.directory;

import io.troupe.actors.schema.KryoSerializable;
import java.time.Duration;
import java.util.List;

/**
 * The round-trip times between sites. The DIR publishes them beside the view from {@link
 * ProtocolVersions#SITES} on, and does not store them. A wrong figure costs only time.
 *
 * @param pairs at most one for each two sites
 */
public record SiteDistances(List<SiteDistances.Pair> pairs) implements KryoSerializable {
  public static final SiteDistances NONE = new SiteDistances(List.of());

  /** The round trip between two sites, in either direction. */
  public record Pair(String from, String to, long roundTripMicros) {
    /** Whether it is about these two sites, in any order. */
    public boolean connects(String one, String other) {
      return (from.equals(one) && to.equals(other)) || (from.equals(other) && to.equals(one));
    }

    public Duration roundTrip() {
      return Duration.ofNanos(roundTripMicros * 1_000);
    }
  }

  public SiteDistances {
    pairs = List.copyOf(pairs);
  }

  /** Returns the round trip between two sites; zero within a site or if it is unknown. */
  public Duration roundTrip(String one, String other) {
    for (Pair pair : pairs) {
      if (pair.connects(one, other)) {
        return pair.roundTrip();
      }
    }
    return Duration.ZERO;
  }

  /** Returns the longest round trip between any two sites; zero if none is known. */
  public Duration longest() {
    Duration longest = Duration.ZERO;
    for (Pair pair : pairs) {
      if (pair.roundTrip().compareTo(longest) > 0) {
        longest = pair.roundTrip();
      }
    }
    return longest;
  }
}
