package io.troupe.bench.report;

/** Data read back differs from the data written, which invalidates the run's results. */
public final class DataMismatchException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public DataMismatchException(String message) {
    super(message);
  }

  public static void throwUnless(boolean condition, String what) {
    if (!condition) {
      throw new DataMismatchException(what);
    }
  }
}
