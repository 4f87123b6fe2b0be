package io.troupe.bench.faults;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** The results of each fault round, and their summary. */
final class FaultRoundResults {
  /** A round's longest pause and its number of unexpected failures. */
  private record Round(double seconds, int failed) {}

  private final Map<ClusterFaultKind, List<Round>> rounds = new EnumMap<>(ClusterFaultKind.class);

  void add(ClusterFaultKind fault, double seconds, int failed) {
    rounds.computeIfAbsent(fault, f -> new ArrayList<>()).add(new Round(seconds, failed));
  }

  int failed() {
    return rounds.values().stream().flatMap(List::stream).mapToInt(Round::failed).sum();
  }

  String table() {
    StringBuilder text =
        new StringBuilder("kind    rounds  failed calls  longest pause, s: median  maximum\n");
    rounds.forEach(
        (fault, all) -> {
          List<Double> pauses = new ArrayList<>(all.stream().map(Round::seconds).toList());
          Collections.sort(pauses);
          text.append(
              "%-6s  %6d  %12d  %24.1f  %7.1f   %s%n"
                  .formatted(
                      fault.label(),
                      all.size(),
                      all.stream().mapToInt(Round::failed).sum(),
                      pauses.get(pauses.size() / 2),
                      pauses.getLast(),
                      fault.description()));
        });
    List<Double> kills =
        rounds.entrySet().stream()
            .filter(kind -> kind.getKey().isSingleKill())
            .flatMap(kind -> kind.getValue().stream())
            .map(Round::seconds)
            .sorted()
            .toList();
    if (!kills.isEmpty()) {
      text.append(
          "longest pause after a single kill -9: median %.1f s, maximum %.1f s, in %d rounds%n"
              .formatted(kills.get(kills.size() / 2), kills.getLast(), kills.size()));
    }
    return text.toString();
  }
}
