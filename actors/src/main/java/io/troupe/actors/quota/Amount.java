package io.troupe.actors.quota;

/**
 * A quota amount: a sum of file sizes and a number of inodes of any type. In a limit, 0 means
 * unlimited.
 */
public record Amount(long bytes, long files) {
  public static final Amount NONE = new Amount(0, 0);
  public static final Amount ONE_FILE = new Amount(0, 1);

  public static Amount ofBytes(long bytes) {
    return new Amount(bytes, 0);
  }

  public Amount plus(Amount other) {
    return new Amount(bytes + other.bytes, files + other.files);
  }

  public Amount minus(Amount other) {
    return new Amount(bytes - other.bytes, files - other.files);
  }

  /** Returns the component-wise minimum. */
  public Amount atMost(Amount other) {
    return new Amount(Math.min(bytes, other.bytes), Math.min(files, other.files));
  }

  /** Returns the component-wise maximum. */
  public Amount atLeast(Amount other) {
    return new Amount(Math.max(bytes, other.bytes), Math.max(files, other.files));
  }

  public Amount dividedBy(int parts) {
    return new Amount(bytes / parts, files / parts);
  }

  /** Returns a copy with 0 in each component that is 0 in the other amount. */
  public Amount within(Amount other) {
    return new Amount(other.bytes == 0 ? 0 : bytes, other.files == 0 ? 0 : files);
  }

  public boolean isNone() {
    return bytes == 0 && files == 0;
  }
}
