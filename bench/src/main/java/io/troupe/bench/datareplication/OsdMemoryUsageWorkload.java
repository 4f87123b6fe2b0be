package io.troupe.bench.datareplication;

import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.BenchNodeProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Measures the memory use of OSDs while the number of files doubles repeatedly. */
record OsdMemoryUsageWorkload(BenchCluster cluster, Path mount) {
  private static final int STEPS = 4;
  private static final int FILES_PER_DIRECTORY = 500;
  private static final byte[] CONTENT = "x".repeat(1024).getBytes(StandardCharsets.US_ASCII);
  private static final Pattern LIVE = Pattern.compile("(?m)^Total\\s+\\d+\\s+(\\d+)");
  private static final Pattern RESIDENT = Pattern.compile("(?m)^RssAnon:\\s+(\\d+) kB");

  void run(int files) throws IOException, InterruptedException {
    System.out.println("files of 1 KiB  largest OSD, MiB: live heap  resident");
    int created = 0;
    for (int step = STEPS - 1; step >= 0; step--) {
      int directories = Math.ceilDiv(files >> step, FILES_PER_DIRECTORY);
      IntStream.range(created, directories).parallel().forEach(this::fill);
      created = directories;
      long live = 0;
      long resident = 0;
      for (BenchNodeProcess osd : cluster.osds()) {
        String status = Files.readString(Path.of("/proc/" + osd.pid() + "/status"));
        resident = Math.max(resident, number(RESIDENT, status) >> 10);
        live = Math.max(live, number(LIVE, histogram(osd)) >> 20);
      }
      System.out.printf("%,14d  %27d  %8d%n", created * FILES_PER_DIRECTORY, live, resident);
    }
  }

  private void fill(int number) {
    try {
      Path directory = Files.createDirectory(mount.resolve("many" + number));
      for (int i = 0; i < FILES_PER_DIRECTORY; i++) {
        Files.write(directory.resolve("file" + i), CONTENT);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the OSD's heap histogram, after a garbage collection. */
  private static String histogram(BenchNodeProcess osd) throws IOException, InterruptedException {
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    Process process =
        new ProcessBuilder(List.of(jcmd.toString(), Long.toString(osd.pid()), "GC.class_histogram"))
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    process.waitFor();
    return output;
  }

  private static long number(Pattern pattern, String text) {
    Matcher found = pattern.matcher(text);
    if (!found.find()) {
      throw new IllegalStateException("cannot find the OSD's memory use in: " + text.strip());
    }
    return Long.parseLong(found.group(1));
  }
}
