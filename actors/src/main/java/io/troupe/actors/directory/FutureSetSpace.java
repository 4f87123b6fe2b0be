package io.troupe.actors.directory;

import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * The data that fits into replica sets that the DIR has yet to create. Their replicas are as well
 * separated as those of the best present set. Pure.
 *
 * @param hostLimit the most replicas of a set on one host
 * @param zoneLimit the most in one zone
 */
record FutureSetSpace(int hostLimit, int zoneLimit) {
  /** Takes the limits from the replicas of each present set. */
  static FutureSetSpace like(List<List<NodeRegistration>> sets) {
    return new FutureSetSpace(
        limit(sets, NodeRegistration::host), limit(sets, FutureSetSpace::zone));
  }

  private static int limit(
      List<List<NodeRegistration>> sets, Function<NodeRegistration, String> domain) {
    return sets.stream()
        .map(replicas -> replicas.stream().map(domain).toList())
        .mapToInt(
            all -> all.stream().mapToInt(one -> Collections.frequency(all, one)).max().orElse(1))
        .min()
        .orElse(1);
  }

  private static String zone(NodeRegistration osd) {
    return osd.zone().isEmpty() ? osd.host() : osd.zone();
  }

  /** Returns the most data of which these OSDs can store that many copies. */
  long bytes(List<NodeRegistration> osds, ToLongFunction<NodeRegistration> space, int copies) {
    List<List<long[]>> zones =
        osds.stream()
            .collect(
                Collectors.groupingBy(
                    FutureSetSpace::zone, Collectors.groupingBy(NodeRegistration::host)))
            .values()
            .stream()
            .map(
                hosts ->
                    hosts.values().stream()
                        .map(disks -> disks.stream().mapToLong(space).toArray())
                        .toList())
            .toList();
    long fits = 0;
    long tooMuch = osds.stream().mapToLong(space).sum() / copies + 1;
    while (tooMuch - fits > 1) {
      long data = fits + (tooMuch - fits) / 2;
      if (rawBytes(zones, data) >= data * copies) {
        fits = data;
      } else {
        tooMuch = data;
      }
    }
    return fits;
  }

  /** The raw space that copies of that much data can use. */
  private long rawBytes(List<List<long[]>> zones, long data) {
    long total = 0;
    for (List<long[]> hosts : zones) {
      long inZone = 0;
      for (long[] disks : hosts) {
        long onHost = 0;
        for (long disk : disks) {
          onHost += Math.min(disk, data);
        }
        inZone += Math.min(onHost, hostLimit * data);
      }
      total += Math.min(inZone, zoneLimit * data);
    }
    return total;
  }
}
