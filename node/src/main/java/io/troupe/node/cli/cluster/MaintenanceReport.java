package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredNode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The hosts in maintenance, and the OSDs whose replacement is paused. */
record MaintenanceReport(ClusterView view) {
  private Map<String, Instant> ends() {
    Map<String, Instant> ends = new TreeMap<>();
    view.services().stream()
        .filter(RegisteredNode::isInMaintenance)
        .forEach(
            s -> ends.put(s.record().host(), Instant.ofEpochSecond(s.maintenanceEndSeconds())));
    return ends;
  }

  List<String> pausedOsds() {
    return view.services().stream()
        .filter(RegisteredNode::replacementPaused)
        .map(s -> s.record().node().toString())
        .toList();
  }

  List<String> lines(Instant now) {
    List<String> lines = new ArrayList<>();
    ends()
        .forEach(
            (host, end) ->
                lines.add(
                    "host %s is in maintenance until %s (%s left), so its OSDs are not replaced; to end it: troupe maintenance %s --end"
                        .formatted(
                            host,
                            end,
                            StatusCommand.formatDuration(Duration.between(now, end)),
                            host)));
    if (!pausedOsds().isEmpty()) {
      lines.add(
          "automatic replacement is paused, because %d OSDs, over a quarter, are offline: restart them, or rebuild their data elsewhere with troupe maintenance --resume-replacement"
              .formatted(pausedOsds().size()));
    }
    return lines;
  }

  Map<String, Object> json() {
    return Map.of(
        "hosts",
        ends().entrySet().stream()
            .map(e -> Map.of("host", e.getKey(), "until", e.getValue().toString()))
            .toList(),
        "replacementPaused",
        pausedOsds());
  }
}
