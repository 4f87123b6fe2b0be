package io.troupe.actors.id;

/**
 * A master epoch. It increases with every change of master, and fences the messages of former
 * masters.
 *
 * @param number 0 before the first master
 */
public record Epoch(long number) implements Comparable<Epoch> {
  public static final Epoch NONE = new Epoch(0);

  public Epoch next() {
    return new Epoch(number + 1);
  }

  @Override
  public int compareTo(Epoch o) {
    return Long.compare(number, o.number);
  }
}
