package io.troupe.actors.placement;

/**
 * Weighted rendezvous hashing: the candidate with the highest score wins, with a probability in
 * proportion to its weight.
 */
public final class RendezvousHashing {
  private RendezvousHashing() {}

  /**
   * Returns a candidate's score, which is the same on every JVM and processor.
   *
   * @param uniform a hash of the candidate and the item, between 0 and 1 exclusive
   */
  public static double score(double weight, double uniform) {
    return weight / -StrictMath.log(uniform);
  }
}
