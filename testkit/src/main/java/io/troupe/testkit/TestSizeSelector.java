package io.troupe.testkit;

/** Chooses between the short form of a test and its full length, which {@code -Pfull} asks for. */
public final class TestSizeSelector {
  private TestSizeSelector() {}

  /** Whether tests run at their full length and with all their seeds. */
  public static boolean isFull() {
    return Boolean.getBoolean("troupe.test.full");
  }

  /** The size, or number of repetitions, that applies to this run. */
  public static int of(int shortened, int full) {
    return isFull() ? full : shortened;
  }
}
