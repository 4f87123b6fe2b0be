package io.troupe.actors.quota;

import io.troupe.actors.id.PartitionId;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;

/** The limit and usage of an account, in one partition or in all. */
public record Quota(Account account, Amount limit, Amount used) {
  /** Adds another partition's usage, and keeps this limit. */
  public Quota and(Quota other) {
    return new Quota(account, limit, used.plus(other.used));
  }

  /**
   * Sums the accounts of a volume that have a limit or any use.
   *
   * @param pages returns a partition's next accounts after the given one; none at the end
   */
  public static List<Quota> sum(
      List<PartitionId> partitions, BiFunction<PartitionId, Optional<Account>, List<Quota>> pages) {
    Map<Account, Quota> all =
        new TreeMap<>(Comparator.comparing(Account::kind).thenComparing(Account::id));
    for (PartitionId partition : partitions) {
      for (List<Quota> page = pages.apply(partition, Optional.empty());
          !page.isEmpty();
          page = pages.apply(partition, Optional.of(page.getLast().account()))) {
        page.forEach(
            q ->
                all.merge(
                    q.account(),
                    partition.number() == 0 ? q : new Quota(q.account(), Amount.NONE, q.used()),
                    Quota::and));
      }
    }
    return all.values().stream().filter(q -> !q.limit().isNone() || !q.used().isNone()).toList();
  }
}
