package io.troupe.bench.codes;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.BenchNodeProcess;
import io.troupe.bench.cluster.CodingClient;
import io.troupe.bench.cluster.LocalDisk;
import io.troupe.bench.cluster.StampedFiles;
import io.troupe.bench.cluster.StoredFiles;
import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A mounted, erasure-coded volume in a running cluster. */
final class CodedVolume implements AutoCloseable {
  private static final String NAME = "coded";
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /** Members delete their copies shortly after a stripe is committed. */
  private static final Duration QUIET = Duration.ofSeconds(1);

  private final BenchCluster cluster;
  private final ErasureCode code;
  private final Path mount;
  private final CodingClient client;

  CodedVolume(BenchCluster cluster, ErasureCode code) throws IOException, InterruptedException {
    this.cluster = cluster;
    this.code = code;
    cluster.run("mkvol", NAME, "--code", code.toString());
    this.mount = cluster.mountTemporarily(NAME).path();
    this.client = new CodingClient(cluster, POLL_INTERVAL);
  }

  BenchCluster cluster() {
    return cluster;
  }

  ErasureCode code() {
    return code;
  }

  CodingClient client() {
    return client;
  }

  /** Returns the data directories of all OSDs. */
  LocalDisk disk() {
    return new LocalDisk(cluster.osds().stream().map(BenchNodeProcess::data).toList());
  }

  StampedFiles files(int seed, int mib) {
    return new StampedFiles(mount, seed, mib);
  }

  /** Codes all data, and returns the seconds that this took, without the deletion of the copies. */
  double codeAll(long expectedBytes) throws IOException, InterruptedException {
    double seconds = client.code();
    CodingClient.State state = client.awaitRebuilt();
    DataMismatchException.throwUnless(
        state.codedBytes() >= expectedBytes,
        "less than " + expectedBytes + " bytes are coded: " + state);
    awaitRest();
    return seconds;
  }

  void awaitRest() throws IOException, InterruptedException {
    long unused = disk().awaitRest(QUIET);
  }

  /** Reads files that are in no page cache, and returns the MiB per second. */
  double readCold(StampedFiles files) throws IOException, InterruptedException {
    return disk().readCold(files);
  }

  /** Kills the OSD with the most shards, and returns it once the masters have noticed. */
  BenchNodeProcess killFullestOsd() throws IOException, InterruptedException {
    BenchNodeProcess fullest = cluster.osds().getFirst();
    for (BenchNodeProcess osd : cluster.osds()) {
      fullest = shardBytes(List.of(osd)) > shardBytes(List.of(fullest)) ? osd : fullest;
    }
    fullest.kill();
    client.awaitDegraded();
    return fullest;
  }

  static long shardBytes(List<BenchNodeProcess> osds) throws IOException {
    return StoredFiles.bytes(StoredFiles.shards(osds));
  }

  @Override
  public void close() {
    client.close();
  }
}
