package io.troupe.backup.catalog;

/**
 * One of several parts of a backup. Each inode, with its chunks or entries, belongs to exactly one
 * share.
 *
 * @param number from 1 to {@code count}
 */
public record Share(int number, int count) {
  public static final int MAX_COUNT = 256;
  public static final Share WHOLE = new Share(1, 1);

  public Share {
    if (number < 1 || number > count || count > MAX_COUNT) {
      throw invalid();
    }
  }

  /** Parses text such as {@code 2/4}. */
  public static Share parse(String text) {
    if (!text.matches("[0-9]{1,4}/[0-9]{1,4}")) {
      throw invalid();
    }
    String[] parts = text.split("/", 2);
    return new Share(Integer.parseInt(parts[0]), Integer.parseInt(parts[1]));
  }

  private static IllegalArgumentException invalid() {
    return new IllegalArgumentException(
        "a share must be K/N, such as 2/4, with K from 1 to N and N at most " + MAX_COUNT);
  }

  /** Returns the zero-based index of an inode's share. The function is part of the format. */
  static int indexOf(long inode, int count) {
    return (int) (((inode * 0x9e3779b97f4a7c15L) >>> 32) % count);
  }

  public boolean owns(long inode) {
    return indexOf(inode, count) == number - 1;
  }

  @Override
  public String toString() {
    return number + "/" + count;
  }
}
