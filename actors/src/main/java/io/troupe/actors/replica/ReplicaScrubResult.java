package io.troupe.actors.replica;

/**
 * The result of verifying objects on followers of a replica set.
 *
 * @param repaired objects that were bad and are repaired
 * @param unchecked objects that could not be verified or repaired
 */
public record ReplicaScrubResult(long repaired, long unchecked) {
  public static final ReplicaScrubResult NONE = new ReplicaScrubResult(0, 0);

  public ReplicaScrubResult plus(ReplicaScrubResult other) {
    return new ReplicaScrubResult(repaired + other.repaired, unchecked + other.unchecked);
  }
}
