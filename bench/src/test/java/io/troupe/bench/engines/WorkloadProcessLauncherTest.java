package io.troupe.bench.engines;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class WorkloadProcessLauncherTest {
  @Test
  void defaultTimeoutGrowsWithTheDataSet() {
    var launcher = new WorkloadProcessLauncher(List.of(), Optional.empty());

    assertThat(launcher.limitSeconds(400_000)).isEqualTo(600);
    assertThat(launcher.limitSeconds(50_000_000)).isEqualTo(5_000);
  }

  @Test
  void timeoutNamesTheOptionThatRaisesIt(@TempDir Path dir) {
    var launcher = new WorkloadProcessLauncher(List.of(), Optional.of(0L));
    var setup =
        new EngineBenchConfig(
            BenchEngineKind.TROUPE,
            dir,
            false,
            EngineBenchConfig.MEMTABLE_BYTES,
            1_000_000,
            1,
            Optional.empty());

    assertThatThrownBy(() -> launcher.run(EngineWorkloadKind.LOAD, setup))
        .hasMessage("troupe, load: not finished after 0 s; raise --limit");
  }
}
