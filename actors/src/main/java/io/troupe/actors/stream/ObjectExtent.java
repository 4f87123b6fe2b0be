package io.troupe.actors.stream;

/** A range of bytes within one object. */
public record ObjectExtent(long object, int offset, int lengthBytes) {
  /** The size of the largest object. */
  public static final int MAX_BYTES = 1 << 20;

  /** Returns the extent of a request that has a size but names no object, such as a batch. */
  public static ObjectExtent ofLength(int lengthBytes) {
    return new ObjectExtent(0, 0, lengthBytes);
  }

  /**
   * Throws {@link IllegalArgumentException} if the range is empty or exceeds the largest object.
   */
  public void check() {
    if (object < 0 || offset < 0 || lengthBytes < 1 || offset > MAX_BYTES - lengthBytes) {
      throw new IllegalArgumentException(
          "an invalid range of " + lengthBytes + " bytes at " + offset + " of object " + object);
    }
  }
}
