package io.troupe.fuse.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class ProcessInfoTest {
  @Test
  void theProcessorTimeAgreesWithTheJdks() {
    ProcessHandle self = ProcessHandle.current();
    Duration before = self.info().totalCpuDuration().orElseThrow();

    Duration measured = ProcessInfo.current().processorTime();

    assertThat(measured).isBetween(before, self.info().totalCpuDuration().orElseThrow());
  }
}
