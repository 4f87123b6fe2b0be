package io.troupe.bench.age;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * The steps of a cluster's life, from a seed. Each round has every work and every event, begins and
 * ends with a full cluster, and never has two losses at once.
 */
final class AgeSchedule {
  enum Work {
    FILL,
    CHURN,
    DELETE,
    SNAPSHOT_AND_BACKUP,
    LARGE_FILE
  }

  enum Event {
    NONE,
    ADD_DISK,
    LOSE_DISK,
    LOSE_MACHINE,
    ADD_MACHINE,
    BREAK_LINK,
    CUT_POWER
  }

  /**
   * An event that happens during some work.
   *
   * @param seed chooses the event's moment and machines
   */
  record Step(Work work, Event event, long seed) {
    String describe() {
      return label(work) + (event == Event.NONE ? "" : ", " + label(event));
    }
  }

  private final Random random;
  private final int maxMebibytes;

  AgeSchedule(long seed, int maxMebibytes) {
    this.maxMebibytes = maxMebibytes;
    // The first values of Random are alike for neighboring seeds.
    random = new Random(new SplittableRandom(seed).nextLong());
  }

  /** Returns the sizes of the first disks. None is a third of the sum, so three copies fill all. */
  List<Integer> diskMebibytes() {
    return shuffled(
        Stream.of(65, 72, 80, 90).map(percent -> maxMebibytes * percent / 100).toList());
  }

  /** Returns the size of a disk that takes over from another, and has room for its data. */
  int successorMebibytes(int mebibytes) {
    return mebibytes + (maxMebibytes - mebibytes) / 8;
  }

  List<Step> nextRound() {
    List<Event> outages = shuffled(List.of(Event.NONE, Event.BREAK_LINK, Event.CUT_POWER));
    List<Step> refill =
        List.of(
            step(Work.DELETE, outages.get(0)),
            step(Work.SNAPSHOT_AND_BACKUP, Event.NONE),
            step(Work.LARGE_FILE, outages.get(1)),
            step(Work.FILL, outages.get(2)));
    List<Step> disk = List.of(step(Work.CHURN, Event.ADD_DISK), step(Work.CHURN, Event.LOSE_DISK));
    List<Step> machine =
        List.of(step(Work.CHURN, Event.LOSE_MACHINE), step(Work.CHURN, Event.ADD_MACHINE));
    return shuffled(List.of(refill, disk, machine)).stream().flatMap(List::stream).toList();
  }

  static String label(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  private Step step(Work work, Event event) {
    return new Step(work, event, random.nextLong());
  }

  private <T> List<T> shuffled(List<T> values) {
    List<T> copy = new ArrayList<>(values);
    Collections.shuffle(copy, random);
    return copy;
  }
}
