package io.troupe.bench.scale;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

final class ManySetsScenarioTest {
  @Test
  void allRepliesFitIntoAFrame() {
    Map<String, Double> figures = ManySetsScenario.measure();

    assertThat(figures.values()).hasSize(4).allMatch(mib -> mib < 1.99);
  }
}
