package io.troupe.osd.coding;

import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * The shard files that a master has found missing or corrupt. A new master finds them again.
 * Thread-safe.
 */
final class ShardFaults {
  private final Set<Integer> missing = ConcurrentHashMap.newKeySet();
  private final Set<Integer> corrupt = ConcurrentHashMap.newKeySet();

  /** Records that an OSD does not have a file at all. */
  void addMissing(Stripe.Shard shard) {
    missing.add(shard.file());
  }

  /** Records a file that is too short. The rest of it is still read. */
  void addTruncated(Stripe.Shard shard) {
    corrupt.add(shard.file());
  }

  /**
   * Records the bad shards of a read, and returns how many of them were not known. Of a damaged
   * stripe it records only those that another rebuild would improve.
   */
  int add(Stripe stripe, RowRead.Outcome outcome) {
    int added = 0;
    for (int rest = stripe.isDamaged() ? outcome.repairable() : outcome.bad();
        rest != 0;
        rest &= rest - 1) {
      Stripe.Shard shard = stripe.shards().get(Integer.numberOfTrailingZeros(rest));
      added += !missing.contains(shard.file()) && corrupt.add(shard.file()) ? 1 : 0;
    }
    return added;
  }

  boolean isMissing(Stripe.Shard shard) {
    return missing.contains(shard.file());
  }

  boolean isBad(Stripe.Shard shard) {
    return missing.contains(shard.file()) || corrupt.contains(shard.file());
  }

  /**
   * Returns the missing shards as a bit set. Corrupt ones are not included, since most of such a
   * file is usually good.
   */
  int missingIn(Stripe stripe) {
    int shards = 0;
    for (int shard = 0; shard < stripe.shards().size(); shard++) {
      shards |= missing.contains(stripe.shards().get(shard).file()) ? 1 << shard : 0;
    }
    return shards;
  }

  /** Forgets the files that no stripe names any more. */
  void retain(Collection<Stripe> stripes) {
    if (!missing.isEmpty() || !corrupt.isEmpty()) {
      Set<Integer> files =
          stripes.stream()
              .flatMap(stripe -> stripe.shards().stream())
              .map(Stripe.Shard::file)
              .collect(Collectors.toSet());
      missing.retainAll(files);
      corrupt.retainAll(files);
    }
  }
}
