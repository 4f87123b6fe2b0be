package io.troupe.sharding.group;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class SetLogBudgetTest {
  @Test
  void manySetsShareABudgetThatFitsTheDisk() {
    assertThat(SetLogBudget.bytesPerSet(3, 300 << 20)).isEqualTo(Long.MAX_VALUE);
    assertThat(SetLogBudget.bytesPerSet(64, 20L << 40)).isEqualTo(8 << 20);
    assertThat(SetLogBudget.bytesPerSet(64, 0)).isEqualTo(8 << 20);
    assertThat(SetLogBudget.bytesPerSet(64, 300 << 20)).isEqualTo(1 << 20);
  }
}
