package io.troupe.bench.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

  @ParameterizedTest
  @ValueSource(strings = {"node", JvmCommandLine.OSD_NODE, "mount", "up", "s3"})
  void hasTheCompilerFlagsOfTheLauncher(String subcommand) throws Exception {
    Files.createDirectories(dir.resolve("lib"));
    Files.createDirectories(dir.resolve("bin"));
    Files.createDirectories(dir.resolve("jdk/bin"));
    String build = System.getProperty("java.runtime.version");
    String jar = file("lib/troupe-node-1-all.jar", BUILT).toString();
    file("lib/troupe-node-1-all-jdk-" + build + ".aot", BUILT.plusSeconds(1));
    Files.writeString(
        dir.resolve("jdk/release"),
        "JAVA_VERSION=\"25\"\nJAVA_RUNTIME_VERSION=\"%s\"\n".formatted(build));
    Path java = Files.writeString(dir.resolve("jdk/bin/java"), "#!/bin/sh\necho \"$@\"\n");
    Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwx------"));
    Path launcher = Files.copy(Path.of("..", "bin", "troupe"), dir.resolve("bin/troupe"));
    ProcessBuilder start = new ProcessBuilder("sh", launcher.toString());
    start.command().addAll(List.of(subcommand.split(" ")));
    start.environment().keySet().removeIf(name -> name.startsWith("TROUPE_"));
    start.environment().put("TROUPE_JAVA_HOME", dir.resolve("jdk").toString());

    Process process = start.redirectErrorStream(true).start();
    String printed = new String(process.getInputStream().readAllBytes(), UTF_8);

    assertThat(process.waitFor()).as(printed).isZero();
    assertThat(compilerFlags(JvmCommandLine.build(subcommand, jar)))
        .isNotEmpty()
        .containsExactlyInAnyOrderElementsOf(compilerFlags(List.of(printed.split("\\s"))));
  }

  private static List<String> compilerFlags(List<String> words) {
    return words.stream().filter(word -> word.matches("-.*(Tier|Inline|[Cc]ompile).*")).toList();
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
