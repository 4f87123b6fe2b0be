package io.troupe.bench.engines;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DataSetScalingRunTest {
  private static EngineBenchConfig setup(Path directory, long records) {
    return new EngineBenchConfig(
        BenchEngineKind.TROUPE,
        directory,
        false,
        EngineBenchConfig.MEMTABLE_BYTES,
        records,
        0.02,
        Optional.empty());
  }

  @Test
  void tableKeepsTheSizesThatFinishedBeforeAFailure(@TempDir Path dir) throws IOException {
    Path data = dir.resolve("data");
    Path notADirectory = Files.createFile(dir.resolve("file"));
    List<Long> sizes = List.of(5_000L, 6_000L);
    var run = new DataSetScalingRun(List.of(BenchEngineKind.TROUPE));
    var launcher = new WorkloadProcessLauncher(List.of(), Optional.empty());

    assertThatThrownBy(
            () ->
                run.run(
                    sizes,
                    data,
                    launcher,
                    (_, size) -> setup(size == 5_000 ? data : notADirectory, size)))
        .hasMessageStartingWith("troupe, load: exit code");

    assertThat(run.table(sizes).lines().skip(1))
        .isNotEmpty()
        .allSatisfy(row -> assertThat(row).containsPattern("troupe +[0-9,.]+ +-$"));
  }
}
