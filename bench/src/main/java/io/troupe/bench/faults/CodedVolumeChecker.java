package io.troupe.bench.faults;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.CodingClient;
import io.troupe.bench.cluster.StoredFiles;
import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Keeps the faults within what a code promises, and measures how much data they have put at risk. A
 * shard counts as rebuilt only if a new file has exactly the content of a destroyed one.
 */
final class CodedVolumeChecker implements AutoCloseable {
  private static final double MIB = 1 << 20;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
  private final BenchCluster cluster;
  private final CodingClient client;
  private Map<Path, StoredFiles.Content> shardsBefore = Map.of();
  private long mostCodedBytes;
  private long rebuiltBytes;
  private int destructiveFaults;

  /** Sums over the states before each fault. */
  private long codedBytes;

  private long waitingBytes;

  CodedVolumeChecker(BenchCluster cluster) throws IOException {
    this.cluster = cluster;
    this.client = new CodingClient(cluster, POLL_INTERVAL);
  }

  /** Returns OSDs that code and scrub within seconds. */
  static BenchCluster.OsdSetup osdsFor(ErasureCode code) {
    return BenchCluster.OsdSetup.forCode(
        code, "segment-size=4MiB", "code-after=1s", "scrub-interval=10s");
  }

  void beforeFault(ClusterFaultKind fault) throws IOException, InterruptedException {
    CodingClient.State state = awaitRebuilt();
    codedBytes += state.codedBytes();
    waitingBytes += state.waitingBytes();
    if (fault.destroysShards()) {
      shardsBefore = StoredFiles.contents(StoredFiles.shards(cluster.osds()));
    }
  }

  void afterFault(ClusterFaultKind fault) throws IOException, InterruptedException {
    awaitRebuilt();
    if (fault.destroysShards()) {
      destructiveFaults++;
      Set<StoredFiles.Content> destroyed = new HashSet<>();
      shardsBefore.forEach(
          (file, content) -> {
            if (!Files.exists(file)) {
              destroyed.add(content);
            }
          });
      List<Path> added =
          StoredFiles.shards(cluster.osds()).stream()
              .filter(file -> !shardsBefore.containsKey(file))
              .toList();
      for (StoredFiles.Content content : StoredFiles.contents(added).values()) {
        rebuiltBytes += destroyed.remove(content) ? content.bytes() : 0;
      }
    }
  }

  /** Codes all data, so that a verification reads shards. */
  void codeAll() throws IOException, InterruptedException {
    client.code();
    awaitRebuilt();
  }

  private CodingClient.State awaitRebuilt() throws IOException, InterruptedException {
    CodingClient.State state = client.awaitRebuilt();
    mostCodedBytes = Math.max(mostCodedBytes, state.codedBytes());
    return state;
  }

  String summary() {
    return "up to %.1f MiB were coded, and %.0f%% of the data when a fault began; %.1f MiB of shards were rebuilt after %d faults that destroy shards"
        .formatted(
            mostCodedBytes / MIB,
            100.0 * codedBytes / Math.max(1, codedBytes + waitingBytes),
            rebuiltBytes / MIB,
            destructiveFaults);
  }

  /**
   * Fails a run that has tested nothing.
   *
   * @param expectsRebuild whether the run could choose a fault that destroys shards
   */
  void requireCoverage(boolean expectsRebuild) {
    DataMismatchException.throwUnless(mostCodedBytes > 0, "no data was coded");
    DataMismatchException.throwUnless(
        !expectsRebuild || rebuiltBytes > 0,
        "no shard was rebuilt; use more --rounds, or --kinds ROT,EMPTY");
  }

  @Override
  public void close() {
    client.close();
  }
}
