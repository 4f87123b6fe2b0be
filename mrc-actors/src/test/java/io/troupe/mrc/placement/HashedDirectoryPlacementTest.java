package io.troupe.mrc.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import org.junit.jupiter.api.Test;

final class HashedDirectoryPlacementTest {
  private static final long IN_PARTITION_3 = (3L << 48) | 17;

  @Test
  void upperLevelsAreSpreadEvenly() {
    HashedDirectoryPlacement policy = new HashedDirectoryPlacement(4, 1);
    Integer[] directories = {0, 0, 0, 0};

    for (int i = 0; i < 4_000; i++) {
      directories[policy.place(0, FileId.ROOT_INODE, Name.of("user" + i))]++;
    }

    assertThat(directories).allMatch(n -> n > 800 && n < 1_200);
  }

  @Test
  void deeperDirectoriesStayWithTheirParent() {
    for (int i = 0; i < 100; i++) {
      Name name = Name.of("d" + i);
      assertThat(new HashedDirectoryPlacement(4, 1).place(1, IN_PARTITION_3, name)).isEqualTo(3);
      assertThat(new HashedDirectoryPlacement(4, 2).place(2, IN_PARTITION_3, name)).isEqualTo(3);
      assertThat(new HashedDirectoryPlacement(4, 0).place(0, FileId.ROOT_INODE, name)).isZero();
    }
  }

  @Test
  void tooManyLevelsAreRefused() {
    assertThatThrownBy(() -> new HashedDirectoryPlacement(4, 3)).hasMessageContaining("0 to 2");
  }
}
