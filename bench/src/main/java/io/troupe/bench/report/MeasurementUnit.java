package io.troupe.bench.report;

/** The unit of a measurement. */
public enum MeasurementUnit {
  OPERATIONS("ops/s", true),
  COMMITS("commits/s", true),
  FILES("files/s", true),
  RECORDS("records/s", true),
  MEBIBYTES("MiB/s", true),
  EVENTS("events/s", true),
  ENTRIES("entries/s", true),
  MICROSECONDS("µs", false),
  MILLISECONDS("ms", false),
  SECONDS("s", false),
  SPACE("MiB", false),
  SHARE("% of a core", false);

  private final String label;
  private final boolean higherIsBetter;

  MeasurementUnit(String label, boolean higherIsBetter) {
    this.label = label;
    this.higherIsBetter = higherIsBetter;
  }

  public String label() {
    return label;
  }

  /** Whether the first value is better than the second. */
  public boolean isBetter(double one, double other) {
    return higherIsBetter ? one > other : one < other;
  }

  /** Returns a ratio that is above 1 if the value is better than the peer's, whatever the unit. */
  public double ratio(double figure, double peer) {
    return higherIsBetter ? figure / peer : peer / figure;
  }
}
