package io.troupe.bench.cluster;

import io.troupe.actors.time.Deadline;
import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.time.Duration;

/** Observes and requests erasure coding through a {@link CodingClientMain}. */
public final class CodingClient implements AutoCloseable {
  private static final Duration WAIT_LIMIT = Duration.ofMinutes(5);

  /**
   * The sums over all coded replica sets.
   *
   * @param isComplete whether the master of every set has answered
   * @param shardBytes the raw size of the shards that the stripes name
   */
  public record State(
      boolean isComplete, long waitingBytes, long codedBytes, long degradedBytes, long shardBytes) {
    String encode() {
      return isComplete
          + " "
          + waitingBytes
          + " "
          + codedBytes
          + " "
          + degradedBytes
          + " "
          + shardBytes;
    }

    static State decode(String line) {
      String[] words = line.split(" ", -1);
      return new State(
          Boolean.parseBoolean(words[0]),
          Long.parseLong(words[1]),
          Long.parseLong(words[2]),
          Long.parseLong(words[3]),
          Long.parseLong(words[4]));
    }
  }

  private interface Condition {
    boolean holds(State state) throws IOException;
  }

  private final BenchCluster cluster;
  private final Duration pollInterval;
  private final ConnectedClientProcess process;

  /**
   * Starts the client.
   *
   * @param pollInterval the precision of waits; each poll costs the masters some CPU time
   */
  public CodingClient(BenchCluster cluster, Duration pollInterval) throws IOException {
    this.pollInterval = pollInterval;
    this.cluster = cluster;
    this.process = new ConnectedClientProcess(cluster, CodingClientMain.class);
  }

  public State state() throws IOException {
    return State.decode(process.request("state"));
  }

  /** Does what {@code troupe code} does, and returns the seconds that it took. */
  public double code() throws IOException {
    return Long.parseLong(process.request("code")) / 1e9;
  }

  /** Waits until every set has a master, and some master has noticed a failure. */
  public State awaitDegraded() throws IOException, InterruptedException {
    return await("no stripe is degraded", state -> state.degradedBytes() > 0);
  }

  /**
   * Waits until no stripe is degraded. The disks are checked too, because a master notices a lost
   * file with a delay.
   */
  public State awaitRebuilt() throws IOException, InterruptedException {
    return await(
        "shards are still missing",
        state ->
            state.degradedBytes() == 0
                && StoredFiles.bytes(StoredFiles.shards(cluster.osds())) >= state.shardBytes());
  }

  private State await(String failure, Condition condition)
      throws IOException, InterruptedException {
    Deadline deadline = Deadline.after(WAIT_LIMIT);
    State state = state();
    while (!state.isComplete() || !condition.holds(state)) {
      if (deadline.hasExpired()) {
        throw new DataMismatchException(
            failure + " after " + WAIT_LIMIT.toSeconds() + " s: " + state);
      }
      Thread.sleep(pollInterval);
      state = state();
    }
    return state;
  }

  @Override
  public void close() {
    process.close();
  }
}
