package io.troupe.mrc.delegation;

import io.troupe.actors.delegation.Recall;
import io.troupe.actors.delegation.Subjects;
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
final class Holdings {
  private final Map<Long, List<Holder>> holders = new HashMap<>();
  private final Map<Long, List<OpenRecall>> bySubject = new HashMap<>();
  private final Map<Long, List<OpenRecall>> byTelling = new HashMap<>();
  private final Set<OpenRecall> ofAll = new LinkedHashSet<>();
  private final Set<OpenRecall> open = new LinkedHashSet<>();

  List<Holder> of(Long subject) {
    return holders.getOrDefault(subject, List.of());
  }

  /** Returns the exclusive holder, which is then the only one. */
  Optional<Holder> writer(Long subject) {
    List<Holder> all = of(subject);
    return all.size() == 1 && all.getFirst().subjects.getOrDefault(subject, false)
        ? Optional.of(all.getFirst())
        : Optional.empty();
  }

  void add(Holder holder, Long subject) {
    if (holder.subjects.putIfAbsent(subject, false) == null) {
      Subjects.firstBeside(subject).ifPresent(first -> holder.names.merge(first, 1, Integer::sum));
      holders.merge(
          subject, holder.sole, (some, one) -> Stream.concat(some.stream(), one.stream()).toList());
    }
  }

  /** Removes a delegation, and returns whether it was exclusive. */
  boolean remove(Holder holder, Long subject) {
    unlist(holder, subject);
    Subjects.firstBeside(subject)
        .ifPresent(first -> holder.names.computeIfPresent(first, (f, n) -> n > 1 ? n - 1 : null));
    return Objects.equals(holder.subjects.remove(subject), true);
  }

  void removeAll(Holder holder) {
    holder.subjects.keySet().forEach(subject -> unlist(holder, subject));
    holder.subjects.clear();
    holder.names.clear();
  }

  private void unlist(Holder holder, Long subject) {
    List<Holder> all = of(subject);
    if (all.size() == 1) {
      holders.remove(subject);
    } else {
      holders.put(subject, all.stream().filter(h -> h != holder).toList());
    }
  }

  void begun(OpenRecall r) {
    open.add(r);
    r.holder.recalls.put(r.recall.number(), r);
    if (r.recall.cause() == Recall.Cause.ALL) {
      ofAll.add(r);
    }
    r.concerned().forEach(s -> bySubject.computeIfAbsent(s, none -> new ArrayList<>(1)).add(r));
  }

  void ended(OpenRecall r) {
    open.remove(r);
    ofAll.remove(r);
    r.holder.recalls.remove(r.recall.number());
    r.concerned().forEach(subject -> unindex(bySubject, subject, r));
    r.telling.forEach(subject -> unindex(byTelling, subject, r));
  }

  private static void unindex(Map<Long, List<OpenRecall>> index, Long subject, OpenRecall r) {
    index.computeIfPresent(subject, (s, all) -> all.remove(r) && all.isEmpty() ? null : all);
  }

  /** Registers keys that were changed together with the recalled ones, or based on them. */
  void tellOf(OpenRecall r, List<Long> subjects) {
    for (Long subject : subjects) {
      if (r.telling.add(subject)) {
        byTelling.computeIfAbsent(subject, none -> new ArrayList<>(1)).add(r);
      }
    }
  }

  /** Returns the recalls that must be acknowledged before any of these keys is read. */
  List<OpenRecall> unheard(List<Long> subjects) {
    if (open.isEmpty()) {
      return List.of();
    }
    Set<OpenRecall> found = recalls(subjects);
    subjects.forEach(s -> found.addAll(byTelling.getOrDefault(s, List.of())));
    return found.stream().filter(r -> r.matters() && !r.isHeard).toList();
  }

  Set<OpenRecall> recalls() {
    return open;
  }

  /** Returns the pending recalls that cover any of these keys. */
  Set<OpenRecall> recalls(List<Long> subjects) {
    if (open.isEmpty()) {
      return Set.of();
    }
    Set<OpenRecall> found = new LinkedHashSet<>(ofAll);
    subjects.forEach(s -> found.addAll(bySubject.getOrDefault(s, List.of())));
    return found;
  }
}
