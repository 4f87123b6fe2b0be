package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class HeapTrimmerTest {
  private final List<Long> collectedAtMib = new ArrayList<>();
  private long heapMib = 64;

  private final HeapTrimmer trimmer = new HeapTrimmer(() -> heapMib << 20, this::collect);

  private void collect() {
    collectedAtMib.add(heapMib);
    heapMib = 80;
  }

  private void observe(long... sizesMib) {
    for (long mib : sizesMib) {
      heapMib = mib;
      trimmer.check();
    }
  }

  @Test
  void collectsOnceAfterABurst() {
    observe(100, 100, 150, 200, 201, 80, 80, 120, 120);

    assertThat(collectedAtMib).containsExactly(201L);
  }

  @Test
  void sparesALargeHeapUntilItHasShrunkByItself() {
    observe(500, 500, 900, 900, 100, 200, 200);

    assertThat(collectedAtMib).containsExactly(200L);
  }
}
