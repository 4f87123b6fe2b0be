package io.troupe.actors.directory;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.Redundancy;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Converts the raw space of OSDs into the file data that it holds at rest. Pure. */
public final class UsableSpace {
  private UsableSpace() {}

  /**
   * Returns the file data that fits into the given raw space. With too few OSDs for a code, data
   * stays in copies.
   *
   * @param rawBytes the space of each OSD
   */
  public static long of(Redundancy redundancy, List<Long> rawBytes) {
    long sum = rawBytes.stream().mapToLong(bytes -> bytes).sum();
    Optional<ErasureCode> code = redundancy.code().filter(c -> c.shards() <= rawBytes.size());
    if (code.isEmpty()) {
      return sum / redundancy.copies();
    }
    // An OSD holds at most one shard of each stripe, so part of a much larger OSD stays unused.
    int shards = code.get().shards();
    for (long largest : rawBytes.stream().sorted(Comparator.reverseOrder()).toList()) {
      if (largest <= sum / shards) {
        break;
      }
      sum -= largest;
      shards--;
    }
    return sum / shards * code.get().dataShards();
  }
}
