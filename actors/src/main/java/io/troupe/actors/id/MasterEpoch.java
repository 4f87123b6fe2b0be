package io.troupe.actors.id;

/**
 * A master epoch. It increases with every change of master, and fences the messages of former
 * masters.
 *
 * @param number 0 before the first master
 */
public record MasterEpoch(long number) implements Comparable<MasterEpoch> {
  public static final MasterEpoch NONE = new MasterEpoch(0);

  public MasterEpoch next() {
    return new MasterEpoch(number + 1);
  }

  @Override
  public int compareTo(MasterEpoch o) {
    return Long.compare(number, o.number);
  }
}
