package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.SeededSimulationRunner;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** See {@link QuotaSim}. */
final class QuotaSimTest {
  private static final int SEEDS = 100;

  @Test
  void writersGetAllOfAQuotaAndNoMore() {
    SeededSimulationRunner.each(SEEDS, seed -> new QuotaSim(seed, QuotaSim.QuotaMutant.NONE).run());
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void detectsEachMutant(QuotaSim.QuotaMutant mutant) {
    assertThat(SeededSimulationRunner.anyFails(SEEDS, seed -> new QuotaSim(seed, mutant).run()))
        .isTrue();
  }
}
