package io.troupe.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class JvmCommandLineTest {
  private static final Instant BUILT = Instant.ofEpochSecond(1_000_000);

  @TempDir Path dir;

  private Path file(String name, Instant modified) throws IOException {
    Path file = Files.writeString(dir.resolve(name), "");
    return Files.setLastModifiedTime(file, FileTime.from(modified));
  }

  /** A stale cache would silently run the classes of the previous build. */
  @Test
  void ignoresStaleAotCache() throws IOException {
    String jar = file("troupe-node-1-all.jar", BUILT).toString();
    String classPath = "/bench.jar:" + jar;
    assertThat(JvmCommandLine.build("mount", classPath)).contains("-cp", classPath);

    String name = "troupe-node-1-all-jdk-" + System.getProperty("java.runtime.version") + ".aot";
    String cache = "-XX:AOTCache=" + file(name, BUILT.plusSeconds(1));
    assertThat(JvmCommandLine.build("mount", classPath))
        .contains(cache)
        .endsWith("-cp", jar, "io.troupe.node.Main");

    file("troupe-node-1-all.jar", BUILT.plusSeconds(2));
    assertThat(JvmCommandLine.build("mount", classPath))
        .doesNotContain(cache)
        .contains("-cp", classPath);
  }

  @Test
  void onlyUpHasTheParallelCollector() {
    assertThat(JvmCommandLine.build("up", "/bench.jar"))
        .contains("-XX:+UseParallelGC")
        .doesNotContain("-XX:+UseSerialGC");
    assertThat(JvmCommandLine.build("node", "/bench.jar")).contains("-XX:+UseSerialGC");
  }

  @Test
  void givesMountsTheirOwnCache() throws IOException {
    String jar = file("troupe-node-1-all.jar", BUILT).toString();
    String stem = "troupe-node-1-all-jdk-" + System.getProperty("java.runtime.version");
    Path forNodes = file(stem + ".aot", BUILT.plusSeconds(1));
    Path forMounts = file(stem + "-mount.aot", BUILT.plusSeconds(1));

    assertThat(JvmCommandLine.build("node", jar)).contains("-XX:AOTCache=" + forNodes);
    assertThat(JvmCommandLine.build("mount", jar)).contains("-XX:AOTCache=" + forMounts);
  }
}
