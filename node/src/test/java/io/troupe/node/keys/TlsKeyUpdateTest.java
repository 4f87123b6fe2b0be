package io.troupe.node.keys;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.security.SecurityMode;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * TLS 1.3 replaces its keys after 128 GiB. The JDK reads that limit once, so the test lowers it in
 * a JVM of its own.
 */
final class TlsKeyUpdateTest {
  private static final int OBJECTS = 16;

  @Test
  void anObjectStreamSurvivesKeyUpdatesInBothDirections(@TempDir Path dir) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(a -> a.startsWith("--"))
        .forEach(command::add);
    command.addAll(
        List.of(
            "-XX:TieredStopAtLevel=1",
            "-Djavax.net.debug=ssl:handshake",
            "-cp",
            System.getProperty("java.class.path"),
            TransferMain.class.getName()));
    Path log = dir.resolve("log");

    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertThat(process.waitFor(Duration.ofMinutes(2))).isTrue();
    } finally {
      process.destroyForcibly();
    }

    String output = Files.readString(log);
    assertThat(process.exitValue()).as("%s", output).isZero();
    assertThat(output.lines().filter(line -> line.contains("Consuming KeyUpdate")))
        .hasSizeGreaterThan(2 * OBJECTS);
  }

  static final class TransferMain {
    private TransferMain() {}

    public static void main(String[] args) {
      Security.setProperty(
          "jdk.tls.keyLimits",
          "AES/GCM/NoPadding KeyUpdate 2^16, ChaCha20-Poly1305 KeyUpdate 2^16");
      try (StreamClientServerFixture pair =
          new StreamClientServerFixture(SecurityMode.TLS, Duration.ofMinutes(1))) {
        LongStream.range(0, OBJECTS)
            .parallel()
            .forEach(object -> assertThat(pair.writesAndReads(pair.endpoint(), object)).isTrue());
      }
    }
  }
}
