package io.troupe.bench.cluster;

import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Builds the command line of a {@code troupe} process, with the JVM flags and the startup caches
 * that {@code bin/troupe} uses.
 */
public final class JvmCommandLine {
  /** Stands for the subcommand {@code node} with the single role {@code osd}. */
  static final String OSD_NODE = "node --roles osd";

  private static final List<String> JVM =
      List.of(
          "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow",
          "--enable-native-access=ALL-UNNAMED",
          "-Djdk.reflect.useNativeAccessorOnly=true",
          "-XX:FreqInlineSize=50",
          "-XX:MaxTenuringThreshold=1",
          "-XX:+PerfDisableSharedMem",
          "-XX:MetaspaceSize=128m");

  private static final List<String> TRIMMED_HEAP =
      List.of(
          "-XX:+UseSerialGC",
          "-Xms96m",
          "-XX:MinHeapFreeRatio=10",
          "-XX:MaxHeapFreeRatio=20",
          "-XX:-ShrinkHeapInSteps",
          "-Dio.troupe.trim-heap=true",
          "-Xmx512m");

  /** The heap of {@code troupe up} on a machine with 3 to 25 GiB of memory. */
  private static final List<String> SHARED_HEAP =
      List.of("-XX:+UseParallelGC", "-XX:ParallelGCThreads=2", "-Xmx1024m");

  /** Disables the optimizing compiler and eager compilation, which pay off only after minutes. */
  private static final List<String> SHORT_LIVED =
      List.of(
          "-XX:TieredStopAtLevel=1", "-XX:+UnlockDiagnosticVMOptions", "-XX:-AOTReplayTraining");

  private static final List<String> LONG_LIVED =
      List.of(
          "-Dio.troupe.defer-compiler=true", "-XX:+UseTransparentHugePages", "-Xlog:pagesize=off");

  private static final List<String> CIPHER_COMPILATION =
      List.of(
          "-XX:CompileCommand=quiet",
          "-XX:CompileCommand=BackgroundCompilation,com/sun/crypto/provider/GHASH.update,false",
          "-XX:CompileCommand=BackgroundCompilation,com/sun/crypto/provider/CounterMode.crypt,false");

  // Tests run from class directories, and pass the node's jar and cache in these properties.
  private static final String JAR_PROPERTY = "troupe.bench.jar";
  private static final String CACHE_PROPERTY = "troupe.bench.cache";

  private JvmCommandLine() {}

  /** The command line up to, but without, the subcommand. */
  public static List<String> build(String subcommand, boolean isShortLived) {
    List<String> words =
        build(subcommand, System.getProperty(JAR_PROPERTY, System.getProperty("java.class.path")));
    if (isShortLived) {
      words.addAll(1, SHORT_LIVED);
    }
    return words;
  }

  static List<String> build(String subcommand, String classPath) {
    List<String> words = new ArrayList<>();
    words.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    words.addAll(JVM);
    words.addAll(subcommand.equals("up") ? SHARED_HEAP : TRIMMED_HEAP);
    Optional<Path> jar = fatJar(classPath);
    Optional<Path> cache = jar.flatMap(j -> cacheFor(subcommand, j));
    if (cache.isPresent()) {
      words.addAll(CIPHER_COMPILATION);
      if (List.of("node", OSD_NODE, "mount", "up").contains(subcommand)) {
        words.addAll(LONG_LIVED);
      }
      words.addAll(compilerThresholds(subcommand));
      words.addAll(
          List.of(
              "-XX:AOTCache=" + cache.get(),
              "-Xlog:aot=off,cds=off",
              "-XX:+UnlockDiagnosticVMOptions",
              "-XX:ArchiveRelocationMode=0",
              "-XX:Tier0ProfileDelayFactor=1",
              "-XX:Tier2ProfileDelayFactor=50",
              "-XX:Tier4InvocationThreshold=2000",
              "-XX:C1MaxInlineSize=10",
              "-XX:TieredOldPercentage=100"));
    }
    String usedClassPath = cache.isPresent() ? jar.orElseThrow().toString() : classPath;
    words.addAll(List.of("-cp", usedClassPath, "io.troupe.node.Main"));
    return words;
  }

  /** The command line of another program on the benchmark's class path. */
  static List<String> build(Class<?> mainClass) {
    List<String> words =
        new ArrayList<>(
            List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
    words.addAll(JVM);
    words.addAll(TRIMMED_HEAP);
    words.addAll(List.of("-cp", System.getProperty("java.class.path"), mainClass.getName()));
    return words;
  }

  private static List<String> compilerThresholds(String subcommand) {
    return switch (subcommand) {
      case OSD_NODE -> List.of("-XX:Tier0InvokeNotifyFreqLog=6", "-XX:Tier2InvokeNotifyFreqLog=6");
      case "node" -> List.of("-XX:Tier2InvokeNotifyFreqLog=8");
      case "mount", "up", "s3" ->
          List.of("-XX:Tier0InvokeNotifyFreqLog=4", "-XX:Tier2InvokeNotifyFreqLog=8");
      default -> List.of();
    };
  }

  /** Returns the node's jar with dependencies; empty when running from class directories. */
  private static Optional<Path> fatJar(String classPath) {
    return Arrays.stream(classPath.split(File.pathSeparator, -1))
        .filter(part -> part.matches(".*/troupe-node-[^/]*-all\\.jar"))
        .map(Path::of)
        .findFirst();
  }

  /** Falls back to the cache for nodes. */
  private static Optional<Path> cacheFor(String subcommand, Path jar) {
    String suffix =
        switch (subcommand) {
          case "mount" -> "-mount";
          case "status", "mkvol", "du", "trash" -> "-command";
          default -> "";
        };
    return Stream.of(cacheOf(jar, suffix), cacheOf(jar, ""))
        .filter(cache -> isNewer(cache, jar))
        .findFirst();
  }

  private static Path cacheOf(Path jar, String suffix) {
    String build = System.getProperty("java.runtime.version");
    String trained = jar.toString().replaceFirst("\\.jar$", "") + "-jdk-" + build + suffix + ".aot";
    return Path.of(System.getProperty(CACHE_PROPERTY, trained));
  }

  /**
   * Checks the cache's age. The JVM does not detect a rebuilt jar, and would run the old classes.
   */
  private static boolean isNewer(Path cache, Path jar) {
    return cache.toFile().lastModified() > jar.toFile().lastModified(); // 0 if the cache is missing
  }
}
