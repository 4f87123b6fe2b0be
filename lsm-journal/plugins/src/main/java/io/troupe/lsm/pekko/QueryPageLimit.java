package io.troupe.lsm.pekko;

/** Limits a page, and thus a stream's memory use, to a number of elements or 1 MiB. */
record QueryPageLimit(int elements) {
  private static final long MAX_BYTES = 1 << 20;

  QueryPageLimit {
    if (elements < 1) {
      throw new IllegalArgumentException("page-size is " + elements + ", must be at least 1");
    }
  }

  boolean isReached(int found, long bytes) {
    return found >= elements || bytes >= MAX_BYTES;
  }
}
