package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.LongTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@LongTest
final class OutputEncodingTest {
  @Test
  void standardOutputIsUtf8WithoutALocale(@TempDir Path dir) throws IOException {
    Files.writeString(dir.resolve("a.conf"), "troupe.node.zone = Größe");
    String java =
        "env -i '%s/bin/java' -cp '%s' "
            .formatted(System.getProperty("java.home"), System.getProperty("java.class.path"));

    ShellRunner.run(dir, java + "io.troupe.node.Main config --changed --config a.conf >out");

    assertThat(Files.readString(dir.resolve("out"))).contains("Größe");
  }
}
