package io.troupe.osd.replicaset;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class WorkSlotsTest {
  private final WorkSlots slots = new WorkSlots(1, Duration.ofNanos(10));
  private final List<String> woken = new ArrayList<>();
  private final Runnable a = owner("a");
  private final Runnable b = owner("b");

  private Runnable owner(String name) {
    return () -> woken.add(name);
  }

  @Test
  void setsTakeTurns() {
    assertThat(slots.tryAcquire(a, 0)).isTrue();
    assertThat(slots.tryAcquire(b, 0)).isFalse();

    slots.release(a, 1);

    assertThat(woken).containsExactly("b");
    assertThat(slots.tryAcquire(a, 1)).isFalse();
    assertThat(slots.tryAcquire(b, 1)).isTrue();
  }

  @Test
  void stalledHolderDoesNotCount() {
    assertThat(slots.tryAcquire(a, 0)).isTrue();
    assertThat(slots.tryAcquire(a, 5)).isTrue();

    assertThat(slots.tryAcquire(b, 14)).isFalse();
    assertThat(slots.tryAcquire(b, 15)).isTrue();
  }
}
