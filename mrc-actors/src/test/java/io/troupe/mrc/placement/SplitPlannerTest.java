package io.troupe.mrc.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.PartSplit;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class SplitPlannerTest {
  private static final long MIB = 1 << 20;
  private static final long SIZE = 6_400 * MIB;
  private static final OsdId SOURCE = OsdId.ofSet(1);
  private static final ReplicaLocationList OLD =
      new ReplicaLocationList(
          1,
          List.of(
              new ReplicaLocation(
                  new StripingPolicy(1 << 20, 2), List.of(SOURCE, OsdId.ofSet(2)))));

  private static List<SpanPlanner.Store> sets(int disks, long freeMib) {
    return IntStream.range(3, 43)
        .mapToObj(
            i ->
                new SpanPlanner.Store(
                    OsdId.ofSet(i),
                    List.of(new NodeId(new UUID(1, i % disks))),
                    freeMib * MIB,
                    1,
                    Long.MAX_VALUE))
        .toList();
  }

  @Test
  void theLayoutPlacesEachObjectWhereTheMigrationSendsIt() {
    Random random = new Random(1);
    ReplicaLocationList layout = OLD;
    for (int round = 0; round < 12; round++) {
      OsdId from = layout.osdOf(random.nextLong(SIZE / MIB));
      long bytes = layout.bytesOn(from, 0, SIZE);
      List<PartSplit> ranges = new SplitPlanner(from, bytes, 5).plan(layout, SIZE, sets(40, 9_000));
      ReplicaLocationList next =
          layout.moved(from, ranges.getFirst().part(), ranges.subList(1, ranges.size()));

      TreeMap<Long, OsdId> targets = new TreeMap<>();
      ranges.forEach(range -> targets.put(range.firstObject(), range.part()));
      for (long object = 0; object < SIZE / MIB + 10; object++) {
        OsdId before = layout.osdOf(object);
        assertThat(next.osdOf(object))
            .isEqualTo(before.equals(from) ? targets.floorEntry(object).getValue() : before);
      }
      assertThat(ranges).allMatch(r -> Math.abs(next.bytesOn(r.part(), 0, SIZE) - bytes / 5) < MIB);
      layout = next;
    }

    assertThat(layout.osds()).doesNotHaveDuplicates().hasSize(50);
  }

  @Test
  void rangesShrinkUntilTheyFitTheDisks() {
    SplitPlanner planner = new SplitPlanner(SOURCE, SIZE / 2, 2);

    assertThat(planner.plan(OLD, SIZE, sets(8, 420))).hasSize(8);
    assertThat(planner.plan(OLD, SIZE, sets(7, 420))).isEmpty();
  }
}
