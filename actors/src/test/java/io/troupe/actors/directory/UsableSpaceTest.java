package io.troupe.actors.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.Redundancy;
import java.util.List;
import org.junit.jupiter.api.Test;

final class UsableSpaceTest {
  private static final Redundancy CODE = Redundancy.of(new ErasureCode(2, 1));

  @Test
  void subtractsParity() {
    assertThat(UsableSpace.of(CODE, List.of(90L, 90L, 90L, 90L))).isEqualTo(240);
  }

  @Test
  void leavesOutWhatALargeOsdCannotPairWithOthers() {
    assertThat(UsableSpace.of(CODE, List.of(10L, 1000L, 50L))).isEqualTo(20);
    assertThat(UsableSpace.of(CODE, List.of(10L, 1000L, 10L, 10L, 10L))).isEqualTo(40);
    assertThat(UsableSpace.of(CODE, List.of(0L, 1000L, 1000L))).isZero();
  }

  @Test
  void countsCopiesWhileThereAreTooFewOsds() {
    assertThat(UsableSpace.of(CODE, List.of(90L, 90L))).isEqualTo(60);
  }
}
