package io.troupe.mrc.delegation;

import io.troupe.actors.delegation.DelegationCacheKeys;
import io.troupe.actors.delegation.DelegationRecall;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Indexes holders and pending recalls by cache key. */
final class DelegationIndex {
  private final Map<Long, List<DelegationHolder>> holders = new HashMap<>();
  private final Map<Long, List<PendingRecall>> recallsByKey = new HashMap<>();
  private final Map<Long, List<PendingRecall>> recallsByDependentKey = new HashMap<>();
  private final Set<PendingRecall> fullRecalls = new LinkedHashSet<>();
  private final Set<PendingRecall> pending = new LinkedHashSet<>();

  List<DelegationHolder> holdersOf(Long cacheKey) {
    return holders.getOrDefault(cacheKey, List.of());
  }

  /** Returns the exclusive holder, which is then the only one. */
  Optional<DelegationHolder> writer(Long cacheKey) {
    List<DelegationHolder> all = holdersOf(cacheKey);
    return all.size() == 1 && all.getFirst().cacheKeys.getOrDefault(cacheKey, false)
        ? Optional.of(all.getFirst())
        : Optional.empty();
  }

  void add(DelegationHolder holder, Long cacheKey) {
    if (holder.cacheKeys.putIfAbsent(cacheKey, false) == null) {
      DelegationCacheKeys.prefixOf(cacheKey)
          .ifPresent(first -> holder.nameCounts.merge(first, 1, Integer::sum));
      holders.merge(
          cacheKey,
          holder.singletonList,
          (some, one) -> Stream.concat(some.stream(), one.stream()).toList());
    }
  }

  /** Removes a delegation, and returns whether it was exclusive. */
  boolean remove(DelegationHolder holder, Long cacheKey) {
    unlist(holder, cacheKey);
    DelegationCacheKeys.prefixOf(cacheKey)
        .ifPresent(
            first -> holder.nameCounts.computeIfPresent(first, (f, n) -> n > 1 ? n - 1 : null));
    return Objects.equals(holder.cacheKeys.remove(cacheKey), true);
  }

  void removeAll(DelegationHolder holder) {
    holder.cacheKeys.keySet().forEach(cacheKey -> unlist(holder, cacheKey));
    holder.cacheKeys.clear();
    holder.nameCounts.clear();
  }

  private void unlist(DelegationHolder holder, Long cacheKey) {
    List<DelegationHolder> all = holdersOf(cacheKey);
    if (all.size() == 1) {
      holders.remove(cacheKey);
    } else {
      holders.put(cacheKey, all.stream().filter(h -> h != holder).toList());
    }
  }

  void addRecall(PendingRecall r) {
    pending.add(r);
    r.holder.recalls.put(r.recall.number(), r);
    if (r.recall.cause() == DelegationRecall.Cause.ALL) {
      fullRecalls.add(r);
    }
    r.affectedKeys()
        .forEach(s -> recallsByKey.computeIfAbsent(s, none -> new ArrayList<>(1)).add(r));
  }

  void removeRecall(PendingRecall r) {
    pending.remove(r);
    fullRecalls.remove(r);
    r.holder.recalls.remove(r.recall.number());
    r.affectedKeys().forEach(cacheKey -> unindex(recallsByKey, cacheKey, r));
    r.dependentKeys.forEach(cacheKey -> unindex(recallsByDependentKey, cacheKey, r));
  }

  private static void unindex(
      Map<Long, List<PendingRecall>> index, Long cacheKey, PendingRecall r) {
    index.computeIfPresent(cacheKey, (s, all) -> all.remove(r) && all.isEmpty() ? null : all);
  }

  /** Registers keys that were changed together with the recalled ones, or based on them. */
  void addDependentKeys(PendingRecall r, List<Long> cacheKeys) {
    for (Long cacheKey : cacheKeys) {
      if (r.dependentKeys.add(cacheKey)) {
        recallsByDependentKey.computeIfAbsent(cacheKey, none -> new ArrayList<>(1)).add(r);
      }
    }
  }

  /** Returns the recalls that must be acknowledged before any of these keys is read. */
  List<PendingRecall> unacknowledged(List<Long> cacheKeys) {
    if (pending.isEmpty()) {
      return List.of();
    }
    Set<PendingRecall> found = recalls(cacheKeys);
    cacheKeys.forEach(s -> found.addAll(recallsByDependentKey.getOrDefault(s, List.of())));
    return found.stream().filter(r -> r.blocksReaders() && !r.isAcknowledged).toList();
  }

  Set<PendingRecall> recalls() {
    return pending;
  }

  /** Returns the pending recalls that cover any of these keys. */
  Set<PendingRecall> recalls(List<Long> cacheKeys) {
    if (pending.isEmpty()) {
      return Set.of();
    }
    Set<PendingRecall> found = new LinkedHashSet<>(fullRecalls);
    cacheKeys.forEach(s -> found.addAll(recallsByKey.getOrDefault(s, List.of())));
    return found;
  }
}
