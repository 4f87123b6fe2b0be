package io.troupe.bench.report;

/** Data read back differs from the data written, which invalidates the run's results. */
public final class WrongResult extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public WrongResult(String message) {
    super(message);
  }

  public static void unless(boolean right, String what) {
    if (!right) {
      throw new WrongResult(what);
    }
  }
}
