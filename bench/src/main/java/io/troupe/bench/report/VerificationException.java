package io.troupe.bench.report;

/** Data read back differs from the data written, which invalidates the run's results. */
public final class VerificationException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public VerificationException(String message) {
    super(message);
  }

  public static void throwUnless(boolean condition, String what) {
    if (!condition) {
      throw new VerificationException(what);
    }
  }
}
