package io.troupe.gateway.data;

/** The guarantee that a flush gives. Each level includes the previous ones. */
public enum FlushDurabilityLevel {
  /** Reports the file size to the MRC. */
  REPORT,
  /** Also syncs the data, as the volume's durability requires. A close waits for this level. */
  CLOSE,
  /** Also waits until this client's writes are on stable storage, and frees their copies. */
  STABLE,
  /** Also makes the size durable, and the data that other clients have closed: fdatasync(2). */
  DATASYNC,
  /** Also makes all metadata durable, regardless of the volume's durability. */
  FSYNC;

  boolean syncsData() {
    return this != REPORT;
  }

  /** Whether the flush makes the whole file durable, whatever the durability of the volume is. */
  boolean isDurable() {
    return compareTo(DATASYNC) >= 0;
  }

  /** Whether a flush of the other level includes this one. */
  boolean isCoveredBy(FlushDurabilityLevel other) {
    return compareTo(other) <= 0;
  }
}
