package io.troupe.mrc.volume;

/** Detects duplicates among a sender's numbered messages, within a sliding window of 64. */
final class DuplicateDetectionWindow {
  private long highest;

  /** Bit n is set if the message n below the highest has arrived. */
  private long window;

  /** Records a message and returns whether it is new. One older than the window is a duplicate. */
  boolean accept(long number) {
    if (number > highest) {
      long distance = number - highest;
      window = (distance >= Long.SIZE ? 0 : window << distance) | 1;
      highest = number;
      return true;
    }
    long below = highest - number;
    if (below >= Long.SIZE || (window & (1L << below)) != 0) {
      return false;
    }
    window |= 1L << below;
    return true;
  }
}
