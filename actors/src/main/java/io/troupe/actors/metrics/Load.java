package io.troupe.actors.metrics;

/**
 * The work that was done in some period.
 *
 * @param nanos the sum of the operations' latencies; 0 if they were not measured
 */
public record Load(long operations, long nanos, long readBytes, long writtenBytes) {
  public static final Load NONE = new Load(0, 0, 0, 0);

  /** The bytes whose transfer costs about as much as one small operation. */
  private static final int BYTES_PER_OPERATION = 64 << 10;

  public Load plus(Load other) {
    return new Load(
        operations + other.operations,
        nanos + other.nanos,
        readBytes + other.readBytes,
        writtenBytes + other.writtenBytes);
  }

  /** Returns the figure by which loads of equal periods are ranked. */
  public long weight() {
    return operations + (readBytes + writtenBytes) / BYTES_PER_OPERATION;
  }
}
