package io.troupe.gateway.content;

/** How much of what a client knows of a file a flush brings to where; each does more. */
public enum Flushing {
  /** The MRC hears how far the file reaches. */
  REPORT,
  /** And its bytes are durable. What close waits for. */
  CLOSE,
  /** And so are its size and the data that other clients have closed: fdatasync(2). */
  DATASYNC,
  /** And so is all its metadata, whatever the MRC waits for by itself. */
  FSYNC;

  boolean syncsBytes() {
    return this != REPORT;
  }

  /** Whether the flush waits for stable storage, whatever the durability of the volume is. */
  boolean isDurable() {
    return compareTo(DATASYNC) >= 0;
  }

  /** Whether who wants this gets it from that. */
  boolean isIn(Flushing other) {
    return compareTo(other) <= 0;
  }
}
