package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledForJreRange;

@EnabledForJreRange(minVersion = 25, maxVersion = 25)
class HotSpotFlagTest {
  private static long reported(String name) {
    return Long.parseLong(
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
            .getVMOption(name)
            .getValue());
  }

  @Test
  void readsTheHighestCompilationLevel() {
    assertThat(HotSpotFlag.find("TieredStopAtLevel").orElseThrow().get())
        .isEqualTo(reported("TieredStopAtLevel"));
  }

  @Test
  void changesTheValueThatTheJvmUses() {
    HotSpotFlag flag = HotSpotFlag.find("Tier3DelayOn").orElseThrow();
    long before = reported("Tier3DelayOn");

    flag.set(before + 1);
    long changed = reported("Tier3DelayOn");
    flag.set(before);

    assertThat(changed).isEqualTo(before + 1);
  }

  @Test
  void findsOnlyWholeNames() {
    assertThat(HotSpotFlag.find("TieredStopAtLeve")).isEmpty();
    assertThat(HotSpotFlag.find("TieredStopAtLevels")).isEmpty();
  }
}
