package io.troupe.mrc.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ReplicaSetBound;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class SpanPlannerTest {
  private static final long MIB = 1 << 20;

  private static OsdId osd(int number) {
    return new OsdId(new UUID(0x14000, Long.MIN_VALUE + number));
  }

  private static ReplicaLocationList newFile(OsdId on) {
    return new ReplicaLocationList(
        1, List.of(new ReplicaLocation(new StripingPolicy(1 << 20, 1), List.of(on))));
  }

  private static List<SpanPlanner.Store> stores(long[] freeMib) {
    return IntStream.range(0, freeMib.length)
        .mapToObj(
            i ->
                new SpanPlanner.Store(
                    osd(i), List.of(osd(i).node()), freeMib[i] * MIB, 1, Long.MAX_VALUE))
        .toList();
  }

  @Test
  void oneFileFillsUnequalDisks() {
    Random random = new Random(1);
    for (int lab = 0; lab < 30; lab++) {
      long[] free = random.longs(1 + lab % 12, 256, 20_000).toArray();
      long total = Arrays.stream(free).sum();
      ReplicaLocationList layout = newFile(osd(0));
      long object = 0;

      while (free[(int) layout.osdOf(object).store().uuid().getLeastSignificantBits()]-- > 0) {
        if (++object * MIB == layout.placedBytes()) {
          layout = new SpanPlanner(layout, stores(free)).plan(object * MIB, object * MIB, 0);
        }
      }

      assertThat(object).isGreaterThan(total * 99 / 100);
    }
  }

  @Test
  void oneFileFills360DisksWithoutOversizedSets() {
    long diskBytes = 20L << 40;
    long bound = ReplicaSetBound.ofDisk(diskBytes);
    long[] sets = new long[120 * ReplicaSetBound.SETS_PER_DISK];
    long[] triples = new long[120];
    Random random = new Random(1);
    ReplicaLocationList layout = newFile(OsdId.ofSet(1));
    while (layout.placedBytes() < 0.97 * 120 * diskBytes) {
      List<SpanPlanner.Store> open =
          random
              .ints(2_000, 0, sets.length)
              .distinct()
              .filter(i -> sets[i] < bound)
              .limit(24)
              .mapToObj(
                  i ->
                      new SpanPlanner.Store(
                          OsdId.ofSet(i + 1),
                          List.of(osd(i % 120).node()),
                          diskBytes - triples[i % 120],
                          1,
                          bound))
              .toList();
      long end = layout.placedBytes();
      layout = new SpanPlanner(layout, open).plan(end, end, 0);
      for (int column : layout.spans().getLast().columns()) {
        OsdId part = layout.osds().get(column);
        long bytes = layout.bytesOn(part, end, layout.placedBytes());
        sets[part.set() - 1] += bytes;
        triples[(part.set() - 1) % 120] += bytes;
      }
    }

    assertThat(Arrays.stream(sets).max().orElseThrow()).isLessThan(2 * bound);
    assertThat(Arrays.stream(triples).max().orElseThrow()).isLessThanOrEqualTo(diskBytes);
  }

  @Test
  void growthMovesNoObjectAndStaysBounded() {
    List<SpanPlanner.Store> stores =
        new ArrayList<>(stores(LongStream.range(0, 60).map(_ -> 20L << 20).toArray()));
    ReplicaLocationList layout = newFile(osd(0));

    while (layout.placedBytes() < Attributes.MAX_SIZE_BYTES) {
      Collections.rotate(stores, 7);
      long end = layout.placedBytes();
      ReplicaLocationList next = new SpanPlanner(layout, stores).plan(end, end, end + end / 20);
      assertThat(next.endingAt(end / MIB)).isEqualTo(layout.allSpans());
      assertThat(next.osds().subList(0, layout.osds().size())).isEqualTo(layout.osds());
      layout = next;
    }

    assertThat(layout.spans()).hasSizeLessThanOrEqualTo(SpanPlanner.MAX_SPANS);
    assertThat(layout.osds()).doesNotHaveDuplicates().hasSizeBetween(20, stores.size());
  }

  @Test
  void setsOnTheSameDisksShareTheirSpace() {
    List<NodeId> disks = List.of(osd(0).node(), osd(1).node());
    List<SpanPlanner.Store> sets =
        IntStream.rangeClosed(1, 4)
            .mapToObj(
                i -> new SpanPlanner.Store(OsdId.ofSet(i), disks, 156 * MIB, 1, Long.MAX_VALUE))
            .toList();

    ReplicaLocationList layout =
        new SpanPlanner(newFile(OsdId.ofSet(1)), sets).plan(200 * MIB, 256 * MIB, 0);

    assertThat(layout.placedBytes()).isEqualTo(306 * MIB);
  }

  @Test
  void eachPartNamesItsStore() {
    for (OsdId store : List.of(osd(7), OsdId.ofSet(Integer.MAX_VALUE))) {
      for (int part = 0; part <= FileId.MAX_PART; part++) {
        assertThat(store.inPart(part).part()).isEqualTo(part);
        assertThat(store.inPart(part).store()).isEqualTo(store);
      }
    }
  }
}
