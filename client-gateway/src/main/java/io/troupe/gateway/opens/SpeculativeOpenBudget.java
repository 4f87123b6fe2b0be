package io.troupe.gateway.opens;

/**
 * Decides how many files to open ahead. Each spare open costs credit, and earns twice as much when
 * a program takes it. So a scan soon opens whole directories ahead, and random access wastes at
 * most one spare open for every eight opens. Not thread-safe.
 */
final class SpeculativeOpenBudget {
  private static final int COST = 8;
  private static final int MAX_CREDIT = 512 * COST;

  /** With this much, recent guesses were good, and the first open in a directory is enough. */
  private static final int CONFIDENT = 128 * COST;

  /** Fewer files are not worth a request. */
  private static final int MIN_FILES = 4;

  private int credit = 64 * COST;

  /** A program has taken a spare open. */
  void hit() {
    credit = Math.min(MAX_CREDIT, credit + 2 * COST);
  }

  /**
   * A program opens a file that has no spare open.
   *
   * @param openedInDirectory files of its listing that were opened so far, including this one
   * @return how many files may be opened ahead now
   */
  int miss(int openedInDirectory) {
    if (openedInDirectory > 1 && credit < CONFIDENT - 1) {
      credit++;
    }
    boolean isScan = openedInDirectory >= (credit >= CONFIDENT ? 1 : 2);
    return isScan && credit >= MIN_FILES * COST ? credit / COST : 0;
  }

  /** How many files may be opened in directories that no program has entered yet. */
  int surplus() {
    int files = (credit - CONFIDENT) / COST;
    return files >= MIN_FILES ? files : 0;
  }

  void spend(int files) {
    credit -= files * COST;
  }
}
