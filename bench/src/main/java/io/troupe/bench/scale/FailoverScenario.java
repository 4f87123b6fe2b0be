package io.troupe.bench.scale;

import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.BenchNodeProcess;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.osd.store.DirectorySegmentDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Kills the master of a replica set of three real OSDs, before and after {@link GeneratedSetData}
 * is added. A failover ends when a mount has read an old block and synced a new one. A restart ends
 * when the killed OSD has advanced its watermark, which takes a whole pass of its healer.
 */
final class FailoverScenario {
  private static final int ROUNDS = 3;
  private static final int MIB = 1 << 20;

  /** More segment numbers than a master reserves. */
  private static final int SEGMENT_GAP = 4096;

  private static final Duration TIMEOUT = Duration.ofMinutes(20);
  private static final Duration POLL = Duration.ofMillis(50);

  private record Seconds(double failover, double restart) {}

  private final BenchCluster cluster;
  private final Path file;
  private final byte[] content = new byte[MIB];
  private final int set;

  private FailoverScenario(BenchCluster cluster) throws Exception {
    this.cluster = cluster;
    cluster.run("mkvol", "failover", "--replicas", "3");
    this.file = cluster.mountByClient("failover").resolve("file");
    new Random(1).nextBytes(content);
    Files.write(file, content);
    readAndWrite();
    await(() -> !writtenSegments().isEmpty());
    Path segment = writtenSegments().getFirst();
    this.set = Integer.parseInt(segment.getName(segment.getNameCount() - 2).toString());
  }

  /** Keeps the directory, with the nodes' logs, if it fails. */
  static Map<String, Double> measure(BenchTempDirectory scratch, int gib) throws Exception {
    Map<String, Double> figures = new LinkedHashMap<>();
    try (BenchCluster cluster =
        BenchCluster.start(
            BenchCluster.Layout.FOR_SPEED,
            false,
            scratch.root().toRealPath(),
            new BenchCluster.OsdSetup(3, List.of()))) {
      FailoverScenario scenario = new FailoverScenario(cluster);
      Seconds empty = scenario.median("empty");
      figures.put("conversion of the large set, s", scenario.grow(gib));
      Seconds large = scenario.median("large");
      figures.put("failover of the empty set, s", empty.failover());
      figures.put("failover of the large set, s", large.failover());
      figures.put("failover, large / empty set", large.failover() / empty.failover());
      figures.put("restart with the empty set, s", empty.restart());
      figures.put("restart with the large set, s", large.restart());
      figures.put("restart, large / empty set", large.restart() / empty.restart());
    }
    scratch.close();
    return figures;
  }

  private List<Path> writtenSegments() throws IOException {
    try (var files = Files.walk(cluster.osds().getFirst().data().resolve("objects/sets"))) {
      return files.filter(f -> f.toFile().length() >= MIB).toList();
    } catch (UncheckedIOException e) {
      return List.of(); // a temporary file has vanished
    }
  }

  private Seconds median(String size) throws Exception {
    double[] failovers = new double[ROUNDS];
    double[] restarts = new double[ROUNDS];
    for (int i = 0; i < ROUNDS; i++) {
      readAndWrite();
      BenchNodeProcess master = master();
      master.kill();
      long start = System.nanoTime();
      readAndWrite();
      failovers[i] = secondsSince(start);
      long watermark = watermarkOf(master);
      start = System.nanoTime();
      master.launch();
      master.awaitRunning();
      await(() -> watermarkOf(master) > watermark);
      restarts[i] = secondsSince(start);
      System.out.printf(
          "%s set: failover %.2f s, restart %.2f s%n", size, failovers[i], restarts[i]);
    }
    Arrays.sort(failovers);
    Arrays.sort(restarts);
    return new Seconds(failovers[ROUNDS / 2], restarts[ROUNDS / 2]);
  }

  /** Copies the first MiB of the file to the second, past the page cache. */
  private void readAndWrite() throws IOException, InterruptedException {
    Process dd =
        new ProcessBuilder(
                "dd",
                "if=" + file,
                "of=" + file,
                "bs=1M",
                "count=1",
                "seek=1",
                "iflag=direct",
                "conv=notrunc,fsync",
                "status=none")
            .inheritIO()
            .start();
    if (dd.waitFor() != 0
        || !Arrays.equals(Files.readAllBytes(file), MIB, 2 * MIB, content, 0, MIB)) {
      throw new IllegalStateException(file + " cannot be copied, or has wrong data");
    }
  }

  /**
   * Adds the data, and returns the seconds from the start of the OSDs until they have indexed it.
   */
  private double grow(int gib) throws Exception {
    int last = Collections.max(DirectorySegmentDisk.in(directoryOf(master())).list());
    int segments = (int) (((long) gib << 30) / GeneratedSetData.SEGMENT_BYTES);
    Map<BenchNodeProcess, Long> logLengths = new LinkedHashMap<>();
    for (BenchNodeProcess osd : cluster.osds()) {
      osd.kill();
      logLengths.put(osd, osd.logLength());
    }
    generate(new GeneratedSetData(set, last + SEGMENT_GAP, segments));
    long start = System.nanoTime();
    for (BenchNodeProcess osd : cluster.osds()) {
      osd.launch();
    }
    for (BenchNodeProcess osd : cluster.osds()) {
      osd.awaitRunning();
    }
    await(
        () ->
            master()
                .logFrom(logLengths.getOrDefault(master(), 0L))
                .contains("/sets/" + set + " event=segments-indexed"));
    System.out.printf("indexed after %.0f s%n", secondsSince(start));
    // The conversion ends when each member has recorded the segments as clean, with 8 bytes each.
    for (BenchNodeProcess osd : cluster.osds()) {
      await(() -> directoryOf(osd).resolve("clean").toFile().length() >= 8L * segments);
    }
    return secondsSince(start);
  }

  private void generate(GeneratedSetData data) throws Exception {
    long start = System.nanoTime();
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      List<Future<?>> members = new ArrayList<>();
      for (BenchNodeProcess osd : cluster.osds()) {
        members.add(
            threads.submit(
                () -> {
                  data.addTo(osd.data());
                  return osd;
                }));
      }
      for (Future<?> member : members) {
        member.get();
      }
    }
    System.out.printf("generated %d segments in %.0f s%n", data.segments(), secondsSince(start));
  }

  private BenchNodeProcess master() throws IOException {
    Pattern serves = Pattern.compile("set=" + set + " epoch=(\\d+) event=serves");
    BenchNodeProcess master = cluster.osds().getFirst();
    long newest = -1;
    for (BenchNodeProcess osd : cluster.osds()) {
      for (Matcher line = serves.matcher(osd.logFrom(0)); line.find(); ) {
        if (Long.parseLong(line.group(1)) > newest) {
          newest = Long.parseLong(line.group(1));
          master = osd;
        }
      }
    }
    return master;
  }

  private Path directoryOf(BenchNodeProcess osd) {
    return osd.data().resolve("objects/sets/" + set);
  }

  private long watermarkOf(BenchNodeProcess osd) throws IOException {
    Path mark = directoryOf(osd).resolve("mark");
    return Files.exists(mark) ? ByteBuffer.wrap(Files.readAllBytes(mark)).getLong(Long.BYTES) : 0;
  }

  private static void await(Callable<Boolean> condition) throws Exception {
    for (long start = System.nanoTime(); !condition.call(); Thread.sleep(POLL)) {
      if (secondsSince(start) > TIMEOUT.toSeconds()) {
        throw new IllegalStateException(
            "the OSDs have made no progress for " + TIMEOUT.toMinutes() + " minutes");
      }
    }
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }
}
