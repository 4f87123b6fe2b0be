package io.troupe.actors.replica;

/**
 * The result of verifying objects on followers of a replica set.
 *
 * @param repaired objects that were bad and are repaired
 * @param unchecked objects that could not be verified or repaired
 */
public record CheckedCopy(long repaired, long unchecked) {
  public static final CheckedCopy NONE = new CheckedCopy(0, 0);

  public CheckedCopy plus(CheckedCopy other) {
    return new CheckedCopy(repaired + other.repaired, unchecked + other.unchecked);
  }
}
