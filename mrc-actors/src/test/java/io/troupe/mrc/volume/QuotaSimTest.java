package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.Seeds;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** See {@link QuotaSim}. */
final class QuotaSimTest {
  private static final int SEEDS = 100;

  @Test
  void writersGetAllOfAQuotaAndNoMore() {
    Seeds.each(SEEDS, seed -> new QuotaSim(seed, QuotaSim.Flaw.NONE).run());
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void missesWhatIsLeftOut(QuotaSim.Flaw flaw) {
    assertThat(Seeds.anyFails(SEEDS, seed -> new QuotaSim(seed, flaw).run())).isTrue();
  }
}
