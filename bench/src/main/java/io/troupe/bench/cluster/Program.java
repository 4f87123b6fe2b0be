package io.troupe.bench.cluster;

import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * How {@code troupe} is started, with the flags of {@code bin/troupe}. All processes share the
 * cache that {@code bin/train} has made for nodes, if there is one, which saves a third of the
 * processor time of a start.
 */
final class Program {
  private static final List<String> JVM =
      List.of(
          "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow",
          "--enable-native-access=ALL-UNNAMED",
          "-XX:+UseSerialGC",
          "-XX:FreqInlineSize=50",
          "-XX:MaxTenuringThreshold=1",
          "-XX:+PerfDisableSharedMem",
          "-XX:MetaspaceSize=128m",
          "-Xmx512m");

  /** Without the compiler that pays off after minutes only. */
  private static final String SHORT_LIVED = "-XX:TieredStopAtLevel=1";

  // Tests run from classes, and name the node's jar and its cache by these.
  private static final String JAR_PROPERTY = "troupe.bench.jar";
  private static final String CACHE_PROPERTY = "troupe.bench.cache";

  private Program() {}

  /** All but the verb and what follows it. */
  static List<String> words(boolean isShortLived) {
    List<String> words =
        words(System.getProperty(JAR_PROPERTY, System.getProperty("java.class.path")));
    if (isShortLived) {
      words.add(1, SHORT_LIVED);
    }
    return words;
  }

  static List<String> words(String classPath) {
    List<String> words = new ArrayList<>();
    words.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    words.addAll(JVM);
    Optional<Path> jar = packed(classPath);
    Optional<Path> cache = jar.map(Program::cacheOf).filter(c -> isNewer(c, jar.get()));
    if (cache.isPresent()) {
      words.addAll(
          List.of(
              "-XX:AOTCache=" + cache.get(),
              "-Xlog:aot=off,cds=off",
              "-XX:+UnlockDiagnosticVMOptions",
              "-XX:ArchiveRelocationMode=0",
              "-XX:Tier0ProfileDelayFactor=1",
              "-XX:Tier0InvokeNotifyFreqLog=4",
              "-XX:Tier2InvokeNotifyFreqLog=8",
              "-jar",
              jar.get().toString()));
    } else {
      words.addAll(List.of("-cp", classPath, "io.troupe.node.Main"));
    }
    return words;
  }

  /** The node's jar with all that it needs; none where this runs from classes. */
  private static Optional<Path> packed(String classPath) {
    return Arrays.stream(classPath.split(File.pathSeparator, -1))
        .filter(part -> part.matches(".*/troupe-node-[^/]*-all\\.jar"))
        .map(Path::of)
        .findFirst();
  }

  private static Path cacheOf(Path jar) {
    String build = System.getProperty("java.runtime.version");
    String trained = jar.toString().replaceFirst("\\.jar$", "") + "-jdk-" + build + ".aot";
    return Path.of(System.getProperty(CACHE_PROPERTY, trained));
  }

  /** The JVM does not see that a jar was built anew, and would run what the earlier one had. */
  private static boolean isNewer(Path cache, Path jar) {
    return cache.toFile().lastModified() > jar.toFile().lastModified(); // 0 where there is none
  }
}
