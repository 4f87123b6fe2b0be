package io.troupe.actors.replica;

/**
 * The result of verifying objects on followers of a replica set.
 *
 * @param mended objects that were bad and are repaired
 * @param unchecked objects that could not be verified or repaired
 */
public record CheckedCopy(long mended, long unchecked) {
  public static final CheckedCopy NONE = new CheckedCopy(0, 0);

  public CheckedCopy plus(CheckedCopy other) {
    return new CheckedCopy(mended + other.mended, unchecked + other.unchecked);
  }
}
