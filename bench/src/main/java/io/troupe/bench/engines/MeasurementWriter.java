package io.troupe.bench.engines;

import io.troupe.bench.report.MeasurementUnit;
import java.io.PrintStream;
import java.util.Optional;

/** Prints a child process's measurements, one per line. */
record MeasurementWriter(PrintStream out) {
  private static final String MARK = "figure";
  private static final String READY = "ready";

  /** A measurement as the parent process parses it. */
  record Line(String name, MeasurementUnit unit, double value) {}

  void add(String name, MeasurementUnit unit, double value) {
    out.println(String.join("\t", MARK, name, unit.name(), Double.toString(value)));
    out.flush();
  }

  /** Signals that the process may be killed. */
  void ready() {
    out.println(READY);
    out.flush();
  }

  static boolean isReady(String line) {
    return line.equals(READY);
  }

  /** Parses a measurement; empty for any other output. */
  static Optional<Line> parse(String line) {
    String[] parts = line.split("\t", -1);
    return parts.length == 4 && parts[0].equals(MARK)
        ? Optional.of(
            new Line(parts[1], MeasurementUnit.valueOf(parts[2]), Double.parseDouble(parts[3])))
        : Optional.empty();
  }
}
