package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class HeapTrimmerTest {
  private final List<Long> collectedAtMib = new ArrayList<>();
  private long heapMib = 64;

  private long freeMib;
  private final HeapTrimmer trimmer =
      new HeapTrimmer(() -> heapMib << 20, () -> freeMib << 20, this::collect);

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
  void aBusyProcessPostponesTheCollectionUnlessItsHeapIsNearTheLimit() {
    for (int i = 0; i < HeapTrimmer.MAX_BUSY_CHECKS; i++) {
      allocate(150);
    }
    assertThat(collectedAtMib).isEmpty();

    allocate(150);
    allocate(220);

    assertThat(collectedAtMib).containsExactly(150L, 220L);
  }

  private void allocate(long sizeMib) {
    freeMib = (freeMib + 7) % 30;
    observe(sizeMib);
  }

  @Test
  void collectsOnceAfterABurst() {
    observe(100, 100);
    allocate(150);
    allocate(200);
    observe(201, 201, 80, 80, 120, 120);

    assertThat(collectedAtMib).containsExactly(201L);
  }

  @Test
  void sparesALargeHeapUntilItHasShrunkByItself() {
    observe(500, 500, 900, 900, 100, 200, 200);

    assertThat(collectedAtMib).containsExactly(200L);
  }
}
