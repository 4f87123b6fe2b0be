package io.troupe.bench;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestPrerequisite;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the check of file contents that {@code bench mount} adds to the workload. */
@RequiresTestPrerequisite(TestPrerequisite.PYTHON)
final class WorkloadScriptTest {
  /** Stands in for a file system that stores wrong bytes and reports success. */
  private static final String FAULTY_DD =
      """
      #!/bin/sh
      tr 7 8 >"${1#of=}"
      """;

  @TempDir Path dir;

  @Test
  void acceptsFilesThatReadBackAsWritten() throws Exception {
    assertThat(failures()).isEmpty();
  }

  @Test
  void namesEachFileThatReadsBackDifferently() throws Exception {
    assertThat(Files.writeString(dir.resolve("dd"), FAULTY_DD).toFile().setExecutable(true))
        .isTrue();

    List<String> failures = failures();

    assertThat(failures).hasSize(2);
    assertThat(failures.getFirst()).contains("large differs from what was written");
    assertThat(failures.getLast()).contains("small differs from what was written");
  }

  private List<String> failures() throws Exception {
    Path output = dir.resolve("pass.json");
    ProcessBuilder builder =
        new ProcessBuilder("scripts/workload/run.sh", dir.toString(), output.toString());
    builder
        .environment()
        .putAll(
            Map.of(
                "PATH", dir + ":" + System.getenv("PATH"),
                "BENCH_DIR", dir.toString(),
                "BENCH_PARTS", "verify",
                "BENCH_FIO_MIB", "2",
                "BENCH_KEEP_CACHES", "1"));
    Process process = builder.redirectErrorStream(true).start();
    String log = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(log).isZero();
    return ConfigFactory.parseFile(output.toFile()).getStringList("failed");
  }
}
