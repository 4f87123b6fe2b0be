package io.troupe.bench;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how {@code bench floors} judges results, with benchmarks that replay given ratios. */
@RequiresTestPrerequisite(TestPrerequisite.PYTHON)
final class FloorsTest {
  private static final String FLOORS =
      """
      group\tbenchmark\tfigure\tfloor
      default\tfirst\ta\t1.0
      default\tfirst\tb\t2.0
      later\tsecond\ta\t1.0
      """;

  /** Each call consumes a line of the file "ratios", and fails if none is left. */
  private static final String BENCH =
      """
      #!/bin/sh
      echo "$*" | sed 's/ --json.*//' >>calls
      for json; do :; done
      read -r a b <ratios || exit 1
      sed -i 1d ratios
      echo "{\\"ratios\\": {\\"a\\": $a, \\"b\\": $b}}" >"$json"
      """;

  @TempDir Path dir;

  private record Outcome(int status, String output) {}

  @BeforeEach
  void install() throws IOException {
    Path scripts = Files.createDirectories(dir.resolve("bench/scripts"));
    Files.copy(Path.of("scripts/floors.py"), scripts.resolve("floors.py"));
    Files.copy(Path.of("scripts/results.py"), scripts.resolve("results.py"));
    Files.writeString(dir.resolve("bench/floors.tsv"), FLOORS);
    Path bench = Files.createDirectory(dir.resolve("bin")).resolve("bench");
    assertThat(Files.writeString(bench, BENCH).toFile().setExecutable(true)).isTrue();
  }

  private Outcome python(String... arguments) throws Exception {
    ProcessBuilder builder = new ProcessBuilder("python3").directory(dir.toFile());
    builder.command().addAll(List.of(arguments));
    Process process = builder.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new Outcome(process.waitFor(), output);
  }

  @ParameterizedTest
  @CsvSource({
    "default, 1.0 2.0, 0, first",
    "default, 1.0 1.9;0.1 2.0;0.1 2.1, 0, first;first --only=b;first --only=b",
    "default, 1.0 1.9;1.0 9.0;1.0 1.999, 1, first;first --only=b;first --only=b",
    "default, 1.0 1.9;1.0 9.0, 1, first;first --only=b;first --only=b",
    "later, 1.0 0.0, 0, second",
    "all, 1.0 2.0, 1, first;second"
  })
  void repeatsOnlyAMissedFloorAndJudgesItsMedian(
      String group, String ratios, int status, String calls) throws Exception {
    Files.writeString(dir.resolve("ratios"), ratios.replace(';', '\n') + "\n");

    Outcome outcome = python("bench/scripts/floors.py", group);

    assertThat(outcome.status()).as(outcome.output()).isEqualTo(status);
    assertThat(outcome.output()).contains("floors hold");
    assertThat(dir.resolve("calls")).hasContent(calls.replace(';', '\n'));
  }

  @Test
  void anUnknownGroupDoesNotPass() throws Exception {
    Outcome outcome = python("bench/scripts/floors.py", "typo");

    assertThat(outcome.status()).isEqualTo(2);
    assertThat(outcome.output()).contains("no group typo; its groups are: default, later");
  }

  @Test
  void aGroupIsTheGeometricMeanOfItsRatesAndInvertedTimes() throws Exception {
    String program =
        """
        from bench.scripts.results import ratios
        ours = {"rand_iops": 800, "fsync_p50_us": 20, "seq_MiB_per_s": 1}
        base = {"rand_iops": 100, "fsync_p50_us": 10, "seq_MiB_per_s": 9}
        print(round(ratios(ours, base)["random and fsync"], 6), end="")
        """;

    assertThat(python("-c", program).output()).isEqualTo("2.0");
  }

  @ParameterizedTest
  @CsvSource({"0.5, 0", "1.05, 0", "1.06, 1"})
  void anUpperBoundFailsAboveItsValue(String ratio, int status) throws Exception {
    Files.writeString(dir.resolve("bench/floors.tsv"), FLOORS + "upper\tthird\ta\t<=1.05\n");
    Files.writeString(dir.resolve("ratios"), (ratio + " 0\n").repeat(3));

    Outcome outcome = python("bench/scripts/floors.py", "upper");

    assertThat(outcome.status()).isEqualTo(status);
    assertThat(outcome.output()).contains("at most 1.05");
  }
}
