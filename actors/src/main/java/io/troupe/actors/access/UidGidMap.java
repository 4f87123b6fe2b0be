package io.troupe.actors.access;

import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Maps a client's uids or gids to the cluster's. Unmapped ids become {@link #NOBODY} in both
 * directions. If ranges overlap, the first one applies, and ACLs cannot name the ambiguous id.
 */
public record UidGidMap(List<Range> ranges) {
  /** The id that Linux shows for unmapped users and groups. */
  public static final int NOBODY = 65_534;

  /** One below (uid_t) -1. */
  private static final long MAX_ID = 0xffff_fffeL;

  /** A certificate has to fit into a handshake. */
  private static final int MAX_RANGES = 256;

  private static final Pattern RANGE =
      Pattern.compile("([0-9]{1,10})(?:-([0-9]{1,10}))?(?:[=:]([0-9]{1,10}))?");

  /** The identity mapping for all ids except root (root squash). */
  public static final UidGidMap WITHOUT_ROOT = new UidGidMap(List.of(new Range(1, 1, MAX_ID)));

  /** Maps {@code count} consecutive ids, starting at the given client id and cluster id. */
  public record Range(long client, long cluster, long count) {
    public Range {
      if (client < 0
          || cluster < 0
          || count < 1
          || Math.max(client, cluster) + count - 1 > MAX_ID) {
        throw new IllegalArgumentException(
            "an id range must be ascending and end at " + MAX_ID + " or below");
      }
    }

    public static Range of(int client, int cluster) {
      return new Range(Integer.toUnsignedLong(client), Integer.toUnsignedLong(cluster), 1);
    }
  }

  public UidGidMap {
    ranges = List.copyOf(ranges);
    if (ranges.isEmpty() || ranges.size() > MAX_RANGES) {
      throw new IllegalArgumentException("an id mapping must have 1 to " + MAX_RANGES + " ranges");
    }
  }

  /** Parses user input such as {@code 1000=2001,1100-1199}, or the output of {@link #toString}. */
  public static UidGidMap parse(String text) {
    return new UidGidMap(
        Arrays.stream(text.split("[,/]", -1)).map(String::strip).map(UidGidMap::range).toList());
  }

  private static Range range(String text) {
    Matcher m = RANGE.matcher(text);
    if (!m.matches()) {
      throw new IllegalArgumentException(
          "'"
              + text
              + "' is not an id mapping: use numbers, such as 1000, 1000=2001 or 1000-1999=5000");
    }
    long first = Long.parseLong(m.group(1));
    long last = m.group(2) == null ? first : Long.parseLong(m.group(2));
    return new Range(
        first, m.group(3) == null ? first : Long.parseLong(m.group(3)), last - first + 1);
  }

  /** Returns the cluster id for a client id; empty if it is unmapped. */
  public OptionalInt find(int clientId) {
    return translate(clientId, Range::client, Range::cluster);
  }

  /** Whether the client id maps to exactly one cluster id. */
  public boolean isOfOne(int clientId) {
    long id = Integer.toUnsignedLong(clientId);
    return ranges.stream()
            .filter(r -> id >= r.client() && id - r.client() < r.count())
            .mapToLong(r -> r.cluster() - r.client())
            .distinct()
            .count()
        == 1;
  }

  public int toCluster(int clientId) {
    return find(clientId).orElse(NOBODY);
  }

  public int toClient(int clusterId) {
    return translate(clusterId, Range::cluster, Range::client).orElse(NOBODY);
  }

  /** Whether the client can act as the given cluster id. */
  public boolean reaches(int clusterId) {
    return clusterId == NOBODY || translate(clusterId, Range::cluster, Range::client).isPresent();
  }

  private OptionalInt translate(int id, ToLongFunction<Range> from, ToLongFunction<Range> to) {
    for (Range r : ranges) {
      long offset = Integer.toUnsignedLong(id) - from.applyAsLong(r);
      if (offset >= 0 && offset < r.count()) {
        return OptionalInt.of((int) (to.applyAsLong(r) + offset));
      }
    }
    return OptionalInt.empty();
  }

  /** Formats the map without characters that are special in a certificate's subject name. */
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
