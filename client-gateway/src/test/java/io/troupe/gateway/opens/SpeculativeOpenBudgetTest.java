package io.troupe.gateway.opens;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class SpeculativeOpenBudgetTest {
  private final SpeculativeOpenBudget budget = new SpeculativeOpenBudget();

  @Test
  void startsWithTheSecondOpenAndWithTheFirstOnceGuessesHaveBeenGood() {
    assertThat(budget.miss(1)).isZero();
    assertThat(budget.miss(2)).isPositive();

    for (int i = 0; i < 100; i++) {
      budget.spend(1);
      budget.hit();
    }

    assertThat(budget.miss(1)).isPositive();
    assertThat(budget.miss(0)).as("in no listing").isZero();
  }

  @Test
  void randomAccessWastesAboutOneOpenInEight() {
    int wasted = 0;

    for (int i = 0; i < 8_000; i++) {
      int ahead = budget.miss(2);
      budget.spend(ahead);
      wasted += ahead;
    }

    assertThat(wasted).isLessThanOrEqualTo(1_064);
  }
}
