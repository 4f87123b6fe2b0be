package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.OWN_PROCESS;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Corrupts different blocks in each of three replicas and then kills an OSD, while two clients read
 * from all replicas.
 */
@LongTest
final class ReplicaBitRotTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int OSDS = 3;
  private static final int BLOCK = 4096;
  private static final Pattern SCRUB_FINISHED = Pattern.compile("event=all-read bytes=(\\d+)");

  private static final Pattern FOLLOWER_READS =
      Pattern.compile("(?m)^troupe_osd_reads_for_others_total (\\S+)$");

  @TempDir Path dir;

  private final List<Integer> metrics = new ArrayList<>();

  @Test
  void readsStayCorrectAndReplicasAreRepaired() throws Exception {
    try (OsdClusterFixture cluster = new OsdClusterFixture(dir)) {
      List<TroupeProcess> osds = new ArrayList<>();
      for (int i = 0; i < OSDS; i++) {
        metrics.add(FreePortFinder.find());
        osds.add(
            cluster.osd(
                OWN_PROCESS,
                i,
                "-Dtroupe.osd.scrub-interval=10s",
                "-Dtroupe.node.metrics=127.0.0.1:" + metrics.get(i)));
      }
      cluster.makeVolume();
      byte[] content = new byte[4 << 20];
      new Random(3).nextBytes(content);
      try (TroupeClient troupe = cluster.connect()) {
        TroupeFile file = get(get(troupe.openVolume("safe")).create("/file"));
        get(file.write(ByteBuffer.wrap(content), 0));
        file.close();
      }
      TestConditionPoller.holds(
          "three copies", LIMIT, () -> replicasMatch() && storedBytes(0) >= content.length);
      TestConditionPoller.holds(
          "somebody has looked at all copies",
          LIMIT,
          () -> osds.stream().anyMatch(o -> maxScrubbedBytes(o) >= content.length));
      Map<String, byte[]> before = readSegments(0);
      int follower;
      try (TroupeClient one = cluster.connect();
          TroupeClient two = cluster.connect()) {
        List<TroupeFile> readers = List.of(open(one), open(two));
        follower = readUntilFollowerServes(readers, content);

        for (int i = 0; i < OSDS; i++) {
          damage(i);
        }

        read(readers, content);
      }
      TestConditionPoller.holds("equal copies", LIMIT, this::replicasMatch);
      readSegments(0).forEach((segment, bytes) -> assertThat(bytes).isEqualTo(before.get(segment)));
      assertThat(osds).anyMatch(o -> o.output().contains("event=mended file="));
      assertThat(osds).noneMatch(o -> o.output().contains("event=damaged"));

      damage(1);
      // A check skips a replica that answers late, and says so.
      List<String> reports = new ArrayList<>();
      TestConditionPoller.holds(
          "a check of all replicas",
          LIMIT,
          () -> {
            reports.add(cluster.runCommand("1 file, 4.0 MiB: all can be read", "check", "safe"));
            return !reports.getLast().contains("not compared");
          });
      assertThat(replicasMatch()).as("equal replicas after %s", reports).isTrue();

      try (TroupeClient one = cluster.connect();
          TroupeClient two = cluster.connect()) {
        List<TroupeFile> readers = List.of(open(one), open(two));
        read(readers, content);
        osds.get(follower).kill();
        for (int i = 0; i < 10; i++) {
          read(readers, content);
        }
      }
    }
  }

  private static TroupeFile open(TroupeClient troupe) {
    return get(get(troupe.openVolume("safe")).open("/file"));
  }

  /** Reads with all clients concurrently, and verifies the data. */
  private static void read(List<TroupeFile> readers, byte[] content) {
    List<byte[]> buffers = readers.stream().map(r -> new byte[content.length]).toList();
    List<CompletionStage<Integer>> reads = new ArrayList<>();
    for (int i = 0; i < readers.size(); i++) {
      reads.add(readers.get(i).read(ByteBuffer.wrap(buffers.get(i)), 0));
    }
    reads.forEach(ReplicaBitRotTest::get);
    assertThat(buffers).allMatch(b -> Arrays.equals(b, content));
  }

  /** Reads until an OSD other than the master has served a read, and returns its index. */
  private int readUntilFollowerServes(List<TroupeFile> readers, byte[] content) {
    int[] follower = {-1};
    TestConditionPoller.holds(
        "an OSD reads for another",
        LIMIT,
        () -> {
          read(readers, content);
          for (int i = 0; i < OSDS; i++) {
            follower[0] = followerReads(i) > 0 ? i : follower[0];
          }
          return follower[0] >= 0;
        });
    return follower[0];
  }

  private double followerReads(int osd) throws IOException {
    URI uri = URI.create("http://127.0.0.1:" + metrics.get(osd) + "/metrics");
    try (InputStream in = uri.toURL().openStream()) {
      Matcher m = FOLLOWER_READS.matcher(new String(in.readAllBytes(), StandardCharsets.UTF_8));
      assertThat(m.find()).isTrue();
      return Double.parseDouble(m.group(1));
    }
  }

  private static <T> T get(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  /** Returns the most bytes that the OSD has read in one scrub pass over a set. */
  private static long maxScrubbedBytes(TroupeProcess osd) {
    return SCRUB_FINISHED
        .matcher(osd.output())
        .results()
        .mapToLong(r -> Long.parseLong(r.group(1)))
        .max()
        .orElse(0);
  }

  /** Returns an OSD's non-empty segments by relative path. */
  private Map<String, byte[]> readSegments(int osd) throws IOException {
    Path sets = dir.resolve("osd" + osd).resolve("objects").resolve("sets");
    Map<String, byte[]> segments = new TreeMap<>();
    try (Stream<Path> all = Files.walk(sets)) {
      for (Path p : all.filter(f -> f.getFileName().toString().startsWith("segment-")).toList()) {
        if (Files.size(p) > 0) {
          segments.put(sets.relativize(p).toString(), Files.readAllBytes(p));
        }
      }
    }
    return segments;
  }

  private long storedBytes(int osd) throws IOException {
    return readSegments(osd).values().stream().mapToLong(b -> b.length).sum();
  }

  private boolean replicasMatch() throws IOException {
    Map<String, byte[]> first = readSegments(0);
    for (int i = 1; i < OSDS; i++) {
      Map<String, byte[]> other = readSegments(i);
      if (!other.keySet().equals(first.keySet())
          || !first.keySet().stream().allMatch(s -> Arrays.equals(first.get(s), other.get(s)))) {
        return false;
      }
    }
    return true;
  }

  /** Corrupts one byte in every third block, so that each block keeps two intact replicas. */
  private void damage(int osd) throws IOException {
    Path sets = dir.resolve("osd" + osd).resolve("objects").resolve("sets");
    for (Map.Entry<String, byte[]> segment : readSegments(osd).entrySet()) {
      try (RandomAccessFile file =
          new RandomAccessFile(sets.resolve(segment.getKey()).toFile(), "rw")) {
        for (int at = osd * BLOCK; at < segment.getValue().length; at += OSDS * BLOCK) {
          file.seek(at + 7);
          file.write(segment.getValue()[at + 7] ^ 4);
        }
      }
    }
  }
}
