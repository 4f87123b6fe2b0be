package io.troupe.actors.access;

import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Which users, or groups, of a client are which of the cluster. All others are {@link #NOBODY}, in
 * both directions; where ranges overlap the first counts, and access control lists cannot name the
 * number.
 */
public record IdMap(List<Range> ranges) {
  /** As Linux shows who has no number. */
  public static final int NOBODY = 65_534;

  /** The next is (uid_t) -1. */
  private static final long HIGHEST = 0xffff_fffeL;

  /** A certificate has to fit into a handshake. */
  private static final int MOST_RANGES = 256;

  private static final Pattern RANGE =
      Pattern.compile("([0-9]{1,10})(?:-([0-9]{1,10}))?(?:[=:]([0-9]{1,10}))?");

  /** All as they are, but root. */
  public static final IdMap WITHOUT_ROOT = new IdMap(List.of(new Range(1, 1, HIGHEST)));

  /** So many numbers, from one of the client and one of the cluster on. */
  public record Range(long client, long cluster, long count) {
    public Range {
      if (client < 0
          || cluster < 0
          || count < 1
          || Math.max(client, cluster) + count - 1 > HIGHEST) {
        throw new IllegalArgumentException(
            "a range of users or groups ascends, and ends at " + HIGHEST + " or before");
      }
    }

    /** Of one number. */
    public static Range of(int client, int cluster) {
      return new Range(Integer.toUnsignedLong(client), Integer.toUnsignedLong(cluster), 1);
    }
  }

  public IdMap {
    ranges = List.copyOf(ranges);
    if (ranges.isEmpty() || ranges.size() > MOST_RANGES) {
      throw new IllegalArgumentException(
          "a map of users or groups has 1 to " + MOST_RANGES + " ranges");
    }
  }

  /** Of what people write, {@code 1000=2001,1100-1199}, or of {@link #toString}. */
  public static IdMap parse(String text) {
    return new IdMap(
        Arrays.stream(text.split("[,/]", -1)).map(String::strip).map(IdMap::range).toList());
  }

  private static Range range(String text) {
    Matcher m = RANGE.matcher(text);
    if (!m.matches()) {
      throw new IllegalArgumentException(
          "'" + text + "' maps nobody: write numbers, as 1000, 1000=2001 or 1000-1999=5000");
    }
    long first = Long.parseLong(m.group(1));
    long last = m.group(2) == null ? first : Long.parseLong(m.group(2));
    return new Range(
        first, m.group(3) == null ? first : Long.parseLong(m.group(3)), last - first + 1);
  }

  /** Empty for one of the client that is not mapped. */
  public OptionalInt find(int ofClient) {
    return move(ofClient, Range::client, Range::cluster);
  }

  /** Whether that one of the client stands for one of the cluster, and no more. */
  public boolean isOfOne(int ofClient) {
    long id = Integer.toUnsignedLong(ofClient);
    return ranges.stream()
            .filter(r -> id >= r.client() && id - r.client() < r.count())
            .mapToLong(r -> r.cluster() - r.client())
            .distinct()
            .count()
        == 1;
  }

  public int toCluster(int ofClient) {
    return find(ofClient).orElse(NOBODY);
  }

  public int toClient(int ofCluster) {
    return move(ofCluster, Range::cluster, Range::client).orElse(NOBODY);
  }

  /** Whether the client can act as that one of the cluster. */
  public boolean reaches(int ofCluster) {
    return ofCluster == NOBODY || move(ofCluster, Range::cluster, Range::client).isPresent();
  }

  private OptionalInt move(int id, ToLongFunction<Range> from, ToLongFunction<Range> to) {
    for (Range r : ranges) {
      long offset = Integer.toUnsignedLong(id) - from.applyAsLong(r);
      if (offset >= 0 && offset < r.count()) {
        return OptionalInt.of((int) (to.applyAsLong(r) + offset));
      }
    }
    return OptionalInt.empty();
  }

  /** Without a sign that means something in the name of a certificate. */
  @Override
  public String toString() {
    return ranges.stream()
        .map(
            r ->
                r.client()
                    + (r.count() == 1 ? "" : "-" + (r.client() + r.count() - 1))
                    + (r.client() == r.cluster() ? "" : ":" + r.cluster()))
        .collect(Collectors.joining("/"));
  }
}
