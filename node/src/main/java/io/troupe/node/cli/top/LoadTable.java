package io.troupe.node.cli.top;

import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.metrics.Load;
import io.troupe.actors.metrics.RecentLoads;
import io.troupe.node.cli.output.ByteSize;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * One table of {@code troupe top}, the busiest row first.
 *
 * @param key its name in JSON
 * @param heading the heading of the column of names
 */
record LoadTable(String key, String heading, List<Row> rows) {
  private static final String FORMAT = "%9s %11s %11s %9s  %s%n";

  /**
   * The load of something in the last {@link RecentLoads#SECONDS} seconds.
   *
   * @param fields what identifies it in JSON
   */
  record Row(String name, Map<String, Object> fields, Load load) {}

  LoadTable {
    rows =
        rows.stream()
            .sorted(
                Comparator.comparingLong((Row r) -> -r.load().weight()).thenComparing(Row::name))
            .toList();
  }

  List<Map<String, Object>> json(int maxRows) {
    return rows.stream()
        .limit(maxRows)
        .map(
            row -> {
              Map<String, Object> all = json(row.load());
              all.putAll(row.fields());
              return all;
            })
        .toList();
  }

  static Map<String, Object> json(Load load) {
    Map<String, Object> all = new LinkedHashMap<>();
    all.put(
        "operationsPerSecond", Math.round(10.0 * load.operations() / RecentLoads.SECONDS) / 10.0);
    all.put("readBytesPerSecond", load.readBytes() / RecentLoads.SECONDS);
    all.put("writtenBytesPerSecond", load.writtenBytes() / RecentLoads.SECONDS);
    meanNanos(load).ifPresent(nanos -> all.put("meanLatencyMicros", nanos / 1_000));
    return all;
  }

  private static Optional<Long> meanNanos(Load load) {
    return load.nanos() == 0 || load.operations() == 0
        ? Optional.empty()
        : Optional.of(load.nanos() / load.operations());
  }

  String text(int maxRows) {
    StringBuilder text =
        new StringBuilder(FORMAT.formatted("OPS/S", "READ/S", "WRITE/S", "LATENCY", heading));
    for (Row row : rows.subList(0, Math.min(rows.size(), maxRows))) {
      Load load = row.load();
      text.append(
          FORMAT.formatted(
              Math.ceilDiv(load.operations(), RecentLoads.SECONDS),
              ByteSize.format(load.readBytes() / RecentLoads.SECONDS),
              ByteSize.format(load.writtenBytes() / RecentLoads.SECONDS),
              meanNanos(load).map(LoadTable::latency).orElse("-"),
              FileNameTextEncoding.escape(row.name())));
    }
    return text.toString();
  }

  static String latency(long nanos) {
    return nanos >= 1_000_000_000
        ? String.format(Locale.ROOT, "%.1f s", nanos / 1e9)
        : String.format(Locale.ROOT, "%.2f ms", nanos / 1e6);
  }
}
