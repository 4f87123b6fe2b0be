package io.troupe.bench.snapshots;

import io.troupe.bench.cluster.BenchCluster;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;

/** Starts a {@link SnapshotClientMain}, and sends it requests. */
final class SnapshotClientProcess implements AutoCloseable {
  private final Process process;
  private final Writer requests;
  private final BufferedReader replies;

  SnapshotClientProcess(BenchCluster cluster) throws IOException {
    process =
        new ProcessBuilder(cluster.commandLine(SnapshotClientMain.class))
            .redirectErrorStream(true)
            .start();
    requests = process.outputWriter(StandardCharsets.UTF_8);
    replies = process.inputReader(StandardCharsets.UTF_8);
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
    requests.write(request + "\n");
    requests.flush();
    StringBuilder other = new StringBuilder();
    for (String line = replies.readLine(); line != null; line = replies.readLine()) {
      if (line.startsWith(SnapshotClientMain.REPLY)) {
        return Long.parseLong(line.substring(SnapshotClientMain.REPLY.length())) / 1e9;
      }
      other.append('\n').append(line);
    }
    throw new IOException("the request \"" + request + "\" failed:" + other);
  }

  @Override
  public void close() {
    process.destroy();
  }
}
