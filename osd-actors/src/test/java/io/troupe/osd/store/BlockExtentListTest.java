package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Runs must merge, because freeing each one costs a system call. */
final class BlockExtentListTest {
  private static final int OBJECT_BLOCKS = 16;

  private static List<String> described(BlockExtentList blockExtentList) {
    List<String> described = new ArrayList<>();
    blockExtentList.forEach((location, blocks) -> described.add(location + "+" + blocks));
    return described;
  }

  @Test
  void objectsThatWereWrittenOneAfterTheOtherAreOneRunInEitherOrder() {
    BlockExtentList forwards = new BlockExtentList();
    BlockExtentList backwards = new BlockExtentList();
    for (int object = 0; object < 100; object++) {
      for (int block = 0; block < OBJECT_BLOCKS; block++) {
        forwards.add(1000 + object * OBJECT_BLOCKS + block, 1);
        backwards.add(1000 + (99 - object) * OBJECT_BLOCKS + block, 1);
      }
    }

    assertThat(described(forwards)).containsExactly("1000+1600");
    assertThat(described(backwards)).containsExactly("1000+1600");
  }

  @Test
  void nonAdjacentRunsStaySeparate() {
    BlockExtentList blockExtentList =
        new BlockExtentList().add(50, 2).add(10, 5).add(16, 1).add(15, 1).add(60, 1);

    assertThat(described(blockExtentList)).containsExactly("50+2", "10+5", "15+2", "60+1");
    assertThat(blockExtentList.blocks()).isEqualTo(10);
  }
}
