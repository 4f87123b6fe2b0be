package io.troupe.bench.snapshots;

import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.ConnectedClientProcess;
import java.io.IOException;

/** Starts a {@link SnapshotClientMain}, and sends it requests. */
final class SnapshotClientProcess implements AutoCloseable {
  private final ConnectedClientProcess process;

  SnapshotClientProcess(BenchCluster cluster) throws IOException {
    process = new ConnectedClientProcess(cluster, SnapshotClientMain.class);
  }

  /** Takes a snapshot, and returns the seconds from the request to its reply. */
  double snapshot(String volume) throws IOException {
    return request("create " + volume);
  }

  /** Removes the snapshots that {@link #snapshot} has taken. */
  void removeSnapshots(String volume) throws IOException {
    request("clear " + volume);
  }

  private double request(String request) throws IOException {
    return Long.parseLong(process.request(request)) / 1e9;
  }

  @Override
  public void close() {
    process.close();
  }
}
