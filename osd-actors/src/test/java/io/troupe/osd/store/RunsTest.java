package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Runs must merge, because freeing each one costs a system call. */
final class RunsTest {
  private static final int OBJECT_BLOCKS = 16;

  private static List<String> told(Runs runs) {
    List<String> told = new ArrayList<>();
    runs.forEach((location, blocks) -> told.add(location + "+" + blocks));
    return told;
  }

  @Test
  void objectsThatWereWrittenOneAfterTheOtherAreOneRunInEitherOrder() {
    Runs forwards = new Runs();
    Runs backwards = new Runs();
    for (int object = 0; object < 100; object++) {
      for (int block = 0; block < OBJECT_BLOCKS; block++) {
        forwards.add(1000 + object * OBJECT_BLOCKS + block, 1);
        backwards.add(1000 + (99 - object) * OBJECT_BLOCKS + block, 1);
      }
    }

    assertThat(told(forwards)).containsExactly("1000+1600");
    assertThat(told(backwards)).containsExactly("1000+1600");
  }

  @Test
  void whatDoesNotTouchStaysApart() {
    Runs runs = new Runs().add(50, 2).add(10, 5).add(16, 1).add(15, 1).add(60, 1);

    assertThat(told(runs)).containsExactly("50+2", "10+5", "15+2", "60+1");
    assertThat(runs.blocks()).isEqualTo(10);
  }
}
