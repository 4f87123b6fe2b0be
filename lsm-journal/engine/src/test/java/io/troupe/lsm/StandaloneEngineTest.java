package io.troupe.lsm;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the engine in a process with only the dependencies that the README lists. */
class StandaloneEngineTest {

  private static final Pattern NEEDED = Pattern.compile(".*(aircompressor|slf4j-api)[^/]*\\.jar");

  @TempDir Path directory;

  @Test
  void writesTablesAndReadsThemWithoutPekko() throws Exception {
    String path =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> !entry.endsWith(".jar") || NEEDED.matcher(entry).matches())
            .collect(Collectors.joining(File.pathSeparator));
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                path,
                ChildProcess.class.getName(),
                directory.toString())
            .inheritIO()
            .start();
    try {
      assertThat(process.waitFor(60, TimeUnit.SECONDS)).as("done in time").isTrue();
      assertThat(process.exitValue()).isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  static final class ChildProcess {

    private ChildProcess() {}

    public static void main(String[] args) throws IOException {
      Path store = Path.of(args[0], "store");
      Path copy = Path.of(args[0], "copy");
      byte[] key = "key".getBytes(UTF_8);
      try (Store written = Store.open(store, StoreOptions.small())) {
        written.commitAndWait(
            new WriteBatch().put(written.index("a"), key, new byte[9_000]), Durability.SYNC);
        written.checkpoint(copy);
      }
      for (Path each : List.of(store, copy)) {
        try (ReadOnlyStore read = Store.openReadOnly(each, StoreOptions.small())) {
          if (read.get(read.index("a").orElseThrow(), key).isEmpty()) {
            throw new AssertionError("nothing in " + each);
          }
        }
      }
    }
  }
}
